#include "manager/service/scheduled_runs.h"

#include <map>
#include <string>

#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_status.h"

namespace baton::manager {
namespace {

constexpr Duration kDueRunsTimeout = std::chrono::seconds(5);
// A queue with limits refuses a task until this manager has borrowed room for it from the ledger.
constexpr Duration kRetryRunsAfter = std::chrono::milliseconds(20);
constexpr Duration kRetryRunsFor = std::chrono::milliseconds(500);

}  // namespace

void ScheduledRuns::ask() {
  if (asking_ || in_flight_ > 0 || !should_ask_()) return;
  asking_ = true;
  v1::ChannelQuery query;
  *query.mutable_due_runs() = std::exchange(next_query_, {});
  link_.query(query, kDueRunsTimeout,
              [this](const Status& status, const v1::ChannelAnswer& answer) {
                asking_ = false;
                if (!status.ok() || !answer.has_due_runs()) return;
                on_due(answer.due_runs());
                ask();
              });
}

void ScheduledRuns::on_due(const v1::DueRuns& due) {
  // The channel keeps the order, so the ledger gets a skip before the run that follows it.
  v1::ChannelCommands commands;
  for (const v1::MovePosition& skip : due.skip())
    *commands.add_command()->mutable_move_position() = skip;
  if (!due.skip().empty()) {
    ++in_flight_;
    link_.send(commands, [this](const Status& status, const v1::ChannelOutcomes&) {
      --in_flight_;
      if (status.ok()) ask();
    });
  }

  std::map<std::pair<std::string, std::string>, std::vector<v1::DueRun>> groups;
  for (const v1::DueRun& run : due.run()) groups[{run.queue(), run.user()}].push_back(run);
  for (auto& [key, runs] : groups) store(std::move(runs), context_.loop.now() + kRetryRunsFor);
}

void ScheduledRuns::store(std::vector<v1::DueRun> runs, MonoTime deadline) {
  std::vector<ProduceService::MarkedTask> tasks;
  tasks.reserve(runs.size());
  for (const v1::DueRun& run : runs)
    tasks.push_back(
        {run.payload(), from_wire<TaskOptions>(run.options()), from_wire<Mark>(run.mark())});
  const Result<std::size_t> stored = produce_.store_marked(
      runs.front().queue(), runs.front().user(), tasks, [this](std::size_t count, bool) {
        in_flight_ -= count;
        ask();
      });
  const auto refuse_first = [&](std::size_t count) {
    for (std::size_t i = 0; i < count && std::cmp_less(next_query_.refused_size(), kBatchItemsMax);
         ++i) {
      v1::RefusedRun& refused = *next_query_.add_refused();
      refused.set_item(runs[i].mark().item());
      set_status(stored.status(), &refused);
    }
  };
  Duration pause = kRetryRunsAfter;
  if (stored.ok()) {
    in_flight_ += stored.value();
    runs.erase(runs.begin(), runs.begin() + static_cast<std::ptrdiff_t>(stored.value()));
  } else if (stored.status().code() == ErrorCode::kTooLarge) {
    // The first payload can never fit its queue. That must not stop the other schedules.
    refuse_first(1);
    pause = Duration(0);
    std::erase_if(
        runs, [&](const v1::DueRun& run) { return run.mark().item() == tasks.front().mark.item; });
  } else if (stored.status().code() != ErrorCode::kRetryLater || context_.loop.now() >= deadline) {
    return refuse_first(runs.size());
  }
  if (runs.empty() || context_.loop.now() >= deadline) return;
  context_.call_after(pause, [this, runs = std::move(runs), deadline]() mutable {
    store(std::move(runs), deadline);
  });
}

}  // namespace baton::manager
