// Reads test parameters, such as seeds and run counts, from environment variables.
#pragma once

#include <charconv>
#include <cstdint>
#include <cstdlib>
#include <stdexcept>
#include <string>
#include <string_view>

namespace baton::testing {

// Returns `otherwise` if the variable is unset or empty. Throws if it is not a number.
inline std::uint64_t number_from_environment(const char* name, std::uint64_t otherwise) {
  const char* given = std::getenv(name);
  const std::string_view text = given == nullptr ? "" : given;
  if (text.empty()) return otherwise;
  std::uint64_t number = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || rest != text.data() + text.size())
    throw std::invalid_argument(std::string(name) + " is no number: " + given);
  return number;
}

// The campaign sets BATON_SLOW=1, and then gets the runs that take too long for CI.
inline bool is_slow_run() { return number_from_environment("BATON_SLOW", 0) != 0; }

}  // namespace baton::testing
