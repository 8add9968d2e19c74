// What the verbs of `baton task` read and print about a workflow: its checkpoint in pieces, its steps
// and its unread messages.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "programs/baton/kit/query.h"
#include "programs/baton/kit/task_ids.h"

namespace baton::commands {

// Reads and joins the pieces of the task's checkpoint. All are from the same run of the workflow.
void read_pieces(Query& query, const client::TaskInfo& task,
                 client::Admin::Callback<std::string> done);

// Adds the task's steps and unread messages to `json`, prints it and finishes the query. What cannot
// be read is replaced by the reason.
void show_with_workflow(Query& query, const client::TaskInfo& task, Json json);

// Prints a warning if the task has ended without reading all of its messages.
void warn_of_unread_messages(const client::TaskInfo& task);
// Supplies the named ids. If the action ends a single task, it also prints that warning afterwards.
std::unique_ptr<TaskIds> ids_to_act_on(Query& query, TaskAction action,
                                       const std::vector<std::string>& ids, bool dry_run);

}  // namespace baton::commands
