#include "programs/baton/application/running_calls.h"

#include <utility>

#include "programs/baton/kit/calls.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {

void RunningCalls::add(const client::ConsumerInfo& worker) {
  claims_ += worker.claims;
  for (const client::HeldTask& task : worker.held) {
    if (shown_.size() < kCallsByIdMax) shown_.push_back({worker.name, task});
  }
}

void RunningCalls::print_and_finish(Query& query) && {
  std::vector<TaskId> ids;
  for (const Running& running : shown_) {
    if (!running.task.type.empty()) ids.push_back(running.task.task);
  }
  if (!query.is_for_person() || ids.empty()) return query.finish();
  const auto print = [&query, shown = std::move(shown_), claims = claims_](const Calls& calls) {
    query.out().write_line("");
    RowWriter rows(query.out(), OutputFormat::kTable,
                   {{.key = "call", .title = "CALL", .cut_to = 30},
                    {"id", "ID"},
                    {.key = "worker", .title = "WORKER", .cut_to = 20},
                    {"held", "RUNNING_FOR"},
                    {.key = "progress", .title = "PROGRESS", .optional = true, .cut_to = 10}});
    for (const auto& [worker, task] : shown) {
      const std::string percent = task.percent == 0 ? "" : std::to_string(task.percent) + "% ";
      rows.add({{"call", call_of(calls, task.task, task.type)},
                {"id", to_string(task.task)},
                {"worker", worker},
                {"held", rounded(task.held)},
                {"progress", percent + task.progress}});
    }
    rows.finish();
    if (shown.size() < claims) {
      query.out().write_line("(" + std::to_string(shown.size()) + " of " + std::to_string(claims) +
                             " are shown; `baton task ls --worker NAME` has all)");
    }
    query.finish();
  };
  fetch_calls_by_id(query.admin(), std::move(ids), print);
}

}  // namespace baton::commands
