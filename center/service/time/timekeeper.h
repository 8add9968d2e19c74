// Timekeeper: proposes the center's commands that depend on clocks: ticks, and declaring the shards
// of a silent or restarted manager offline.
//
// TickProposer, Calendar and ManagerLiveness decide; this class turns their decisions into commands.
#pragma once

#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "center/service/center_metrics.h"
#include "center/service/entry_proposer.h"
#include "center/service/manager_connections.h"
#include "center/service/time/calendar.h"
#include "center/service/time/clock_watch.h"
#include "center/service/time/idle_heartbeats.h"
#include "center/service/time/manager_liveness.h"
#include "center/service/time/tick_proposer.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"

namespace baton::center {

class Timekeeper {
 public:
  // The referenced objects must outlive this one.
  Timekeeper(Loop& loop, Logger& logger, const LedgerHost& host, ManagerLiveness& liveness,
             IdleHeartbeats& idle, ManagerConnections& connections, EntryProposer& proposer,
             CenterMetrics& metrics);
  ~Timekeeper() { stop_liveness_checks(); }

  void start();
  void stop_ticks() { ticks_.stop(); }
  void stop_liveness_checks() { loop_.cancel(std::exchange(liveness_timer_, 0)); }
  void on_applied(const Effects& effects);

  // Brings lease time up to date in the entry that is about to be built.
  void before_entry();
  // Returns the commands that must precede this register in its entry.
  [[nodiscard]] std::vector<Command> before_register(const v1::Register& request) const;
  // Returns a tick that adds no lease time.
  [[nodiscard]] Tick calendar_tick() const;
  [[nodiscard]] const Calendar& calendar() const { return calendar_; }

 private:
  void propose_tick(Tick tick, std::function<void()> done);
  void set_calendar_back();
  [[nodiscard]] Tick with_own_clock(Tick tick) const;

  void check_liveness();
  [[nodiscard]] std::optional<ShardOffline> end_of_old_life(const v1::Register& request) const;
  void end_life(const ShardOffline& offline, std::vector<Command>& commands) const;

  Loop& loop_;
  Logger& logger_;
  const LedgerHost& host_;
  const Ledger& ledger_;
  ManagerLiveness& liveness_;
  IdleHeartbeats& idle_;
  ManagerConnections& connections_;
  EntryProposer& proposer_;
  CenterMetrics& metrics_;
  Calendar calendar_;
  ClockWatch clocks_;
  TickProposer ticks_;
  Loop::TimerId liveness_timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
