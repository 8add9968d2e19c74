#include "gateway/http/json_writer.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/text/base64.h"
#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"

namespace baton::http {

void append_json_string(std::string& out, std::string_view text) {
  const auto plain = [](char c) { return c >= ' ' && c <= '~' && c != '"' && c != '\\'; };
  if (std::ranges::all_of(text, plain)) {
    ((out += '"') += text) += '"';
  } else {
    out += nlohmann::json(text).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }
}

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

JsonWriter& JsonWriter::text_if_any(Key key, std::string_view value) {
  return value.empty() ? *this : text(key, value);
}

JsonWriter& JsonWriter::id(Key key, std::uint64_t value) {
  return value == 0 ? *this : text(key, std::to_string(value));
}

JsonWriter& JsonWriter::time(Key key, WallTime value) {
  return value.ms == 0 ? *this : text(key, rfc3339(value.ms));
}

std::string JsonWriter::finish() {
  while (!closers_.empty()) end();
  return std::move(out_ += '\n');
}

}  // namespace baton::http
