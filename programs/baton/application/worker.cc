// baton worker ls

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/base/agent_rules.h"
#include "programs/baton/application/running_calls.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

// Adds a further session of the same worker.
void merge_session(client::ConsumerInfo& worker, const client::ConsumerInfo& session) {
  worker.connected = worker.connected || session.connected;
  worker.bearer = worker.bearer || session.bearer;
  worker.has_left = worker.has_left && session.has_left;
  worker.claims += session.claims;
  worker.silent = std::min(worker.silent, session.silent);
  worker.queues.append_range(session.queues);
  worker.held.append_range(session.held);
  if (!worker.profile) worker.profile = session.profile;
}

std::string worker_state(const client::ConsumerInfo& worker) {
  if (worker.agent) return std::string(to_string(worker.agent->state));
  // A worker that speaks HTTP can be busy without a connection.
  if (worker.claims > 0 && (worker.connected || worker.bearer)) return "busy";
  if (worker.connected) return "idle";
  return worker.has_left ? "left" : "away";
}

Json worker_json(const client::ConsumerInfo& worker) {
  const client::WorkerProfile profile = worker.profile.value_or(client::WorkerProfile());
  std::set<std::string> queues(worker.queues.begin(), worker.queues.end());
  std::set<std::string> types;
  for (const client::ServedQueue& queue : profile.queues) {
    queues.insert(queue.name);
    types.insert_range(queue.types);
  }
  if (worker.agent) types.insert_range(worker.agent->profile.types);
  types.erase("");
  const std::uint32_t slots = worker.agent ? worker.agent->profile.slots : profile.concurrency;
  Json tasks = Json::array();
  for (const client::HeldTask& task : worker.held) {
    tasks.push_back({{"id", to_string(task.task)},
                     {"type", text_or_null(task.type)},
                     {"queue", task.queue},
                     {"running_ms", task.held.count()}});
  }
  return {{"name", worker.name},
          {"agent", worker.agent.has_value()},
          {"state", worker_state(worker)},
          {"host", text_or_null(profile.host)},
          {"software", text_or_null(profile.software)},
          {"running", worker.claims},
          {"concurrency", slots == 0 ? Json() : Json(slots)},
          {"queues", queues},
          {"types", types},
          {"any_type", std::ranges::any_of(profile.queues, &client::ServedQueue::any_type)},
          {"silent_ms", worker.silent.count()},
          {"tasks", std::move(tasks)}};
}

Json worker_cells(const client::ConsumerInfo& worker) {
  Json cells = worker_json(worker);
  if (!cells["concurrency"].is_null())
    cells["running"] = plain_text(cells["running"]) + "/" + plain_text(cells["concurrency"]);
  if (cells["any_type"].get<bool>()) cells["types"].push_back("*");
  cells["tasks"] = Json::array();
  for (const client::HeldTask& task : worker.held)
    cells["tasks"].push_back((task.type.empty() ? "" : task.type + ":") + to_string(task.task));
  return cells;
}

class WorkerLister {
 public:
  WorkerLister(Query& query, bool all) : query_(query), all_(all) {}

  void read(const std::string& cursor) {
    constexpr std::uint32_t kPageSessions = 1000;
    query_.admin().list_consumers(
        kPageSessions, cursor, query_.timeout(), [this](const Result<client::ConsumerPage>& page) {
          if (!page.ok()) return query_.fail(page.status());
          for (const client::ConsumerInfo& session : page.value().consumers) add(session);
          page.value().next.empty() ? print() : read(page.value().next);
        });
  }

 private:
  void add(const client::ConsumerInfo& session) {
    // An agent has one session, and sessions without a name have nothing in common.
    const bool is_alone = session.agent || session.name.empty();
    const auto [place, is_new] =
        workers_.try_emplace({session.name, is_alone ? session.session : SessionId()}, session);
    if (!is_new) merge_session(place->second, session);
  }

  void print() {
    std::vector<Column> columns{
        {.key = "name", .title = "NAME", .cut_to = 14},
        {"state", "STATE"},
        {"running", "RUNNING"},
        {.key = "host", .title = "HOST", .cut_to = 12},
        {.key = "software", .title = "SOFTWARE", .cut_to = 18},
        {.key = "queues", .title = "QUEUES", .is_minor = true, .cut_to = 10},
        {.key = "types", .title = "FUNCTIONS", .cut_to = 12}};
    if (!query_.is_for_person()) columns.push_back({"tasks", "TASKS"});
    RowWriter rows(query_.out(), query_.format(), std::move(columns));
    RunningCalls running;
    for (const auto& [key, worker] : workers_) {
      if (!all_ && worker.has_left && worker.claims == 0) continue;
      rows.add(query_.format() == OutputFormat::kTable ? worker_cells(worker)
                                                       : worker_json(worker));
      running.add(worker);
    }
    rows.finish();
    std::move(running).print_and_finish(query_);
  }

  Query& query_;
  const bool all_;
  std::map<std::pair<std::string, SessionId>, client::ConsumerInfo> workers_;
};

}  // namespace

void add_worker(Program& program) {
  CLI::App& noun = program.add_noun("worker", "Show the workers and what they are running");
  auto all = std::make_shared<bool>();
  program
      .add_command(
          noun,
          {.name = "ls",
           .summary =
               "List the workers and agents with their host, software, functions and running "
               "calls.\n"
               "A worker that is away has lost its connection. The function * stands for "
               "tasks of any type.",
           .examples = "  baton worker ls\n"
                       "  baton worker ls -o jsonl | jq -r .software | sort | uniq -c"},
          [all](CommonOptions common) {
            return run_query(std::move(common), [&](Query& query) {
              query.own(std::make_unique<WorkerLister>(query, *all)).read("");
            });
          })
      .add_flag("--all", *all, "also list the workers that have recently shut down");
}

}  // namespace baton::commands
