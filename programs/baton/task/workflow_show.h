// What the verbs of `baton task` read and print about a workflow: its checkpoint in pieces, its steps
// and its unread messages.
#pragma once

#include <string>

#include "programs/baton/kit/query.h"

namespace baton::commands {

// Reads and joins the pieces of the task's checkpoint. All are from the same run of the workflow.
void read_pieces(Query& query, const client::TaskInfo& task,
                 client::Admin::Callback<std::string> done);

// Adds the task's steps and unread messages to `json`, prints it and finishes the query. What cannot
// be read is replaced by the reason.
void show_with_workflow(Query& query, const client::TaskInfo& task, Json json);

// Prints a warning if the task has ended without reading all of its messages.
void warn_of_unread_messages(const client::TaskInfo& task);

}  // namespace baton::commands
