#include "manager/storage/verifier.h"

#include <memory>
#include <utility>

#include "manager/storage/batch_walk.h"
#include "manager/storage/payload_log.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {
namespace {

// Verify at 25 MiB/s, which barely loads the disk and the worker.
constexpr std::size_t kVerifyBytes = std::size_t{512} << 10;
constexpr Duration kVerifyPause = std::chrono::milliseconds(20);

// Adds the tasks in [from, to) that cannot be read from `batch`, which may be damaged or null.
void add_unreadable(const TaskBatch* batch, Offset from, Offset to, std::vector<Offset>& damaged) {
  for (Offset offset = from; offset < to; offset = offset.next()) {
    if (batch == nullptr || !batch->task(offset).ok()) damaged.push_back(offset);
  }
}

}  // namespace

void Verifier::schedule_step() {
  timer_ = loop_.call_after(kVerifyPause, gate_.on_loop([this] {
    timer_ = 0;
    start_step();
  }));
}

void Verifier::start_step() {
  const StretchRecord* stretch = log_.stretches().find(stretch_);
  if (stretch == nullptr || stretch->last > log_.durable_lsn())
    return;  // every stretch that existed at open is verified
  if (stretch->empty()) return finish_step(*stretch, {});
  const auto step = std::make_shared<Step>();
  const Cursor at = cursor_.value_or(Cursor{stretch->first, stretch->from});
  const auto read = [this, step, at, shard = log_.shard(), record = *stretch] {
    *step = verify(shard, record, at);
  };
  worker_.run(gate_.job(read),
              gate_.on_loop([this, step, was = *stretch] { finish_step(was, *step); }));
}

void Verifier::finish_step(const StretchRecord& was, const Step& step) {
  const StretchRecord* now = log_.stretches().find(was.first);
  if (now == nullptr || now->collected != was.collected || now->survivors != was.survivors) {
    // A collection may simply have dropped the missing records. Verify its survivors instead.
    cursor_.reset();
  } else {
    for (const Offset offset : step.damaged) log_.repairer().note_damaged(offset);
    cursor_ = step.next;
    if (!step.next) stretch_ = now->last.next();
  }
  schedule_step();
}

Verifier::Step Verifier::verify(ShardId shard, const StretchRecord& stretch, Cursor at) const {
  if (stretch.collected) return {std::nullopt, damaged_survivors(store_, shard, stretch)};
  BatchWalk walk(store_, shard, stretch.last);
  Step step;
  std::size_t bytes = 0;
  Offset expected = at.offset;
  std::shared_ptr<const TaskBatch> damaged;  // the last damaged batch since the last good one
  std::shared_ptr<const TaskBatch> before;   // the batch before, if that was good
  Lsn lsn = at.lsn;
  // Do not stop right after a damaged batch: only the next intact one shows which tasks it held.
  for (; lsn <= stretch.last && (bytes < kVerifyBytes || damaged != nullptr); lsn = lsn.next()) {
    Result<std::string> raw = walk.get_raw(lsn);
    if (raw.status().code() == ErrorCode::kUnavailable)
      return step;  // a temporary error is not damage
    if (!raw.ok()) {
      damaged = TaskBatch::salvage(shard, {});
      before = nullptr;
      continue;
    }
    bytes += raw.value().size();
    const Result<std::shared_ptr<const TaskBatch>> batch =
        TaskBatch::check(shard, lsn, raw.value());
    if (!batch.ok() || (before && batch.value()->stored().header.chain != before->stored().crc)) {
      damaged = TaskBatch::salvage(shard, batch.ok() ? std::string() : std::move(raw).value());
      before = nullptr;
      continue;
    }
    before = batch.value();
    if (!before->has_offsets()) continue;
    add_unreadable(damaged.get(), expected, batch.value()->first(), step.damaged);
    damaged = nullptr;
    expected = batch.value()->end();
  }
  if (lsn <= stretch.last) {
    step.next = Cursor{lsn, expected};
  } else {
    add_unreadable(damaged.get(), expected, stretch.to, step.damaged);
  }
  return step;
}

std::vector<Offset> damaged_survivors(const Store& store, ShardId shard,
                                      const StretchRecord& stretch) {
  const RecordFinder finder(store, shard);
  std::vector<Offset> damaged;
  for (const OffsetRun& run : stretch.survivors) {
    for (std::uint64_t i = 0; i < run.count; ++i) {
      const Offset offset(run.first.value() + i);
      if (is_lost(finder.read_survivor(offset).status())) damaged.push_back(offset);
    }
  }
  return damaged;
}

}  // namespace baton::manager
