// ChaosPlan: the value of `baton dev --chaos`.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::commands {

struct ChaosPlan {
  static constexpr std::uint64_t kWhole = 1'000'000;

  Millis delay{0};
  std::uint64_t again = 0;  // of kWhole
  std::uint64_t cut = 0;    // of kWhole
  std::string text;

  // Reads "delay=50ms,again=2%,cut=1%", of which any part may be missing.
  static Result<ChaosPlan> parse(std::string_view text);
};

}  // namespace baton::commands
