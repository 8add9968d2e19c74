// A validator for positive counts. CLI11's own check prints a 300-digit range in its error.
#pragma once

#include <charconv>
#include <cstdint>
#include <string>

#include <CLI/CLI.hpp>

namespace baton::commands {

inline CLI::Validator at_least_one() {
  return {[](std::string& text) -> std::string {
            std::uint64_t count = 0;
            const char* end = text.data() + text.size();
            const auto [stopped, error] = std::from_chars(text.data(), end, count);
            if (error == std::errc() && stopped == end && count > 0) return "";
            return "'" + text + "' is not a positive whole number";
          },
          ""};
}

}  // namespace baton::commands
