#include "common/storage/segments/segment_keeper.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace baton {
namespace {

// A daemon that stays idle never prepares more than this.
constexpr std::uint64_t kFirstFileBytes = std::uint64_t{128} << 10;
constexpr std::size_t kFilesAhead = 2;
// With less free space, a write that can wait might be the one that stops the store.
constexpr std::uint64_t kRoomForUpkeep = std::uint64_t{256} << 10;

constexpr Duration kKeeperTick = std::chrono::seconds(1);
// A log keeps as many spares as it began segments in this time, and gives back a few others at each tick.
constexpr Duration kIdleAfter = std::chrono::seconds(10);
constexpr std::size_t kSparesWhenIdle = 1;
constexpr std::size_t kSparesRemovedPerTick = 8;

}  // namespace

SegmentKeeper::SegmentKeeper(Loop& loop, Worker& worker, LogSegments& segments, Options options)
    : loop_(loop),
      worker_(worker),
      segments_(segments),
      options_(std::move(options)),
      preparer_(segments, options_.log, Random(options_.seed)),
      appender_(segments) {
  segments_.spares().watch(
      options_.log, [&loop, wake = gate_.on_loop([this] { tick_later(); })] { loop.post(wake); });
  if (segments_.spares().count() > kSparesWhenIdle) tick_later();
}

SegmentKeeper::~SegmentKeeper() {
  segments_.spares().watch(options_.log, nullptr);
  loop_.cancel(timer_);
}

Status SegmentKeeper::prepare_first() {
  Job job;
  job.prepare = std::min(options_.segment_bytes, kFirstFileBytes);
  job.needed = true;
  while (!job.prepared) {
    const Status outcome = run(job);
    if (!outcome.ok()) segments_.env().stop(outcome);
    BATON_RETURN_IF_ERROR(outcome);
  }
  ready_.push_back(*job.prepared);
  return {};
}

Status SegmentKeeper::close() {
  gate_.close();
  BATON_RETURN_IF_ERROR(segments_.env().failure());
  if (!segments_.first_lsn(options_.log)) return {};
  BATON_RETURN_IF_ERROR(preparer_.abandon());
  KvBatch changes;
  if (running_) changes.append(running_->changes);
  changes.append(next_.changes);
  return segments_.close(options_.log, changes);
}

bool SegmentKeeper::place(std::span<SealedBatch> batches) {
  starved_ = false;
  committing_ = true;
  for (SealedBatch& sealed : batches) {
    if (sealed.segment.number != 0) continue;
    const std::uint64_t bytes = kSegmentFrameBytes + sealed.batch->bytes.size();
    // Leave the small first file when it is full, unless its stretch is well under way.
    if (current_ && begun_ == 1 && used_ + bytes > current_->bytes &&
        used_ < options_.segment_bytes / 2 && !ready_.empty())
      current_.reset();
    if (!current_) {
      starved_ = ready_.empty();
      if (starved_) break;
      current_ = ready_.front();
      ready_.pop_front();
      used_ = kLogSegmentHeaderBytes;
      ++begun_;
      begun_at_.push_back(loop_.now());
      if (begun_at_.size() > SpareFiles::kMost) begun_at_.pop_front();
    }
    sealed.segment = current_->header;
    used_ += bytes;
    if (sealed.checkpoint) {
      current_.reset();
      // A stretch that a mark ends early says nothing of the load.
      const bool early = sealed.batch->header.end_mark && used_ < options_.segment_bytes / 2;
      filled_one_ |= !early;
      if (!filled_one_ && ready_.empty()) begun_ = 0;
    }
  }
  start_job();
  return !starved_;
}

void SegmentKeeper::synced(std::span<const SealedBatch> batches) {
  const SealedBatch& last = batches.back();
  open_ = last.segment.number + (last.checkpoint ? 1 : 0);
  unmarked_ = true;
  committing_ = false;
  idle_ticks_ = 0;
  tick_later();
  for (const SealedBatch& sealed : batches) {
    if (!sealed.checkpoint) continue;
    record(*sealed.checkpoint, [this, lsn = sealed.batch->lsn()](const Status& status) {
      if (status.ok()) options_.events.on_checkpoint(lsn);
    });
  }
}

void SegmentKeeper::record(const KvBatch& changes, Done done) {
  next_.changes.append(changes);
  next_.done.push_back(std::move(done));
  start_job();
}

bool SegmentKeeper::wants_file() const {
  if (starved_) return true;
  if (no_room_) return false;
  if (filled_one_) return ready_.size() < kFilesAhead;
  return ready_.empty() && current_ && used_ >= current_->bytes / 2;
}

