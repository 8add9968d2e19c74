// Task claims: decides what becomes of a claimed task when its claim ends. `slot` is the task's row.
#pragma once

#include <cstdint>
#include <string_view>

#include "center/core/tables/work.h"

namespace baton::center {

// Records that the holder has started the work. Only the first call for a claim has an effect.
void start_claim(Work& work, std::uint32_t slot);

// Acks the task. It becomes done, or blocked until its children have ended.
void complete(Work& work, std::uint32_t slot, const Operation& ack);

// Returns true if the task has used up its failures, including the one just counted.
bool failures_are_spent(const Tables& tables, const TaskRow& row);

// Delays the task until real time `ready_at_ms`, or quarantines it if its payload is gone.
void delay_claim(Work& work, std::uint32_t slot, std::int64_t ready_at_ms);
// Delays the task and takes its attempt back.
void postpone_claim(Work& work, std::uint32_t slot, Millis delay);

// Ends a claim whose time has run out, and notifies its session. The task is requeued, held or dead,
// depending on its limits and its queue's settings.
void expire_claim(Work& work, std::uint32_t slot);
// The same for a claim whose holder has stopped the work after `limit`.
void time_out_claim(Work& work, std::uint32_t slot, Millis limit);

// Holds a task whose holder says that its attempt was cut off, if its queue wants that. No limit
// counts the attempt. Returns true if the task is held.
bool hold_cut_off_claim(Work& work, std::uint32_t slot, std::string_view reason = {});

// Ends the claim of a task that is to go on at another agent.
void requeue_migrating(Work& work, std::uint32_t slot, Cause cause);

// Ends the claim for a migration that does not wait, and notifies its session. That is no expiry, but
// just as uncertain, so the task is requeued or held.
void take_claim_away(Work& work, std::uint32_t slot);

// Ends a claim that was open in the backup from which the ledger was restored. Nobody knows what
// became of it, so the task is requeued or held. That is no expiry either.
void end_restored_claim(Work& work, std::uint32_t slot);

// Ends a claim whose payload or checkpoint `manager` could not fetch. The attempt does not count.
void take_back_unreachable(Work& work, std::uint32_t slot, std::uint32_t manager);

// Makes a claimed task dead, because it would repeat its steps without its checkpoint.
void lose_steps(Work& work, TaskId task);
// Cancels the task and notifies its session.
void cancel_claim(Work& work, std::uint32_t slot, std::string_view reason);

}  // namespace baton::center
