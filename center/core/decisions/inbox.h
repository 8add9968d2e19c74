// Inbox: the signals, messages and requests to cancel that a task receives. Together they are its news.
//
// From Rules::k8 each of them gets the next number of the task's news. A worker tells which number it
// has read when it suspends or acks, so that nothing can arrive unnoticed in between.
#pragma once

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

inline constexpr Millis kMessageIdsKept{15 * 60'000};

// Returns true if the task already has this signal with another value.
bool ignores_signal(const Tables& tables, TaskId task, const Signal& signal);
// Keeps the signal if it is the task's first of that name. Like the next two, it wakes a task that waits for it.
Status send_signal(Work& work, TaskId task, const TaskFacts& facts, const Signal& signal,
                   std::uint64_t id);
// The task may be forgotten, since a repetition of the message must still succeed.
Status send_message(Work& work, TaskId task, const TaskFacts& facts, const TaskMessage& message);
Status request_cancel(Work& work, TaskId task, const TaskFacts& facts);

// Removes the messages and signals that a save names.
void take_from_inbox(Tables& tables, TaskId task, const WorkflowOptions& save);
// Returns true if a message that would have started the task has come after its worker last looked.
bool must_run_again(const Tables& tables, const Operation& ack);

// Notes the parent's unfinished children, whose cancel continue_cancels() requests within the budget.
void pass_cancel_on(Tables& tables, TaskId parent);
void continue_cancels(Work& work);

}  // namespace baton::center
