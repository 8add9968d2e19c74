#include "center/service/figures/queue_progress.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/text/utf8.h"

namespace baton::center {
namespace {

using client::QueueFlow;

// After three failed attempts, a running task is not taken for a long one. A claim that ends in
// another way weighs less, because workers give their tasks back when they restart.
constexpr std::uint32_t kWeightOfFailure = 10;
constexpr std::uint32_t kSetbacksOfFailing = 3 * kWeightOfFailure;
// A page of 1,000 queues must fit in a frame.
constexpr std::size_t kStalledReasonBytes = 300;
// A search may take some milliseconds.
constexpr int kSearchesPerSecond = 8;
constexpr std::uint64_t kTasksPerSearch = 256;
constexpr int kBlockersFollowed = 16;

}  // namespace

QueueProgress::QueueProgress(const Ledger& ledger, MonoTime now) : ledger_(ledger) {
  for (QueueId queue(1); !ledger.queue_name(queue).empty(); queue = queue.next())
    note_due(queue, now);
}

QueueProgress::Row& QueueProgress::row_of(QueueId queue) {
  if (queue.value() >= rows_.size()) rows_.resize(queue.value() + 1);
  return rows_[queue.value()];
}

void QueueProgress::note_due(QueueId queue, MonoTime now) {
  Row& row = row_of(queue);
  const QueueLoad load = ledger_.load_of(queue).value_or(QueueLoad());
  if (load.due + load.retrying == 0) {
    row = {};
  } else if (!row.has_due && row.setbacks < kSetbacksOfFailing) {
    row.since = now;  // Backoffs count only once the attempts keep failing.
  } else if (!row.has_due && load.due > 0) {
    row.setback_at = now;  // The backoff is no part of the next attempt.
  }
  row.has_due = load.due > 0;
}

void QueueProgress::add(const Effects& effects, MonoTime now) {
  for (const QueueId queue : effects.stepped) row_of(queue).note_progress(now);
  QueueId last;
  for (const Transition& step : effects.transitions) {
    if (!step.queue || step.from == step.to) continue;
    if (std::exchange(last, step.queue) != step.queue) note_due(step.queue, now);
    Row& row = row_of(step.queue);
    if (!row.since) continue;
    if (step.cause == Cause::kAck || step.cause == Cause::kSuspended ||
        step.to == TaskState::kDone || step.to == TaskState::kDead) {
      row.note_progress(now);
    } else if (step.from == TaskState::kClaimed && step.to != TaskState::kCancelled &&
               step.cause != Cause::kMigrated && step.cause != Cause::kPostponed) {
      const auto index = static_cast<std::uint64_t>(&step - effects.transitions.data());
      const bool failed =
          std::ranges::binary_search(effects.failures, index, {}, &FailedAttempt::transition);
      // The claims of a worker that has died end together, and count once.
      if (std::exchange(row.setback_at, now) != now) row.setbacks += failed ? kWeightOfFailure : 1;
    }
  }
}

QueueProgress::Wait QueueProgress::wait_of(TaskId task) const {
  const QueueId queue = ledger_.queue_of(task);
  for (int i = 0; i < kBlockersFollowed; ++i) {
    const Result<Explanation> said = ledger_.explain(task);
    if (!said.ok()) return Wait::kOther;
    const ExplainCode code = said.value().because;
    if (code == ExplainCode::kDelayed || code == ExplainCode::kSignal ||
        ledger_.waits_for_rate(task))
      return Wait::kTime;
    // The children of a task, and its blockers in other queues, are judged where they are.
    if (code == ExplainCode::kRunning || code == ExplainCode::kChildren) return Wait::kWork;
    if (code == ExplainCode::kNoConsumer || code == ExplainCode::kTurn ||
        code == ExplainCode::kRateLimit || code == ExplainCode::kInFlightLimit ||
        code == ExplainCode::kFairKeyLimit)
      return ledger_.queue_of(task) == queue ? Wait::kWorker : Wait::kWork;
    task = said.value().other;
    if (!task || code == ExplainCode::kDeadlock || code == ExplainCode::kDecision) break;
  }
  return Wait::kOther;
}

// A ready task comes first, since others may wait for it. Of the rest, it prefers one that is stuck.
TaskId QueueProgress::oldest_waiting(const QueueView& view, const Row& row, MonoTime now) const {
  std::pair<Millis, TaskId> oldest{Millis(-1), TaskId()};
  ledger_.visit_oldest_ready(view.id, [&](TaskId task, Millis age) {
    // A key at its rate must not hide that the others have stopped.
    oldest = std::max(oldest, {ledger_.waits_for_rate(task) ? Millis(-1) : age, task});
  });
  if (view.ready > 0 || view.blocked + view.held == 0) return oldest.second;

  if (row.found) {
    const Result<TaskView> task = ledger_.find(row.found);
    const TaskState state = task.ok() ? task.value().state : TaskState::kNone;
    if (state != TaskState::kBlocked && state != TaskState::kHeld)
      row.found = {}, row.search_at = now;
  }
  if (now < row.search_at || (row.found && wait_of(row.found) == Wait::kOther)) return row.found;
  if (now >= searches_counted_until_)
    searches_ = 0, searches_counted_until_ = now + std::chrono::seconds(1);
  // Half of the searches are reserved for queues of which nothing is known.
  if (searches_ >= kSearchesPerSecond / (row.found ? 2 : 1)) return row.found;
  ++searches_;

  const bool of_held = view.held > 0;
  const TaskPage page =
      ledger_.list_tasks(view.name, of_held ? TaskState::kHeld : TaskState::kBlocked, {},
                         row.search_from ? to_string(row.search_from) : "",
                         of_held ? 1 : std::min(view.blocked, kTasksPerSearch));
  Wait worst = row.found ? wait_of(row.found) : Wait::kTime;
  for (const TaskView& task : page.tasks) {
    const bool has_working_children =
        task.children_open > 0 && task.children_failed == 0 && !of_held;
    const Wait wait = has_working_children ? Wait::kWork : wait_of(task.task);
    if (!row.found || wait > worst) row.found = task.task, worst = wait;
    if (worst == Wait::kOther) break;
  }
  const bool is_over = page.next.empty() || worst == Wait::kOther;
  row.search_from = is_over ? TaskId() : parse_task_id(page.next).value();
  if (is_over) row.search_at = now + kStalledAfter;
  return row.found;
}

void QueueProgress::fill(QueueView& view, MonoTime now) const {
  if (view.id.value() >= rows_.size()) return;
  const Row& row = rows_[view.id.value()];
  if (!row.since || now - *row.since < kStalledAfter) return;
  // The attempts have stopped failing once they last three times as long as those that failed.
  const Duration usual =
      (row.setback_at - *row.since) / std::max(row.setbacks, 1U) * kWeightOfFailure;
  const bool keeps_failing =
      row.setbacks >= kSetbacksOfFailing &&
      (!row.has_due || now - row.setback_at <= std::max<Duration>(kStalledAfter, 3 * usual));
  if (!row.has_due && !keeps_failing) return;
  const TaskId task = oldest_waiting(view, row, now);
  // Very many queues may lack a worker, and they need no explanation to be judged.
  const bool lacks_worker = view.ready > 0 && view.claimed == 0 &&
                            !(task && ledger_.waits_for_rate(task)) &&
                            !ledger_.has_working_consumer(view.id);
  const Wait wait = lacks_worker ? Wait::kWorker : task ? wait_of(task) : Wait::kWork;
  if (wait == Wait::kTime && view.claimed == 0) return;  // So no task is due.

  if (keeps_failing || lacks_worker || (view.claimed == 0 && wait == Wait::kOther)) {
    view.flow = QueueFlow::kStopped;
  } else {
    view.flow = wait == Wait::kOther ? QueueFlow::kSlow : QueueFlow::kBusy;
  }
  view.stalled_for = std::chrono::floor<Millis>(now - *row.since);
  // Behind attempts that keep failing, waiting for a worker is not the cause.
  if (!keeps_failing || lacks_worker || wait == Wait::kOther) view.stalled_task = task;
}

void QueueProgress::explain(QueueView& view, Millis later, const Ledger::Sees& sees) const {
  if (!view.stalled_task) return;
  const Result<Explanation> said = ledger_.explain(view.stalled_task, later, sees);
  if (!said.ok()) return;
  view.stalled_because = said.value().because;
  view.stalled_reason = utf8_cut(said.value().sentence, kStalledReasonBytes);
}

}  // namespace baton::center
