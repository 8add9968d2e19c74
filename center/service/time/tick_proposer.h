// TickProposer: turns this center's monotonic time into the ledger's lease time.
//
// Ticks cover disjoint intervals measured within one term. At most one is proposed at a time, and
// none exceeds kTickCap. Lease time therefore never runs ahead of real time, and time without a leader
// does not count. If nothing depends on lease time, a tick is proposed only when a calendar or
// real-time deadline is due. (LedgerHost stamps every entry with real time.)
#pragma once

#include <functional>
#include <optional>

#include "center/core/ledger.h"
#include "common/base/loop.h"

namespace baton::center {

class TickProposer {
 public:
  struct World {
    std::function<TickPlan()> plan;
    std::function<WallTime()> wall;  // Returns the median wall clock.
    // Calls `done` when the tick is applied or abandoned.
    std::function<void(Tick, std::function<void()> done)> propose;
  };

  TickProposer(Loop& loop, World world) : loop_(loop), world_(std::move(world)) {}
  ~TickProposer() { stop(); }
  TickProposer(const TickProposer&) = delete;
  TickProposer& operator=(const TickProposer&) = delete;

  // Call this when a term begins. The first tick follows at once; it updates the calendar and adds
  // no time. Time counts from that tick on.
  void start();
  // Stops proposing. The `done` of a tick in flight is ignored.
  void stop();
  // Reads the ledger's plan again. Call this after each entry.
  void update();
  // Returns the time that no tick has counted yet, if that is at least a millisecond.
  // The caller must put it into a tick of the entry that it is building, ahead of the managers' commands.
  // Otherwise a limit that begins in that entry would be charged with time from before its start.
  std::optional<Millis> catch_up();

 private:
  // These return when the next tick is due for lease time, the calendar and real time.
  [[nodiscard]] MonoTime due_for_lease(const TickPlan& plan) const;
  [[nodiscard]] MonoTime due_for_calendar(const TickPlan& plan) const;
  [[nodiscard]] static MonoTime due_for_clock(const TickPlan& plan);
  void on_timer();
  void arm(MonoTime at);
  void propose();
  Millis take_elapsed();

  Loop& loop_;
  const World world_;
  bool running_ = false;
  bool counting_ = false;  // The first tick of the term was proposed.
  bool in_flight_ = false;
  std::uint64_t term_turn_ = 0;  // Incremented by start() and stop() to detect stale callbacks.
  MonoTime counted_until_{};     // Time before this was either put into ticks or dropped.
  MonoTime armed_at_{};
  Loop::TimerId timer_ = 0;
};

}  // namespace baton::center
