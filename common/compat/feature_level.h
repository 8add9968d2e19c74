// The feature level of a cluster: the version of the entries that its ledger writes.
//
// No daemon writes anything that the Baton of that level cannot open, so an upgrade can be undone.
// Only `baton center finalize` raises the level, and nothing lowers it.
#pragma once

#include <cstdint>
#include <string>

namespace baton {

// One level for each release. No release wrote the levels 2 to 4.
enum class FeatureLevel : std::uint8_t {
  k1 = 1,  // 0.1.0
  k5 = 5,  // 0.2.0
  k6 = 6,  // 0.3.0
  k7 = 7,  // 0.4.0
  k8 = 8,  // all that comes before the next release
};
inline constexpr FeatureLevel kFeatureLevelNewest = FeatureLevel::k8;
inline constexpr char kFinalizeAdvice[] =
    "new features wait for `baton center finalize`, after which there is no way back";

constexpr std::uint32_t level_number(FeatureLevel level) {
  return static_cast<std::uint32_t>(level);
}

// The feature by which a manager tells the center that it knows a level, from level 6 on.
inline std::string level_feature(FeatureLevel level) {
  return "level_" + std::to_string(level_number(level));
}

}  // namespace baton
