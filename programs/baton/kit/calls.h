// Shows tasks as calls, such as send_invoice(customer=4875), to a person at a terminal. Arguments that
// cannot be read at once are left out without a message.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/admin.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {

// The calls of those tasks that have a type.
using Calls = std::map<TaskId, std::string>;
using WithCalls = std::function<void(const Calls&)>;

// This many tasks always fit into one answer.
inline constexpr std::size_t kCallsByIdMax = 250;

// Both call `done` once, possibly within the call, and take a second or two at most.
void fetch_calls(client::Admin& admin, const std::vector<client::TaskInfo>& tasks, WithCalls done);
// Leaves out the ids after the first kCallsByIdMax.
void fetch_calls_by_id(client::Admin& admin, std::vector<TaskId> ids, WithCalls done);

// Returns the task's call, or "type(…)" if `calls` lacks it. Returns "" for a task without a type.
std::string call_of(const Calls& calls, TaskId task, const std::string& type);

// Returns the object that shows a task, with the call in front on a terminal. Adds the fingerprint,
// except to a table in a pipe, whose lines are released.
Json with_call(Query& query, const client::TaskInfo& task, const std::string& call,
               const Json& shown);

}  // namespace baton::commands
