// The feature level of a cluster: the version of the entries that its ledger writes.
//
// No daemon writes anything that the Baton of that level cannot open, so an upgrade can be undone.
// Only `baton center finalize` raises the level, and nothing lowers it.
#pragma once

#include <cstdint>

namespace baton {

// One level for each release. No release wrote the levels 2 to 4.
enum class FeatureLevel : std::uint8_t {
  k1 = 1,  // 0.1.0
  k5 = 5,  // 0.2.0
  k6 = 6,  // all that comes before the next release
};
inline constexpr FeatureLevel kFeatureLevelNewest = FeatureLevel::k6;
// The feature by which a manager tells the center that it knows that level. A later manager must
// go on announcing the feature of each release, or a center of that release would take it for older.
inline constexpr char kNewestLevelFeature[] = "level_6";
inline constexpr char kFinalizeAdvice[] =
    "new features wait for `baton center finalize`, after which there is no way back";

constexpr std::uint32_t level_number(FeatureLevel level) {
  return static_cast<std::uint32_t>(level);
}

}  // namespace baton
