// EventRateLimit: limits the log lines per event and second, and counts the dropped ones.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "common/base/time.h"

namespace baton {

class EventRateLimit {
 public:
  explicit EventRateLimit(std::uint32_t burst) : burst_(burst) {}

  // Returns nullopt if the line must be dropped, otherwise the number dropped since the last
  // admitted line of `event`. `now` must not decrease.
  std::optional<std::uint64_t> admit(std::string_view event, MonoTime now);

 private:
  struct Window {
    MonoTime begin{};
    std::uint32_t lines = 0;
    std::uint64_t suppressed = 0;
  };
  const std::uint32_t burst_;
  // Stays small, since event names are literals in our code.
  std::map<std::string, Window, std::less<>> windows_;
};

}  // namespace baton
