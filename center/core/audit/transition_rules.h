// The legal transitions, and what each means for the attempt that it ends. Used by the auditor,
// `baton audit verify` and the history of a task.
//
// This duplicates the ledger's logic on purpose. The ledger never reads these rules, so they can
// detect its mistakes. Add every new cause or state to transition_rules.cc.
#pragma once

#include <string_view>

#include "center/core/command.h"
#include "center/core/effects.h"

namespace baton::center {

// Returns true if a task may go from one state to the other for this cause. A new task comes from
// kNone. Causes that only record something (kExtended, kSuperseded) have from == to.
bool is_legal(TaskState from, TaskState to, Cause cause);

// Returns true for the record of a signal or of a refused operation, which names no state.
bool is_note(const Transition& transition);
// Returns true if a task can never leave this state.
bool is_final(TaskState state);

// How a transition ended an attempt.
enum class AttemptEnd : std::uint8_t {
  kNone = 0,       // no claim ended
  kTold = 1,       // the holder ended the claim, or never received it
  kUncertain = 2,  // the claim was cut off, and its holder may still be working
};
// `entry` is the entry that caused the transition. Its commands are consulted when the cause does
// not show how the claim ended, for example when the returning task's payload was gone.
AttemptEnd attempt_end(const Transition& transition, const Entry& entry);
// Returns true if the attempt does not count, because the task was not delivered or not started.
bool takes_attempt_back(const Transition& transition, const Entry& entry);

// Returns the reason that an operator gave for this transition, or an empty string.
std::string_view act_reason(const Entry& entry, const Transition& transition);
// Returns the operation in `entry` on the transition's claim, or null. Any bearer may have sent it.
const Operation* find_operation(const Entry& entry, const Transition& transition);

}  // namespace baton::center
