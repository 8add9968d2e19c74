// A validator for positive counts. CLI11's own check prints a 300-digit range in its error.
#pragma once

#include <cstdint>
#include <string>

#include <CLI/CLI.hpp>

#include "common/base/text/plain_text.h"

namespace baton::commands {

inline CLI::Validator at_least_one() {
  return {[](std::string& text) -> std::string {
            if (parse_integer<std::uint64_t>(text).value_or(0) > 0) return "";
            return "'" + text + "' is not a positive whole number";
          },
          ""};
}

}  // namespace baton::commands
