// Converts the library's information about tasks, queues, managers and the center to JSON. Ids and
// tokens are decimal strings, because JavaScript numbers are exact only up to 2^53.
#pragma once

#include "client/admin.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

Json time_or_null(WallTime time);
Json text_or_null(const std::string& text);

// Omits rarely used fields that have their default values.
Json to_json(const client::TaskInfo& task);
// Adds `result` or `result_base64`, and `content_type` if it is set.
void put_result(Json& object, const client::TaskResult& result);
// Adds `signals`, an object of names and values, unless there are none.
void put_signals(Json& object, const std::vector<Signal>& signals);
Json to_json(const client::Explanation& explanation);
Json to_json(const client::QueueInfo& queue);
// Converts only the counters. For the settings, see setting_flags.h.
Json to_json(const client::QueueDetail& queue);
Json to_json(const client::ManagerInfo& manager);
Json to_json(const client::CenterInfo& center);
Json to_json(const client::CenterMember& center);
Json to_json(const client::ShardInfo& shard);
Json to_json(const client::HistoryEvent& event);
Json to_json(const client::AuditInfo& audit);

}  // namespace baton::commands
