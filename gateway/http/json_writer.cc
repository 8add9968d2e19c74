#include "gateway/http/json_writer.h"

#include <array>
#include <charconv>
#include <cstdlib>
#include <utility>

#include "common/base/text/base64.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"

namespace baton::http {

std::string& JsonWriter::begin(Key key) {
  if (out_.back() != '{' && out_.back() != '[') out_ += ',';
  if (!key.empty()) ((out_ += '"') += key) += "\":";
  return out_;
}

JsonWriter& JsonWriter::object(Key key) {
  begin(key) += '{';
  closers_ += '}';
  return *this;
}

JsonWriter& JsonWriter::list(Key key) {
  begin(key) += '[';
  closers_ += ']';
  return *this;
}

JsonWriter& JsonWriter::end() {
  out_ += closers_.back();
  closers_.pop_back();
  return *this;
}

JsonWriter& JsonWriter::text(Key key, std::string_view value) {
  append_json_string(begin(key), value);
  return *this;
}

JsonWriter& JsonWriter::number(Key key, std::uint64_t value) {
  begin(key) += std::to_string(value);
  return *this;
}

JsonWriter& JsonWriter::flag(Key key, bool value) {
  begin(key) += value ? "true" : "false";
  return *this;
}

JsonWriter& JsonWriter::seconds(Key key, Millis value) {
  begin(key) += (value.count() < 0 ? "-" : "") + std::to_string(std::abs(value.count() / 1000));
  if (const auto ms = std::abs(value.count() % 1000))
    out_ += "." + std::to_string(1000 + ms).substr(1);
  return *this;
}

JsonWriter& JsonWriter::bytes(Key key, std::string_view value) {
  return is_utf8(value) ? text(key, value)
                        : text(std::string(key) + "Base64", encode_base64(value));
}

JsonWriter& JsonWriter::raw(Key key, std::string_view json) {
  begin(key) += json;
  return *this;
}

JsonWriter& JsonWriter::text_if_any(Key key, std::string_view value) {
  return value.empty() ? *this : text(key, value);
}

JsonWriter& JsonWriter::id(Key key, std::uint64_t value) {
  if (value == 0) return *this;
  std::array<char, 20> digits{};
  return text(key, {digits.begin(), std::to_chars(digits.begin(), digits.end(), value).ptr});
}

JsonWriter& JsonWriter::time(Key key, WallTime value) {
  if (value.ms == 0) return *this;
  if (std::exchange(last_time_, value) != value) last_time_text_ = rfc3339(value.ms);
  return text(key, last_time_text_);
}

std::string JsonWriter::finish() {
  while (!closers_.empty()) end();
  return std::move(out_ += '\n');
}

}  // namespace baton::http
