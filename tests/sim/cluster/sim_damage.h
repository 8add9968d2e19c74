// Damage to one payload on a manager's disk, and the only loss that it may cause. Damage to the end of a
// log.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>

#include "common/base/random.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/support/sim_disk.h"

namespace baton::sim {

struct PayloadBit {
  std::string path;
  std::size_t at = 0;
  int mask = 0;

  // `bytes` are those of the file from `position` on.
  void flip(std::string& bytes, std::size_t position = 0) const {
    char& byte = bytes.at(at - position);
    byte = static_cast<char>(byte ^ mask);
  }
};

// Draws a bit in a table or a log segment, if they hold a payload. It prefers the last commit in a
// recycled file, where damage passes for a torn write.
std::optional<PayloadBit> draw_payload_bit(const SimDisk& disk, Random& random);

// Returns the tasks in the file of dropped/ that holds the flipped bit, or nullopt if none does.
std::optional<std::set<StoredPayload>> tasks_dropped_with(const PayloadBit& bit,
                                                          const SimDisk& disk);

// Damages the newest commit of a log so that it passes for a torn write. Returns false if it has not.
bool tear_last_commit(SimDisk& disk, Random& random);

}  // namespace baton::sim
