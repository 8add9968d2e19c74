// The ledger's answers about the checkpoint and the inbox of one task.

#include <algorithm>
#include <tuple>

#include "center/core/ledger.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

std::vector<Piece> Ledger::checkpoint_pieces(TaskId task) const {
  const Checkpoint* whole = tables_->checkpoints.find(task);
  if (whole == nullptr) return tables_->workflows[task].pieces;
  return {{whole->place, whole->token}};
}

WorkflowInfo Ledger::workflow(TaskId task, Millis later) const {
  const Tables& tables = *tables_;
  const WorkflowRow& row = tables.workflows[task];
  WorkflowInfo info{.clock_ms = tables.counters.real_ms + later.count() + row.ahead_ms,
                    .news = row.news,
                    .messages = tables.workflows.messages(task),
                    .cancel_requested = row.cancel_requested,
                    .redrives = row.redrives,
                    .forced = row.forced};
  for (const Piece& piece : row.pieces) info.piece_bytes.push_back(piece.place.bytes);
  for (Signal& signal : tables.signals.of(task)) {
    const auto arrival = std::ranges::find(row.signals, signal.name, &SignalArrival::name);
    const SignalArrival when = arrival == row.signals.end() ? SignalArrival() : *arrival;
    info.signals.emplace_back(signal.name, std::move(signal.value), when.number, when.clock_ms);
  }
  const TaskFacts facts = facts_of(tables, task);
  if (!facts.queue) return info;
  const QueueSettings& settings = tables.queues[facts.queue].settings;
  const OptionsRow* options = options_of(tables, facts);
  const TaskLimits& own =
      options != nullptr ? options->limits : shared_options_of(tables, task).limits;
  info.attempt_limit = attempt_limit_of(own, settings);
  std::tie(info.backoff_min, info.backoff_max) = backoff_limits(own, settings);
  info.holds_uncertain = settings.on_uncertain == OnUncertain::kHold;
  return info;
}

QueueId Ledger::queue_of_key(TaskId task) const { return tables_->keys.queue_of(task); }

}  // namespace baton::center
