#include "manager/storage/log_slice.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <memory>
#include <ranges>
#include <string>
#include <utility>

#include "common/storage/log/batch_reader.h"
#include "manager/storage/records/payload_keys.h"
#include "manager/storage/records/survivor.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {
namespace {

constexpr std::ptrdiff_t kSliceIndexEntries = 16;  // of about 64 KiB each
constexpr std::uint64_t kSliceSurvivors = 4096;

std::uint64_t count_below(const OffsetRun& run, Offset before) {
  return run.first < before ? std::min(run.count, before.value() - run.first.value()) : 0;
}

LogSlice survivors_before(const StretchRecord& stretch, Offset before) {
  LogSlice slice;
  std::uint64_t room = kSliceSurvivors;
  for (const OffsetRun& run : stretch.survivors | std::views::reverse) {
    const std::uint64_t below = count_below(run, before);
    const std::uint64_t count = std::min(below, room);
    if (count == 0) continue;
    room -= count;
    if (slice.survivors.empty()) slice.to = Offset(run.first.value() + below);
    slice.from = Offset(run.first.value() + below - count);
    slice.survivors.push_back({slice.from, count});
  }
  std::ranges::reverse(slice.survivors);
  return slice;
}

// The tasks of a slice that could be read, oldest first, and the memory that they point into.
struct SliceContent {
  std::vector<SlicedTask> tasks;
  std::vector<std::shared_ptr<const TaskBatch>> batches;
  std::deque<Survivor> survivors;

  void read_batches(const Store& store, ShardId shard, const LogSlice& slice) {
    const auto take = [&](Lsn lsn, std::string_view raw) {
      Result<std::shared_ptr<const TaskBatch>> checked =
          TaskBatch::check(shard, lsn, std::string(raw));
      const TaskBatch& batch = *batches.emplace_back(
          checked.ok() ? std::move(checked).value() : TaskBatch::salvage(shard, std::string(raw)));
      // A task's queue decides who may find it.
      if (!batch.attributes_verified()) return true;
      const Offset end = std::min(batch.end(), slice.to);
      for (Offset at = std::max(batch.first(), slice.from); at < end; at = at.next()) {
        if (!batch.intact() && !batch.task(at).ok()) continue;
        const TaskBatch::TaskRecord record = batch.unverified_task(at);
        tasks.push_back({at, record.payload, record.attributes, batch.stored_at()});
      }
      return true;
    };
    // An error shows as missing tasks.
    static_cast<void>(BatchReader(store, shard.value()).scan_raw(slice.first, slice.last, take));
  }

  void read_survivors(const Store& store, ShardId shard, const LogSlice& slice) {
    const auto take = [&](std::string_view key, std::string_view value) {
      const Offset at = task_of_key(shard, key).value_or(Offset());
      Result<Survivor> decoded = decode_survivor(shard, at, value);
      if (!decoded.ok() || !contains(slice.survivors, at)) return true;
      const Survivor& survivor = survivors.emplace_back(std::move(decoded).value());
      tasks.push_back({at, survivor.payload, survivor.attributes, WallTime()});
      return true;
    };
    static_cast<void>(
        store.scan(survivor_key(shard, slice.from), survivor_key(shard, slice.to), take));
  }
};

}  // namespace

LogSlice slice_before(const LocalLog& log, Offset before) {
  while (before > Offset(1)) {
    const Offset newest(before.value() - 1);
    const StretchRecord* stretch = log.stretches().find(newest);
    if (stretch != nullptr && stretch->collected) {
      if (LogSlice slice = survivors_before(*stretch, before); !slice.empty()) return slice;
      before = stretch->from;
      continue;
    }
    const std::vector<IndexEntry>& index =
        stretch != nullptr ? stretch->index : log.open_stretch().index();
    const auto after = std::ranges::upper_bound(index, newest, {}, &IndexEntry::first);
    const IndexEntry& start = *std::ranges::prev(after, kSliceIndexEntries, index.begin());
    return {start.first, before, start.lsn, log.place_of(newest).last};
  }
  return {};
}

std::uint64_t tasks_before(const LocalLog& log, Offset before) {
  std::uint64_t tasks = before.value() - 1;
  for (const StretchRecord& stretch : log.stretches().all()) {
    if (stretch.from >= before) break;
    if (!stretch.collected) continue;
    tasks -= std::min(stretch.to, before).value() - stretch.from.value();
    for (const OffsetRun& run : stretch.survivors) tasks += count_below(run, before);
  }
  return tasks;
}

bool read_slice(const Store& store, ShardId shard, const LogSlice& slice,
                const std::function<bool(const SlicedTask&)>& visit) {
  SliceContent content;
  std::uint64_t expected = 0;
  if (slice.survivors.empty()) {
    content.read_batches(store, shard, slice);
    expected = slice.to.value() - slice.from.value();
  } else {
    content.read_survivors(store, shard, slice);
    for (const OffsetRun& run : slice.survivors) expected += run.count;
  }
  for (const SlicedTask& task : content.tasks | std::views::reverse) {
    if (!visit(task)) break;
  }
  return content.tasks.size() == expected;
}

}  // namespace baton::manager
