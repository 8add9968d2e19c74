#include "center/core/snapshot/snapshot_completions.h"

#include <cstdint>

namespace baton::center {

bool write_completion_runs(SnapshotWriter& ar, const CompletionRing& ring, std::size_t block) {
  std::uint64_t token = 0;
  std::uint64_t offset = 0;
  const std::size_t end = (block + 1) * CompletionRing::kBlock;
  for (std::size_t at = block * CompletionRing::kBlock; at < end;) {
    const CompletionRing::Item first = ring.item(at++);
    if (!first.token) continue;
    std::uint64_t count = 1;
    for (; at < end; ++at, ++count) {
      const CompletionRing::Item& next = ring.item(at);
      if (next.token.value() != first.token.value() + count ||
          next.task.value() != first.task.value() + count)
        break;
    }
    ar(count);
    ar(static_cast<std::int64_t>(first.token.value() - token));
    ar(first.task.shard());
    ar(static_cast<std::int64_t>(first.task.offset().value() - offset));
    token = first.token.value() + count;
    offset = first.task.offset().value() + count;
  }
  if (token != 0) ar(0U);
  return token != 0;
}

bool read_completion_runs(SnapshotReader& ar, CompletionRing& ring) {
  std::uint64_t token = 0;
  std::uint64_t offset = 0;
  std::uint64_t room = CompletionRing::kBlock;
  while (true) {
    std::uint64_t count = 0;
    ar(count);
    if (count == 0) return ar.ok();
    std::int64_t token_step = 0;
    std::int64_t offset_step = 0;
    ShardId shard;
    ar(token_step, shard, offset_step);
    token += static_cast<std::uint64_t>(token_step);
    offset += static_cast<std::uint64_t>(offset_step);
    if (count > room || offset > kOffsetMax + 1 - count) return false;
    room -= count;
    for (; count > 0; --count) ring.add(TaskId(shard, Offset(offset++)), Token(token++));
  }
}

}  // namespace baton::center
