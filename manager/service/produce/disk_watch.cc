#include "manager/service/produce/disk_watch.h"

#include <algorithm>
#include <utility>

namespace baton::manager {
namespace {

// A payload may take room twice: in LevelDB's log and later in a table, or as zeros in a log segment
// and again on a copy-on-write file system.
constexpr std::uint64_t kWrites = 2;
// A task that ends with a small result usually frees more than it takes, so these go on for longer.
constexpr std::uint64_t kSmallResultBytes = 1024;
constexpr std::uint64_t kSmallResultFloor = std::uint64_t{32} << 20;
// Measuring the store blocks the loop. Measure a large store less often: listing its files is slow,
// and it takes longer to shrink.
constexpr Duration kCountEvery = std::chrono::seconds(1);
constexpr Duration kCountManyEvery = std::chrono::seconds(10);
// Beyond this, the size of the store is estimated from its records instead of its files.
constexpr std::uint64_t kStoreCountedMax = std::uint64_t{4} << 30;
// With less than this above the floor, a second of appends may reach it.
constexpr std::uint64_t kShortAboveFloor = std::uint64_t{256} << 20;
// Pressure ends only after this long, because every change of it plans all stretches anew.
constexpr Duration kPressureStays = std::chrono::seconds(10);

Status disk_full(const std::string& message) {
  return {ErrorCode::kRetryLater, message, ErrorCause::kDiskFull};
}

}  // namespace

void DiskWatch::look() {
  const std::uint64_t stored = disk_.stored;
  disk_ = logs_.disk();
  disk_.stored = stored;
  floor_ = configured_floor_.value_or(disk_floor(disk_.total));
  logs_.set_disk_floor(floor_);
  logs_.keep_ballast(disk_);
  admitted_ = 0;
  measure_pressure();
  if (!is_disk_low(disk_, floor_, state_ != State::kRoom)) return change(State::kRoom);
  const MonoTime now = context_.loop.now();
  const std::uint64_t enough = stored_enough(floor_);
  const Duration every = stored >= enough ? kCountManyEvery : kCountEvery;
  if (!counted_at_ || now - *counted_at_ >= every) {
    counted_at_ = now;
    disk_.stored = logs_.stored_bytes(enough);
  }
  change(may_come_back(disk_, floor_) ? State::kLow : State::kFull);
}

void DiskWatch::measure_pressure() {
  DiskPressure pressure = DiskPressure::kNone;
  if (room() < std::max(floor_, kShortAboveFloor)) pressure = DiskPressure::kShort;
  if (room() <= floor_ / 2) pressure = DiskPressure::kLow;
  const MonoTime now = context_.loop.now();
  if (pressure >= pressure_ || now >= pressure_until_) {
    pressure_ = pressure;
    pressure_until_ = now + kPressureStays;
  }
  if (pressure_ != DiskPressure::kLow) return;
  for (const auto& [shard, log] : logs_.all()) log->reclaim_now();
}

const DiskUse& DiskWatch::use() {
  const MonoTime now = context_.loop.now();
  if (use_at_ && now - *use_at_ < kCountEvery) return use_;
  use_at_ = now;
  use_ = own_use_();
  if (disk_.total == UINT64_MAX) return use_;  // The size of the disk is not known.
  std::uint64_t own = logs_.stored_bytes(kStoreCountedMax);
  if (own >= kStoreCountedMax) own = std::max(own, use_.own() + use_.own() / 16);
  own += logs_.ballast_bytes();
  const std::uint64_t used = disk_.total - std::min(disk_.total, disk_.free);
  use_.other_files = used - std::min(used, own);
  return use_;
}

std::string DiskWatch::explain(const std::string& last_advice) {
  const std::string taken = use().describe();
  const std::string advice = use().advice();
  return (taken.empty() ? "" : "; " + taken) + "; " + (advice.empty() ? "" : advice + ", or ") +
         last_advice;
}

std::string DiskWatch::explain_copies(const std::string& names) const {
  const std::string first = names.substr(0, names.find(','));
  const std::string taken = peer_use_(first);
  return "the disks of its copies are nearly full at " + names +
         (taken.empty() ? "" : "; at " + first + " " + taken) + "; " + kDiskAdvice;
}

void DiskWatch::change(State state) {
  const State before = std::exchange(state_, state);
  if (before == state) return;
  if (state == State::kRoom) {
    return context_.logger.info("disk has room again",
                                {kv("folder", folder_), kv("free_bytes", disk_.free)});
  }
  use_at_.reset();
  const std::string advice = use().advice();
  context_.logger.warn("disk almost full, new tasks are refused",
                       {kv("folder", folder_), kv("free_bytes", disk_.free),
                        kv("floor_bytes", floor_), kv("reason", use().describe()),
                        kv("hint", (advice.empty() ? "" : advice + ", or ") + kDiskAdvice +
                                       "; see docs/runbooks/disk-full.md")});
}

bool DiskWatch::take(std::uint64_t bytes) {
  if (state_ != State::kRoom || disk_.free - floor_ < kWrites * admitted_) return false;
  admitted_ += bytes;
  return true;
}

Status DiskWatch::admit_events(std::uint64_t bytes, const std::string& copies_without_room) {
  if (copies_without_room.empty() && take(bytes)) return {};
  const std::string why = copies_without_room.empty()
                              ? "the disk of manager " + logs_.identity().name +
                                    " is nearly full: " + disk_text(folder_, disk_, floor_) +
                                    explain(kDiskAdvice)
                              : explain_copies(copies_without_room);
  return disk_full("the topic takes no events, " + why);
}

Status DiskWatch::admit_result(std::uint64_t bytes) {
  std::uint64_t floor = result_floor(disk_, floor_);
  if (bytes <= kSmallResultBytes) floor = std::min(floor, kSmallResultFloor);
  if (disk_.free >= floor + kWrites * (admitted_ + bytes)) {
    admitted_ += bytes;
    return {};
  }
  constexpr const char* kAdvice =
      "make room on that disk, lower a queue's keep_count or keep_bytes, or purge a queue";
  // Without this test, a burst between two measurements would be reported as a full disk.
  if (is_low()) {
    context_.logger.warn("disk full, results, checkpoints and logs are refused",
                         {kv("folder", folder_), kv("free_bytes", disk_.free),
                          kv("hint", std::string(kAdvice) + "; see docs/runbooks/disk-full.md")});
  }
  return disk_full("manager " + logs_.identity().name +
                   " takes no results, checkpoints or logs, its disk is full: " +
                   disk_text(folder_, disk_, floor) + explain("make room on that disk"));
}

Status DiskWatch::admit(std::uint64_t bytes) {
  if (state_ == State::kRoom && !copies_without_room_.empty()) {
    return disk_full("manager " + logs_.identity().name + " takes no new tasks, " +
                     explain_copies(copies_without_room_));
  }
  if (take(bytes)) return {};
  const std::string why =
      "manager " + logs_.identity().name +
      " takes no new tasks, its disk is nearly full: " + disk_text(folder_, disk_, floor_);
  if (state_ == State::kRoom && use().advice().empty()) {
    // What fills it has only just been written.
    return disk_full(why + explain(std::string("consume tasks to free space, or ") + kDiskAdvice));
  }
  if (state_ != State::kFull) return disk_full(why + explain(kDiskAdvice));
  if (room_elsewhere_)
    return disk_full(why + explain(std::string("go to another manager, or ") + kDiskAdvice));
  return disk_full(why + explain(kDiskAdvice)).with_code(ErrorCode::kDenied);
}

}  // namespace baton::manager
