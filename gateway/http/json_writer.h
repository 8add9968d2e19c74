// JsonWriter: one JSON object, written from left to right, in the forms that the API promises.
//
// It builds no tree, since a batch answers for a thousand tasks on the manager's own loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/text/json_string.h"
#include "common/base/time.h"
#include "gateway/http/message.h"

namespace baton::http {

// A key is a constant that needs no escaping; inside a list it is empty.
class JsonWriter {
 public:
  using Key = std::string_view;

  JsonWriter& object(Key key = {});
  JsonWriter& list(Key key);
  JsonWriter& end();

  JsonWriter& text(Key key, std::string_view value);
  JsonWriter& number(Key key, std::uint64_t value);
  JsonWriter& flag(Key key, bool value);
  JsonWriter& seconds(Key key, Millis value);
  // UTF-8 as text; other bytes under `key` + "Base64".
  JsonWriter& bytes(Key key, std::string_view value);
  // REQUIRES: `json` is one valid value, on one line.
  JsonWriter& raw(Key key, std::string_view json);

  // These omit a value that is empty or 0.
  JsonWriter& text_if_any(Key key, std::string_view value);
  JsonWriter& id(Key key, std::uint64_t value);  // a string: JavaScript has 53 bits
  JsonWriter& time(Key key, WallTime value);

  // Both close all open objects and lists and consume the writer. The text is one line with a line
  // end.
  std::string finish();
  Response response(int status = 200) { return {status, kJsonType, finish()}; }

 private:
  std::string& begin(Key key);

  std::string out_ = "{";
  std::string closers_ = "}";
  WallTime last_time_;  // The tasks of a list often have the same.
  std::string last_time_text_;
};

}  // namespace baton::http
