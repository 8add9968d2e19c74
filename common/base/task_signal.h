// Signal: a named value that somebody sends to a task, which may be waiting for it.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

inline constexpr std::size_t kSignalValueBytesMax = 1024;
inline constexpr std::size_t kSignalsPerTaskMax = 32;

struct Signal {
  std::string name{};
  std::string value{};  // JSON, but never `null`.

  friend bool operator==(const Signal&, const Signal&) = default;
};

// Returns invalid_argument unless the name is 1 to 200 bytes of UTF-8 without control characters.
Status validate_signal_name(std::string_view name);
// Checks the name, and the size and encoding of the value. Managers also check that it is JSON.
Status validate_signal(const Signal& signal);

}  // namespace baton
