#include "programs/baton/archive/json_rows.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::archive {

void JsonRows::begin_row() { json_ += json_.empty() ? "[{" : "},{"; }

void JsonRows::text(std::string_view column, std::string_view value) {
  if (value.empty()) return;
  begin_column(column);
  quote(value);
}

void JsonRows::texts(std::string_view column, const std::vector<std::string>& values) {
  begin_column(column);
  json_ += '[';
  for (const std::string& value : values) {
    if (json_.back() != '[') json_ += ',';
    quote(value);
  }
  json_ += ']';
}

void JsonRows::number(std::string_view column, std::uint64_t value) {
  begin_column(column);
  json_ += std::to_string(value);
}

void JsonRows::time(std::string_view column, WallTime value) {
  if (value.ms <= 0) return;
  if (std::exchange(last_time_, value) != value) last_time_text_ = rfc3339(value.ms);
  text(column, last_time_text_);
}

std::string JsonRows::finish() && { return json_.empty() ? "[]" : std::move(json_) + "}]"; }

void JsonRows::begin_column(std::string_view column) {
  if (json_.back() != '{') json_ += ',';
  json_.append("\"").append(column).append("\":");
}

void JsonRows::quote(std::string_view value) {
  const auto is_plain = [](unsigned char c) {
    return c >= ' ' && c < 0x80 && c != '"' && c != '\\';
  };
  json_ += '"';
  while (true) {
    const auto plain =
        static_cast<std::size_t>(std::ranges::find_if_not(value, is_plain) - value.begin());
    json_ += value.substr(0, plain);
    value.remove_prefix(plain);
    if (value.empty()) break;
    const std::size_t length = utf8_length(value);
    const std::string_view character = value.substr(0, std::max<std::size_t>(length, 1));
    if (length == 0 || character.front() == '\0') {
      json_ += kReplacementCharacter;
    } else if (length > 1) {
      json_ += character;
    } else {
      json_ += json_escape(character);
    }
    value.remove_prefix(character.size());
  }
  json_ += '"';
}

}  // namespace baton::archive
