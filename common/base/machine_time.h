// MachineTime: a timestamp from the local clocks that lets a manager measure elapsed time across
// its own restarts.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

struct MachineTime {
  std::uint64_t boot = 0;  // identifies the machine's boot; 0 if unknown
  Millis clock{0};         // monotonic, comparable within one boot
  WallTime wall{};         // the fallback across reboots

  friend bool operator==(const MachineTime&, const MachineTime&) = default;
};

// Returns the remainder of a delay that began at `then`. The result is capped at `delay`, because
// the wall clock may have moved backwards.
inline Millis left_of(Millis delay, const MachineTime& then, const MachineTime& now) {
  const bool same_start = then.boot != 0 && then.boot == now.boot;
  const Millis passed = same_start ? now.clock - then.clock : Millis(now.wall.ms - then.wall.ms);
  return std::clamp(delay - passed, Millis(0), delay);
}

}  // namespace baton
