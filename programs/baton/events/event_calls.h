// EventCalls: the calls of the tasks in a stream of events, read within a budget.
//
// Each second it reads at most 200 tasks and holds the stream up for at most 0.1 s. It remembers the
// latest 4,096 calls. All other tasks are shown as "type(…)".
#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <vector>

#include "client/events.h"
#include "common/base/loop.h"
#include "programs/baton/kit/calls.h"

namespace baton::commands {

class EventCalls {
 public:
  // `admin` should have nothing else to do, since a read that is retried delays its other requests.
  EventCalls(Loop& loop, client::Admin& admin) : loop_(loop), admin_(admin) {}

  // Reads the calls of the latest of these events, and calls `done` once, possibly within the call.
  // Nothing waits behind the last events of a stream, so they get a budget of their own.
  void read(const std::vector<client::Event>& events, bool are_last, Closure done);
  [[nodiscard]] std::string of(const client::Event& event) const {
    return call_of(calls_, event.task, event.type);
  }

 private:
  void remember(const Calls& read);
  void stop_waiting();

  Loop& loop_;
  client::Admin& admin_;
  Calls calls_;
  std::deque<TaskId> oldest_first_;  // The keys of `calls_`.
  MonoTime budget_ends_{};
  std::size_t reads_left_ = 0;
  Duration wait_left_{0};
  std::size_t open_ = 0;  // Lookups without an answer.
  Closure done_;          // Set while the stream waits.
  MonoTime waits_since_{};
  Loop::TimerId timer_ = 0;
};

}  // namespace baton::commands
