// FreshView: delays a query about many tasks until the ledger has all tasks confirmed before it.
//
// A task is confirmed once it is durable at its manager, and the ledger learns of it a moment
// later. So every online manager is asked for the durable ends of its shards, and the query waits
// until the ledger has reached those ends. A disconnected manager delays the query until it is
// declared offline. No query waits longer than kPatience, because a list is useful even while a
// manager has a large backlog to report.
//
// Queries that arrive together share one round of asking.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "center/service/ledger_host.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"

namespace baton::center {

class FreshView {
 public:
  enum class Asked : std::uint8_t {
    kYes = 1,
    kCannotTell = 2,  // The manager's version does not support this.
    kAway = 3,        // The manager is not connected.
  };
  using Ends = std::map<ShardId, Offset>;
  // Asks a manager for a beat that carries `number`.
  using Ask = std::function<Asked(Incarnation manager, std::uint64_t number)>;

  static constexpr Millis kPatience = std::chrono::seconds(1);
  // Queries that arrive during a round share the next, which begins when that ends or after this time.
  static constexpr Millis kGather = std::chrono::milliseconds(5);
  static constexpr std::size_t kWaitingMax = 65'536;

  // The referenced objects must outlive this one.
  FreshView(Loop& loop, const LedgerHost& host, Ask ask);
  ~FreshView() { stop(); }

  // Calls `done` once the ledger has everything that is durable now, or at `deadline`; possibly
  // within this call. Returns false and never calls `done` if too many queries are waiting.
  [[nodiscard]] bool wait(MonoTime deadline, Closure done);

  // Records a manager's answer to all rounds up to `asked`.
  void on_beat(Incarnation manager, std::uint64_t asked, const Ends& ends);
  // Repeats the unanswered rounds for a manager that has connected.
  void on_connected(Incarnation manager);
  // Call this after each entry.
  void on_applied();
  // Drops all waiters without calling them.
  void stop();

 private:
  struct Waiter {
    MonoTime deadline;
    Closure done;
  };
  // One request to all managers, and the queries that wait for it.
  struct Round {
    std::uint64_t number = 0;      // 0 until the managers are asked.
    std::set<Incarnation> silent;  // Managers that have not answered.
    Ends ends;                     // Offsets that the ledger must reach.
    std::vector<Waiter> waiting;
  };

  void ask(Round& round);
  [[nodiscard]] bool is_over(Round& round) const;
  void settle();
  void arm();

  Loop& loop_;
  const LedgerHost& host_;
  const Ask ask_;
  std::list<Round> rounds_;  // Oldest first. Only the last may have number 0.
  std::size_t waiting_ = 0;
  std::uint64_t last_number_ = 0;
  MonoTime asked_at_{};
  Loop::TimerId timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
