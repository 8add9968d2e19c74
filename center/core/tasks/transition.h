// transition(): the one function that changes the state of a task.
//
// Callers decide which state comes next and why; transition() keeps the indexes, the counters and
// the history in step. It does not check that the step is allowed. The auditor does that with rules
// of its own (transition_rules.h), which must stay independent of this code.
#pragma once

#include <cstdint>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Whether a claim counts as an attempt. A consumer may return a task that it never started.
enum class Attempt : std::uint8_t { kCounts, kTakenBack };

// Tasks that were just appended to their shard and have no state yet.
struct NewTasks {
  TaskFacts facts{};  // the state is kNone
  // A run is `count` consecutive tasks without options that have the same title and payload size. Their
  // pages already contain their first state, so they are handled all at once.
  bool is_run = false;
  std::uint32_t count = 1;
};

// Arguments that only some transitions need.
struct TransitionDetails {
  const NewTasks* created = nullptr;   // required for the first transition of a task
  Token token{};                       // for the history; a claim always records its own token
  Attempt attempt = Attempt::kCounts;  // from claimed
  std::uint32_t line = kNoSlot;        // to claimed: the slot of the line that gets the task
  std::int64_t ready_at_ms = 0;        // claimed to delayed: the end of the backoff, in real time
  ResultPlace result{};                // to done
};

// Takes the task out of its current state, records the step, and puts the task into state `to`. If
// it is in that state already, the step is only recorded.
//
// If the task gives up its ordering key, the next task of the series is unblocked in the same call.
// Parents, children and dependents are notified later, by the jobs of family.h.
//
// May delete the task's row, options and reason: set a reason before the call, and do not keep
// references or TaskFacts across it.
void transition(Work& work, TaskId task, TaskState to, Cause cause,
                const TransitionDetails& details = {});

// Moves the task to the state that waiting_state() returns, unless it is there already, only waits
// for its children or has lost its shard. REQUIRES: it is blocked, pending, suspended, or delayed without a row.
void unblock(Work& work, TaskId task, Cause cause);

}  // namespace baton::center
