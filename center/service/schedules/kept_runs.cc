#include "center/service/schedules/kept_runs.h"

#include <cstddef>

namespace baton::center {
namespace {

constexpr std::size_t kKeptRunsPerPage = 1000;
// A page takes a few milliseconds at most.
constexpr Millis kPauseInCounting{200};

}  // namespace

void KeptRuns::fill(std::vector<ScheduleFigures::Row>& rows) {
  if (timer_ == 0 && !rows.empty()) {
    counting_.clear();
    for (const ScheduleFigures::Row& row : rows) counting_[{row.name, row.queue}] = 0;
    count_page("");
  }
  for (ScheduleFigures::Row& row : rows) {
    if (const auto found = counted_.find({row.name, row.queue}); found != counted_.end())
      row.runs_kept = found->second;
  }
}

void KeptRuns::count_page(const std::string& cursor) {
  timer_ = 0;
  TaskFilter filter;
  filter.name_has =
      "Z";  // A run's name ends with a time in UTC. The tasks of events have an @ too.
  const Result<TaskPage> page =
      ledger_.list_newest("", TaskState::kNone, filter, cursor, kKeptRunsPerPage);
  if (!page.ok()) return;
  for (const TaskView& task : page.value().tasks) {
    const std::size_t at = task.name.rfind('@');
    if (at == std::string::npos) continue;
    const auto found = counting_.find({task.name.substr(0, at), task.queue});
    if (found != counting_.end()) ++found->second;
  }
  if (page.value().next.empty()) return counted_.swap(counting_);
  timer_ =
      loop_.call_after(kPauseInCounting, [this, next = page.value().next] { count_page(next); });
}

}  // namespace baton::center
