// The numbers that derive from the ledger's generation, which a restore from a backup raises.
//
// Each generation has its own tokens, shard ids and cursors, above those of all lower ones. So none
// is given out twice, however much the restored ledger has forgotten.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/ids.h"

namespace baton {

// Up to here task ids fit a signed 64-bit column, and public indexes the 53 bits of a JSON number.
inline constexpr Generation kGenerationMax{511};

inline constexpr char kRestoreAdvice[] =
    "if the center's data was restored from a backup, start it with --restored N";

constexpr Generation generation_of(Token token) {
  return Generation(static_cast<std::uint32_t>(token.value() >> 52));
}

// The first generation has 13,999 shard ids, and each later one 1,000.
constexpr ShardId first_shard_of(Generation generation) {
  return ShardId(generation <= Generation(1) ? 1 : 12'000 + 1'000 * generation.value());
}
static_assert(first_shard_of(kGenerationMax.next()).value() <= kShardIdMax / 2);

// The shards of topics count down from the highest id, and a restore skips some.
inline constexpr std::size_t kTopicsMax = 256;
inline constexpr std::uint32_t kTopicShardIds = kShardIdMax - kShardIdMax / 2;
inline constexpr std::uint32_t kTopicShardIdsSkipped = 500;
constexpr bool is_topic_shard(ShardId shard) { return shard.value() > kShardIdMax / 2; }

// Returns true if the shard was assigned before `generation` began.
constexpr bool predates(ShardId shard, Generation generation) {
  return shard && shard < first_shard_of(generation);
}
constexpr bool predates(Token token, Generation generation) {
  return generation_of(token) && generation_of(token) < generation;
}

// The member ids of a shard's copies. The ledger gives out all but the first, and they lie above every
// version of a configuration, so that none is taken for that of a removed member.
inline constexpr std::uint64_t kOwnersCopy = 1;
inline constexpr std::uint64_t kGivenMemberIds = std::uint64_t{1} << 62;

// The number by which clients know an entry of that generation: in cursors, histories and answers.
inline constexpr int kIndexBits = 44;
constexpr std::uint64_t public_index(Generation generation, Lsn index) {
  return (std::uint64_t{generation ? generation.value() - 1 : 0} << kIndexBits) + index.value();
}

// All copies of a topic have given ids, which so tell the generation that placed them.
constexpr std::uint64_t copy_ids_of(Generation generation) {
  return kGivenMemberIds + public_index(generation, {});
}

}  // namespace baton
