// Problem: an error as HTTP tells it (RFC 9457), with one of our codes and what to do about it.
#pragma once

#include <string>

#include "common/base/status.h"
#include "gateway/http/json_writer.h"

namespace baton::http {

struct Problem {
  Status error;
  std::string hint = {};  // empty: the usual one of its code
  int status = 0;         // 0: the same

  // Its members, into the object that is open.
  JsonWriter& write(JsonWriter& json) const;
  [[nodiscard]] Response response() const;
};

Status wrong(std::string sentence);  // invalid_argument

}  // namespace baton::http