void SegmentKeeper::start_job() {
  if (running_) return;
  if (wants_file()) {
    // A short file in time is better than a commit that waits.
    const bool late = starved_ || (ready_.empty() && used_ >= options_.segment_bytes / 8 * 7);
    next_.prepare = late ? 0 : options_.segment_bytes;
    if (begun_ == 0) next_.prepare = std::min(options_.segment_bytes, kFirstFileBytes);
    next_.needed = starved_;
  }
  if (!next_.prepare && !next_.mark && !next_.closes && !next_.spares_kept && next_.done.empty())
    return;
  next_.open = open_;
  Job& job = running_.emplace(std::exchange(next_, {}));
  worker_.run(gate_.job([this, &job] {
    job.outcome = run(job);
    // No record may follow one that was not written.
    if (!job.outcome.ok()) segments_.env().stop(job.outcome);
  }),
              gate_.on_loop([this] { finish_job(); }));
}

Status SegmentKeeper::run(Job& job) {
  BATON_RETURN_IF_ERROR(segments_.env().failure());
  BATON_RETURN_IF_ERROR(segments_.begin(options_.log, options_.take_over));
  if (job.closes) {
    KvBatch none;
    BATON_RETURN_IF_ERROR(preparer_.abandon());
    BATON_RETURN_IF_ERROR(segments_.close(options_.log, none));
  }
  if (job.spares_kept) BATON_RETURN_IF_ERROR(segments_.spares().shrink(*job.spares_kept));
  job.no_room = !job.needed && segments_.spares().room().free < kRoomForUpkeep;
  if (job.prepare && !job.no_room) {
    const SegmentPreparer::Step step = preparer_.step(*job.prepare);
    if (!step.ok() && (job.needed || !segments_.env().failure().ok())) return step.status();
    job.no_room = !step.ok();
    if (step.ok()) job.prepared = step.value();
  }
  if (!job.prepared && job.changes.empty() && (!job.mark || job.no_room)) return {};
  KvBatch changes = std::exchange(job.changes, {});  // so that close() does not write them again
  return segments_.record(options_.log, job.open,
                          job.prepared ? std::optional(job.prepared->header) : std::nullopt,
                          changes);
}

void SegmentKeeper::finish_job() {
  const Job job = std::exchange(running_, std::nullopt).value_or(Job());
  const JobGate::Watch watch(gate_);
  const bool fed = job.outcome.ok() && job.prepared && std::exchange(starved_, false);
  no_room_ = job.no_room || !job.outcome.ok();
  if (job.mark && job.no_room) {  // it may have been left out
    unmarked_ = true;
    tick_later();
  }
  if (job.outcome.ok()) {
    if (job.prepared) ready_.push_back(*job.prepared);
  } else {
    starved_ = false;
    const auto on_failed = options_.events.on_failed;
    on_failed(job.outcome);
  }
  for (const Done& done : job.done) {
    if (watch.open()) done(job.outcome);
  }
  if (watch.open() && fed) {
    const Closure on_room = options_.events.on_room;
    on_room();
  }
  if (watch.open()) start_job();
}

void SegmentKeeper::tick_later() {
  if (timer_ == 0) timer_ = loop_.call_after(kKeeperTick, gate_.on_loop([this] { tick(); }));
}

void SegmentKeeper::tick() {
  timer_ = 0;
  if (!segments_.env().failure().ok()) return;
  no_room_ = false;
  // No later batch names the last ones as synced. Without the mark, damage to them could pass for a
  // torn write.
  if (std::exchange(unmarked_, false)) next_.mark = true;
  if (const std::size_t spares = segments_.spares().count(); spares > kSparesWhenIdle) {
    const MonoTime now = loop_.now();
    while (!begun_at_.empty() && now - begun_at_.front() >= kIdleAfter) begun_at_.pop_front();
    const std::size_t wanted = now - opened_at_ < kIdleAfter
                                   ? SpareFiles::kMost
                                   : std::max(begun_at_.size(), kSparesWhenIdle);
    next_.spares_kept = std::max(wanted, spares - std::min(spares, kSparesRemovedPerTick));
    tick_later();
  }
  if (options_.rests && begun_ > 0) rest_if_idle();
  start_job();
}

void SegmentKeeper::rest_if_idle() {
  if (committing_ || running_ || ++idle_ticks_ * kKeeperTick < kIdleAfter) return tick_later();
  next_.closes = true;
  ready_.clear();
  current_.reset();
  begun_ = 0;
  filled_one_ = false;
  appender_.close();
}

}  // namespace baton
