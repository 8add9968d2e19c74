// Room: how well a manager's current shard can take new tasks, as far as another manager can tell.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "manager/service/members.h"

namespace baton::manager {

enum class Room : std::uint8_t { kNone, kAtMajority, kAtAllCopies };

// Returns true if the disk of the named manager is below its floor.
using IsLow = std::function<bool(const std::string& name)>;

// Looks only at the disks of the shard's voters.
Room room_of_copies(const v1::ShardPlace& place, const IsLow& is_low);
// REQUIRES: that manager is up.
Room room_of_peer(const Members& members, const std::string& name, const IsLow& is_low);

}  // namespace baton::manager
