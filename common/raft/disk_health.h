// DiskHealth: judges a daemon's disk by its free space and its syncs. It does no I/O.
//
// A sick disk makes its daemon give up its leads (docs/internals/replicas.md, "Sick disks").
#pragma once

#include <optional>

#include "common/base/time.h"

namespace baton {

class DiskHealth {
 public:
  static constexpr Duration kSlowSync = std::chrono::milliseconds(100);
  static constexpr int kSlowFactor = 5;
  static constexpr Duration kSlowAfter = std::chrono::seconds(2);
  static constexpr Duration kWellAfter = std::chrono::minutes(1);

  void set_full(bool full, MonoTime now) {
    if (full_) well_from_ = now + kWellAfter;
    full_ = full;
  }

  // `others` is the shortest of the other daemons' last syncs, if any is known. The slow time counts from
  // the end of the first slow sync, because a pause of the process makes one sync look long.
  void on_sync(Duration took, std::optional<Duration> others, MonoTime now) {
    const bool is_slower = took > kSlowSync && others && took > kSlowFactor * *others;
    if (!is_slower || now - last_sync_at_ >= kWellAfter) slow_since_.reset();
    if (is_slower && !slow_since_) slow_since_ = now;
    last_sync_ = took;
    last_sync_at_ = now;
    if (is_slow(now)) well_from_ = now + kWellAfter;
  }

  [[nodiscard]] Duration last_sync() const { return last_sync_; }
  [[nodiscard]] bool is_full() const { return full_; }
  // An idle disk cannot show that it has recovered, so the verdict expires.
  [[nodiscard]] bool is_slow(MonoTime now) const {
    return slow_since_ && last_sync_at_ - *slow_since_ >= kSlowAfter &&
           now - last_sync_at_ < kWellAfter;
  }
  // Returns true if the disk has been neither full nor slow for a minute, or since the daemon started.
  [[nodiscard]] bool is_well(MonoTime now) const { return !full_ && now >= well_from_; }

 private:
  bool full_ = false;
  Duration last_sync_{};
  MonoTime last_sync_at_{};
  std::optional<MonoTime> slow_since_;
  MonoTime well_from_{};
};

}  // namespace baton
