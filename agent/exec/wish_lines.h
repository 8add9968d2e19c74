// Helpers for reading the files in which a command gives one instruction per line.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"

namespace baton::exec {

inline constexpr std::size_t kQuotedBytesMax = 40;

inline std::string quoted(std::string_view line) {
  const bool cut = line.size() > kQuotedBytesMax;
  return "'" + std::string(utf8_cut(line, kQuotedBytesMax)) + (cut ? "...'" : "'");
}

inline std::string_view trimmed(std::string_view text) {
  const std::size_t first = std::min(text.find_first_not_of(" \t"), text.size());
  text.remove_prefix(first);
  return text.substr(0, text.find_last_not_of(" \t\r") + 1);
}

inline Status wish_delay(std::optional<Millis>& to, std::string_view text) {
  BATON_ASSIGN_OR_RETURN(const Millis delay, parse_duration(text));
  if (delay > kTaskSpanMax) return {ErrorCode::kInvalidArgument, "is over 10 years"};
  to = delay;
  return {};
}

}  // namespace baton::exec
