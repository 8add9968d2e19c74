#include "tests/sim/cluster/sim_agent_inspector.h"

#include <algorithm>

namespace baton::sim {
namespace {

constexpr Duration kReadPatience = std::chrono::seconds(30);
constexpr int kRereadsMax = 3;

}  // namespace

void SimAgentInspector::on_start() {
  for (const auto& [token, run] : world_.agents.runs) {
    unread_.insert(run.task);
    if (run.handed_over) moved_.insert(run.task);
  }
  for (const check::MigrationNote& migration : world_.agents.migrations) {
    moved_.insert(migration.task);
    asked_.insert(migration.options.token);
  }
  read_next_task();
}

void SimAgentInspector::read_next_task() {
  finished_ = unread_.empty();
  if (finished_) return;
  rereads_ = 0;
  const TaskId task = unread_.extract(unread_.begin()).value();
  client().admin().task(task, kReadPatience, [this, task](const Result<client::TaskInfo>& info) {
    info.ok() ? read_log(info.value()) : skip(task, info.status());
  });
}

void SimAgentInspector::read_log(const client::TaskInfo& info) {
  client().admin().task_log(
      {.task = info.task}, kReadPatience, [this, info](const Result<LogPage>& page) {
        if (!page.ok()) return skip(info.task, page.status());
        const auto& pieces = page.value().pieces;
        // A manager may find out only by this read that its connection to a peer is dead.
        const bool lacks =
            std::ranges::count(pieces, LogPiece::Kind::kUnavailable, &LogPiece::kind) > 0;
        if (lacks && rereads_++ < kRereadsMax) {
          loop().call_after(2s, [this, info] { read_log(info); });
          return;
        }
        const bool kept =
            info.has_result && world_.plan.life.retentions == 0 && !world_.plan.disks_lie();
        const bool whole = kept && info.state == client::TaskState::kDone && !page.value().more;
        world_.agents.logs.push_back({info.task, pieces, whole});
        if (whole && !pieces.empty())
          world_.sometimes.happened(std::ranges::all_of(pieces, &LogPiece::has_text)
                                        ? "log kept whole"
                                        : "log kept without its middle");
        moved_.contains(info.task) ? read_history(info) : read_next_task();
      });
}

void SimAgentInspector::read_history(const client::TaskInfo& info) {
  client().admin().task_history(info.task, 1000, "", kReadPatience,
                                [this, info](const Result<client::HistoryPage>& page) {
                                  if (!page.ok()) return skip(info.task, page.status());
                                  if (page.value().next.empty() && page.value().kept_from <= 1) {
                                    check::TaskTrail& trail = world_.agents.trails[info.task];
                                    trail = {info.failures + info.expiries, page.value().events};
                                    count_moves(trail);
                                  }
                                  read_next_task();
                                });
}

void SimAgentInspector::skip(TaskId task, const Status& why) {
  world_.fail("task " + to_string(task) + " cannot be inspected: " + why.to_string(), task);
  read_next_task();
}

void SimAgentInspector::count_moves(const check::TaskTrail& trail) {
  Sometimes& sometimes = world_.sometimes;
  for (std::size_t i = 1; i < trail.events.size(); i++) {
    const client::HistoryEvent& event = trail.events[i - 1];
    const client::HistoryEvent& next = trail.events[i];
    if (event.cause == "migration_forced")
      sometimes.happened(event.to == client::TaskState::kHeld ? "migration forced and held"
                                                              : "migration forced");
    if (event.cause != "migrated") continue;
    sometimes.happened(asked_.contains(event.token) ? "hand-over for an operator"
                                                    : "hand-over to relieve an agent");
    if (next.index != event.index) sometimes.happened("hand-over with nobody to continue");
  }
}

}  // namespace baton::sim
