// Formats log lines as text or JSON, without the timestamp. Values are quoted where necessary, so a
// line can always be parsed. A line is valid UTF-8 and has no control characters.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "common/base/logger.h"

namespace baton {

// Returns "debug", "info", "warn" or "error".
std::string_view to_string(LogLevel level);

struct LogLine {
  LogLevel level;
  std::string_view component;
  std::string_view event;
  std::span<const LogField> fields;
  std::uint64_t suppressed = 0;  // How many lines of this event were dropped before this one.
};

// Example: `INFO baton-manager listening address=127.0.0.1:7101 note="two words"`
std::string text_line(const LogLine& line);
// Returns the members of a JSON object, without the braces.
std::string json_line(const LogLine& line);

}  // namespace baton
