#include "manager/storage/verifier.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "common/base/check.h"
#include "manager/storage/batch_walk.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/records/payload_keys.h"
#include "manager/storage/records/survivor.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {
namespace {

// The first pass reads 25 MiB/s, which barely loads the disk and the worker.
constexpr std::size_t kVerifyBytes = std::size_t{512} << 10;
constexpr Duration kVerifyPause = std::chrono::milliseconds(20);
constexpr std::size_t kScrubBytes = std::size_t{1} << 20;
constexpr Duration kScrubPassEvery = std::chrono::seconds(30);  // between the starts of two passes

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
    const StretchRecord* stretch = log_.stretches().find(stretch_);
    if (stretch != nullptr && stretch->last <= log_.durable_lsn()) return start_step(*stretch);
    scrubs_ = true;
    next_pass_at_ = loop_.now() + kScrubPassEvery;
  }));
}

bool Verifier::scrub() {
  BATON_CHECK(log_.is_copy());
  if (!scrubs_ || reading_) return false;
  if (stretch_ > pass_end_) {
    if (loop_.now() < next_pass_at_ || log_.is_empty()) return false;
    next_pass_at_ = loop_.now() + kScrubPassEvery;
    pass_end_ = log_.durable_lsn();
    stretch_ = Lsn(1);
  }
  const StretchRecord* closed = log_.stretches().find(stretch_);
  start_step(closed != nullptr ? *closed : OpenStretch(log_.open_stretch()).close());
  return true;
}

void Verifier::start_step(const StretchRecord& stretch) {
  if (stretch.empty()) return finish_step(stretch, {});
  reading_ = true;
  const auto step = std::make_shared<Step>();
  const Cursor at = cursor_.value_or(Cursor{stretch.first, stretch.from});
  const auto read = [this, step, at, stretch, shard = log_.shard(), scrubs = scrubs_] {
    *step = verify(shard, stretch, at, scrubs);
  };
  worker_.run(gate_.job(read),
              gate_.on_loop([this, step, stretch] { finish_step(stretch, *step); }));
}

void Verifier::finish_step(const StretchRecord& was, const Step& step) {
  reading_ = false;
  const StretchRecord* now = log_.stretches().find(was.first);
  if (now != nullptr && (now->collected != was.collected || now->survivors != was.survivors)) {
    // A collection may simply have dropped the missing records. Verify its survivors instead.
    cursor_.reset();
  } else {
    on_damage_(was.first, step.damage);
    cursor_ = step.next;
    if (!step.next) stretch_ = was.last.next();
  }
  if (!scrubs_) schedule_step();
}

Verifier::Step Verifier::verify(ShardId shard, const StretchRecord& stretch, Cursor at,
                                bool scrubs) const {
  if (stretch.collected) return {std::nullopt, damaged_survivors(store_, shard, stretch)};
  if (scrubs && at.lsn == stretch.first)
    store_.segments().drop_cached_pages(shard.value(), stretch.first, stretch.last);
  const std::size_t bytes_max = scrubs ? kScrubBytes : kVerifyBytes;
  BatchWalk walk(store_, shard, stretch.last);
  Step step;
  std::size_t bytes = 0;
  Offset expected = at.offset;
  std::shared_ptr<const TaskBatch> damaged;  // the last damaged batch since the last good one
  std::shared_ptr<const TaskBatch> before;   // the batch before, if that was good
  Lsn lsn = at.lsn;
  // Do not stop right after a damaged batch: only the next intact one shows which tasks it held.
  for (; lsn <= stretch.last && (bytes < bytes_max || damaged != nullptr); lsn = lsn.next()) {
    Result<std::string> raw = walk.get_raw(lsn);
    if (raw.status().code() == ErrorCode::kUnavailable)
      return step;  // a temporary error is not damage
    if (!raw.ok()) {
      damaged = TaskBatch::salvage(shard, {});
      before = nullptr;
      step.damage.in_batch = true;
      continue;
    }
    bytes += raw.value().size();
    const Result<std::shared_ptr<const TaskBatch>> batch =
        TaskBatch::check(shard, lsn, raw.value());
    if (!batch.ok() || (before && batch.value()->stored().header.chain != before->stored().crc)) {
      damaged = TaskBatch::salvage(shard, batch.ok() ? std::string() : std::move(raw).value());
      before = nullptr;
      step.damage.in_batch = true;
      continue;
    }
    before = batch.value();
    if (!before->has_offsets()) continue;
    add_unreadable(damaged.get(), expected, batch.value()->first(), step.damage.tasks);
    damaged = nullptr;
    expected = batch.value()->end();
  }
  if (lsn <= stretch.last) {
    step.next = Cursor{lsn, expected};
  } else {
    add_unreadable(damaged.get(), expected, stretch.to, step.damage.tasks);
  }
  return step;
}

Damage damaged_survivors(const Store& store, ShardId shard, const StretchRecord& stretch) {
  // A scan does not fill LevelDB's cache. What it skips is looked up singly, which tells why.
  std::set<std::string> intact;
  const auto check = [&](std::string_view key, std::string_view value) {
    const std::optional<Offset> task = task_of_key(shard, key);
    const std::optional<ResultRecordId> result = result_of_key(shard, key);
    if (task && decode_survivor(shard, *task, value).ok()) intact.emplace(key);
    if (result && decode_result_survivor(shard, *result, value).ok()) intact.emplace(key);
    return true;
  };
  if (!stretch.survivors.empty())
    static_cast<void>(
        store.scan(survivor_key(shard, stretch.from), survivor_key(shard, stretch.to), check));
  if (!stretch.results.empty())
    static_cast<void>(store.scan(result_survivors_from(shard, stretch.first),
                                 result_survivors_from(shard, stretch.last.next()), check));

  const RecordFinder finder(store, shard);
  Damage damage;
  for (const OffsetRun& run : stretch.survivors) {
    for (std::uint64_t i = 0; i < run.count; ++i) {
      const Offset offset(run.first.value() + i);
      if (intact.contains(survivor_key(shard, offset))) continue;
      if (is_lost(finder.read_survivor(offset).status())) damage.tasks.push_back(offset);
    }
  }
  for (const ResultRecordId& id : stretch.results) {
    if (intact.contains(result_survivor_key(shard, id))) continue;
    if (is_lost(finder.as_survivor(id).status())) damage.results.push_back(id);
  }
  return damage;
}

}  // namespace baton::manager
