// Calendar: decides, from the daemons' wall clocks, what time it is in the cluster.
//
// A calendar that is ahead releases tasks early, and that cannot be undone. A calendar that is
// behind only delays them. So where the clocks leave a doubt, the earlier time counts.
#pragma once

#include <optional>
#include <utility>

#include "proto/center.pb.h"

#include "center/service/ledger_host.h"
#include "center/service/time/manager_liveness.h"
#include "common/base/loop.h"

namespace baton::center {

class Calendar {
 public:
  // The calendar is set back when most clocks have agreed on an earlier time for this long. A clock
  // that has jumped ahead waits this long for the clock of a missing manager.
  static constexpr Millis kPatience = std::chrono::minutes(1);

  // One serves for one term. The referenced objects must outlive it.
  Calendar(const Loop& loop, const LedgerHost& host, const ManagerLiveness& liveness)
      : loop_(loop), host_(host), liveness_(liveness) {}

  // Returns the time for the next tick.
  [[nodiscard]] WallTime now() const;
  // Returns the last result of now(), carried on to this moment. It is cheap enough for every entry.
  [[nodiscard]] WallTime recent() const;
  // The median of the wall clocks heard so far. Only just after a take-over can now() be later.
  [[nodiscard]] WallTime by_clocks() const {
    return liveness_.middle_walls(loop_.wall_now(), loop_.now()).low;
  }
  // Returns true if most clocks agreed with each other at the last check().
  [[nodiscard]] bool has_majority() const { return has_majority_; }
  // Adds the times by which managers stamp and drop the events of topics.
  void tell(v1::MembersAnswer& members) const;
  // Dates the tasks of a report now, if their manager has dated them in the future.
  void correct(v1::Created& report) const;
  // Call this several times a second. Returns true if the ledger's calendar is to be set back to
  // now(), at most once in kPatience.
  [[nodiscard]] bool check();

 private:
  static constexpr Millis kCheckInterval{500};

  struct Reading {
    WallTime time;
    WallTime own_clock;
    MonoTime at;
  };

  [[nodiscard]] WallTime decide() const;
  // Returns the time of the last entry, carried on by the monotonic clock, or 0 if there is none.
  [[nodiscard]] WallTime running() const;
  [[nodiscard]] bool misses_a_manager(const ManagerLiveness::Middle& middle) const;

  const Loop& loop_;
  const LedgerHost& host_;
  const ManagerLiveness& liveness_;
  mutable std::optional<Reading> last_;
  MonoTime check_at_{};
  bool has_majority_ = false;
  const MonoTime began_at_ = loop_.now();
  MonoTime compared_at_ = began_at_;   // when there last was a second clock, or none was missing
  MonoTime not_ahead_at_ = began_at_;  // when there last was no reason to set the calendar back
  // The last time on which the middle clocks agreed while no manager was missing.
  std::optional<std::pair<WallTime, MonoTime>> agreed_;
};

}  // namespace baton::center
