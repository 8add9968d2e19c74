// JsonReader: reads JSON text (RFC 8259) from left to right, in time proportional to its size.
//
// It builds no tree and converts no number. So nesting uses no stack, keys keep their order, and
// numbers keep every digit, however large they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

// All methods first skip white space. After one has failed, only error() may be called.
class JsonReader {
 public:
  explicit JsonReader(std::string_view text) : text_(text) {}

  char peek();  // 0 at the end
  // Consumes `sign` if it comes next. Its absence is no failure.
  bool take(char sign);

  // These return false if the text has something else.
  bool expect(char sign, std::string_view wanted);
  bool expect_end();
  // Appends the content of a string. Half of a surrogate pair becomes U+FFFD.
  bool read_string(std::string& out) { return copy_string(out, /*as_json=*/false); }
  // Appends any value as JSON, without white space and needless escapes. Half of a surrogate pair
  // stays an escape.
  bool read_value(std::string& out);

  // How many halves read_string() has replaced so far.
  [[nodiscard]] std::size_t replaced() const { return replaced_; }
  // Says what was expected, and where.
  [[nodiscard]] Status error() const;

 private:
  bool copy_key(std::string& out);
  bool copy_scalar(std::string& out);
  bool copy_string(std::string& out, bool as_json);
  bool copy_escape(std::string& out, bool as_json);
  bool skip_number();
  bool skip_digits();
  bool skip(char sign);
  [[nodiscard]] std::optional<std::uint32_t> escaped_unit() const;
  [[nodiscard]] std::string_view advice() const;
  bool fail(std::string_view wanted);

  const std::string_view text_;
  std::size_t at_ = 0;
  std::size_t replaced_ = 0;
  std::string_view wanted_;
};

}  // namespace baton
