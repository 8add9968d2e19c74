// The versions of the formats on disk that each feature level writes. No other version is read.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "common/base/status.h"
#include "common/compat/feature_level.h"

namespace baton {

struct Formats {
  FeatureLevel level;
  std::uint8_t identity;
  std::uint8_t entry;
  std::uint8_t snapshot;
  std::uint8_t archive_segment;
};
using Format = std::uint8_t Formats::*;

// Oldest first. The row of a release never changes. Each level has versions of its own for identity,
// entry and snapshot, even if their contents stay the same, because the version tells the level.
inline constexpr std::array kFormats{
    Formats{
        .level = FeatureLevel::k1, .identity = 1, .entry = 1, .snapshot = 2, .archive_segment = 2},
    Formats{
        .level = FeatureLevel::k5, .identity = 2, .entry = 5, .snapshot = 6, .archive_segment = 4},
    Formats{
        .level = FeatureLevel::k6, .identity = 3, .entry = 6, .snapshot = 7, .archive_segment = 4},
    Formats{
        .level = FeatureLevel::k7, .identity = 4, .entry = 7, .snapshot = 8, .archive_segment = 4},
    Formats{
        .level = FeatureLevel::k8, .identity = 5, .entry = 8, .snapshot = 9, .archive_segment = 4},
};
static_assert(kFormats.back().level == kFeatureLevelNewest);

constexpr const Formats& formats_of(FeatureLevel level) {
  return *std::ranges::find(kFormats, level, &Formats::level);
}

// Returns the highest level of this program that a cluster with that number has reached.
constexpr FeatureLevel known_level(std::uint32_t number) {
  FeatureLevel known = kFormats.front().level;
  for (const Formats& formats : kFormats) {
    if (level_number(formats.level) <= number) known = formats.level;
  }
  return known;
}

// Returns the lowest level that writes this version of the format, if any does.
constexpr std::optional<FeatureLevel> level_of_format(Format format, std::uint32_t version) {
  for (const Formats& formats : kFormats) {
    if (formats.*format == version) return formats.level;
  }
  return std::nullopt;
}

// Returns unsupported_version for a version that no level writes. `what` names the file or entry.
inline Status unknown_format(const std::string& what, Format format, std::uint32_t version) {
  const std::uint32_t newest = kFormats.back().*format;
  return {ErrorCode::kUnsupportedVersion,
          what + " has format version " + std::to_string(version) +
              (version > newest ? ", this program knows " + std::to_string(newest)
                                : ", which no release of Baton wrote")};
}

}  // namespace baton
