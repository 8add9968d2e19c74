// What the command line and the REST API share in showing a schedule.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/base/schedule_values.h"

namespace baton::client {

inline constexpr std::uint32_t kScheduleRunsShown = 20;

// Both are in the order of their enums.
using PolicyWords = std::array<std::string_view, 3>;
inline constexpr PolicyWords kMissedWords{"last", "all", "skip"};
inline constexpr PolicyWords kOverlapWords{"skip", "queue", "allow"};

// A newer center may know further policies.
inline std::string_view policy_word(const PolicyWords& words, std::size_t index) {
  return index < words.size() ? words.at(index) : "unknown";
}
inline std::string_view policy_word(MissedPolicy policy) {
  return policy_word(kMissedWords, static_cast<std::size_t>(policy));
}
inline std::string_view policy_word(OverlapPolicy policy) {
  return policy_word(kOverlapWords, static_cast<std::size_t>(policy));
}

}  // namespace baton::client
