// LineLogger: keeps what a node logs, as lines of the form "event key=value ...".
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/logger.h"

namespace baton::manager {

class LineLogger final : public Logger {
 public:
  void write(LogLevel, std::string_view event, std::span<const LogField> fields) override {
    std::string& line = lines.emplace_back(event);
    for (const LogField& field : fields) line += " " + std::string(field.key) + "=" + field.value;
  }
  [[nodiscard]] bool enabled(LogLevel level) const override { return level >= LogLevel::kInfo; }
  [[nodiscard]] bool has(std::string_view event) const { return count(event) > 0; }
  // Counts the lines that start with `event`.
  [[nodiscard]] std::ptrdiff_t count(std::string_view event) const {
    return std::count_if(lines.begin(), lines.end(),
                         [event](const std::string& line) { return line.starts_with(event); });
  }

  std::vector<std::string> lines;
};

}  // namespace baton::manager
