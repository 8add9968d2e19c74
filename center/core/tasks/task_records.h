// Task records: creates and deletes what is stored about a task besides its state: its row, its
// options, its reason and its title.
#pragma once

#include <cstdint>
#include <string_view>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Returns the slot of the task's row, creating the row if necessary.
// REQUIRES: the task is in no index.
std::uint32_t make_row(Work& work, TaskId task, const TaskFacts& facts);

// Creates the task's options row from `facts` and sets facts.options. REQUIRES: it has none.
void make_options(Work& work, TaskId task, TaskFacts& facts);

// Stores `value` for the task, and deletes its row if it has one.
void reduce_to_value(Tables& tables, TaskId task, std::uint32_t row, TaskValue value);

// Stores why the task is in its state. An empty reason keeps the previous one and its fingerprint.
void set_reason(Work& work, TaskId task, std::string_view reason,
                std::string_view fingerprint = {});
// Like set_reason(), but an empty reason deletes the previous one.
void replace_reason(Work& work, TaskId task, std::string_view reason);
void forget_reason(Tables& tables, TaskId task);

// Deletes the row (kNoSlot if it has none), reason and title of a task that has ended in `state`.
// Afterwards the task is only known to be finished.
void forget_task(Work& work, TaskId task, std::uint32_t row, TaskState state);

}  // namespace baton::center
