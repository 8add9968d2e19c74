#include "programs/baton/kit/calls.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <utility>

#include "client/admin/task_calls.h"
#include "common/base/text/call_text.h"

namespace baton::commands {

void fetch_calls(client::Admin& admin, const std::vector<client::TaskInfo>& tasks, WithCalls done) {
  constexpr std::size_t kArgumentBytes = 160;  // Tables cut the text to the room that they have.
  constexpr std::size_t kReadsMax = 1000;
  client::read_calls(admin, tasks, kArgumentBytes, kReadsMax,
                     [done = std::move(done)](const std::vector<client::TaskCall>& read) {
                       Calls calls;
                       for (const client::TaskCall& call : read) {
                         if (!call.text.empty()) calls[call.task] = call.text;
                       }
                       done(calls);
                     });
}

void fetch_calls_by_id(client::Admin& admin, std::vector<TaskId> ids, WithCalls done) {
  if (ids.empty()) return done({});
  ids.resize(std::min(ids.size(), kCallsByIdMax));
  client::TaskFilter filter;
  filter.tasks = std::move(ids);
  admin.list_tasks("", client::TaskState::kNone, std::move(filter), std::uint32_t{kCallsByIdMax},
                   "", std::chrono::seconds(1),
                   [&admin, done = std::move(done)](const Result<client::TaskPage>& page) {
                     page.ok() ? fetch_calls(admin, page.value().tasks, done) : done({});
                   });
}

std::string call_of(const Calls& calls, TaskId task, const std::string& type) {
  if (const auto found = calls.find(task); found != calls.end()) return found->second;
  return type.empty() ? "" : call_text(type, std::nullopt);
}

Json with_call(Query& query, const client::TaskInfo& task, const std::string& call,
               const Json& shown) {
  Json json = Json::object();
  if (query.is_for_person() && !call.empty()) json["call"] = call;
  json.update(shown);
  const bool may_grow = query.is_for_person() || query.format() != OutputFormat::kTable;
  if (may_grow && !task.fingerprint.empty()) json["fingerprint"] = task.fingerprint;
  return json;
}

}  // namespace baton::commands
