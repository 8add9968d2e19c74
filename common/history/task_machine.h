// A minimal model of one task in the ledger, for the linearizability check (see "States of a task"
// in docs/internals/rules.md).
//
// absent -> waiting -> claimed(token, session) -> done, dead, waiting, quarantined
//
// Unobserved transitions are applied only when a step needs them: a task appears, a claim expires
// or goes undelivered, or an unobserved claim comes and goes. Postponing them never rules out a
// valid order.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/limits.h"
#include "common/history/task_steps.h"

namespace baton::check {

struct TaskRules {
  // A claim lasts at least this fraction of its lease, which allows for clock drift.
  double lease_share = 0.9;
  // A task is dead after exactly this many nacks. If 0, any nack may be the last.
  std::uint32_t max_attempts = 5;
  // Set if timeouts, relations or operators can change tasks. A claim may then end early, a waiting
  // task may become dead, cancelled or done, a dead task may become ready, and an acked task may
  // fail because of its children. An acked or cancelled task is still never delivered again.
  bool outside = false;
  // A task may be dead once this many of its claims have expired.
  std::uint32_t max_expiries = kMaxExpiriesDefault;
};

struct TaskState {
  enum class Where : std::uint8_t {
    kAbsent,
    kWaiting,  // ready or delayed; if maybe_dead is set, the last nack may have killed it
    kClaimed,
    kDone,
    kDead,
    kQuarantined,
    kOther,
  };
  Where where = Where::kAbsent;
  bool maybe_dead = false;
  std::uint32_t nacks = 0;
  std::uint32_t expiries = 0;
  Token token;  // of the claim, or the completion
  std::uint64_t process = 0;
  Token newest;                              // highest token known to be granted
  Duration now = Duration(INT64_MIN);        // earliest time this state can be reached
  Duration claim_end = Duration(INT64_MIN);  // earliest time the claim can expire

  friend bool operator==(const TaskState&, const TaskState&) = default;
};
// "claimed with token 9 by process 3"
std::string to_string(const TaskState& state);

// Applies `step` as early as possible. Returns nullopt if the step is not allowed in `state`.
std::optional<TaskState> after_step(const TaskState& state, const Step& step,
                                    const TaskRules& rules);

}  // namespace baton::check
