// SimTasks: what the programs of a run share about the life of tasks: the book that the checkers read,
// the tasks that are known to exist, and the keys that are in use.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/random.h"
#include "tests/sim/cluster/sim_plan.h"
#include "tests/sim/life/life_book.h"
#include "tests/support/sim_clock.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

// What a program is about to produce.
struct Wished {
  std::string queue;
  std::string payload;
  TaskOptions options;
};

class SimTasks {
 public:
  struct Known {
    TaskId task;
    std::string queue;
    std::uint64_t content = 0;
  };

  SimTasks(const check::History& history, const LifePlan& plan) : book(history), plan_(plan) {}

  // Draws a task's options according to the plan. A reused idempotency key may come with its first
  // task's payload and options, or with different ones.
  void wish(Wished& wished, SimTime now, Random& random);
  // Draws the options for a child of a running task.
  void wish_child(Wished& wished, TaskId parent, Token token, Random& random);
  // Prepares a copy of an existing task, or returns false if there is none. `name`
  // ("<producer>/<number>") identifies the copy on delivery, since its payload is the original's.
  bool wish_copy(Wished& wished, std::string name, std::uint64_t& content, Random& random);

  void exists(TaskId task, std::string queue, std::uint64_t content) {
    known_.push_back({task, std::move(queue), content});
  }
  // Returns the reading of an exact wall clock.
  static WallTime calendar(SimTime at) { return SimClock().wall(at); }
  // Returns a recent task, or null if there is none.
  [[nodiscard]] const Known* any_known(Random& random) const;

  // Marks a task whose claims may end before their lease does, unknown to their holder.
  void ends_early(std::uint64_t producer, std::uint64_t number) {
    early_.emplace(producer, number);
  }
  [[nodiscard]] bool may_end_early(std::uint64_t producer, std::uint64_t number) const {
    return any_ends_early || early_.contains({producer, number});
  }

  check::LifeBook book;
  std::set<TaskId> with_attempt_timeout;
  bool any_ends_early = false;  // A queue has such a timeout for all its tasks.
  bool settled = false;         // The operator has made all remaining decisions.

 private:
  // After this long a key may be forgotten, so reusing it counts as a new task.
  static constexpr Duration kKeyUsed = std::chrono::seconds(20);

  struct Keyed {
    Wished wished;
    SimTime since;
  };

  // Reuses the request recorded for a key, or records this one.
  void use_key(Wished& wished, SimTime now, Random& random);

  const LifePlan& plan_;
  std::vector<Known> known_;
  std::map<std::string, Keyed> keyed_;  // The first request for each key.
  std::set<std::pair<std::uint64_t, std::uint64_t>> early_;
};

}  // namespace baton::sim
