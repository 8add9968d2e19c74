#include "manager/service/forwarding/shard_room.h"

#include "common/base/generations.h"
#include "common/base/limits.h"

namespace baton::manager {

Room room_of_copies(const v1::ShardPlace& place, const IsLow& is_low) {
  std::size_t low = 0;
  for (const v1::PlacedCopy& copy : place.copy())
    low += copy.voter() && is_low(copy.name()) ? 1 : 0;
  if (low == 0) return Room::kAtAllCopies;
  return 2 * low < voters_of(place) ? Room::kAtMajority : Room::kNone;
}

Room room_of_peer(const Members& members, const std::string& name, const IsLow& is_low) {
  if (members.is_draining(name) || is_low(name)) return Room::kNone;
  if (members.has_single_copies()) return Room::kAtAllCopies;
  for (const ShardId shard : members.served_by(name)) {
    const v1::ShardPlace& place = members.place_of(shard);
    if (is_topic_shard(shard) || place.closing() || place.sealed() ||
        voters_of(place) < kCopiesOfShard)
      continue;
    // The first copy of an open shard is its owner's.
    if (place.copy(0).name() == name) return room_of_copies(place, is_low);
  }
  return Room::kNone;
}

}  // namespace baton::manager
