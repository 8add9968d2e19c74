// The oracle's checkpoints in pieces, messages and requests to cancel.
#include <algorithm>
#include <utility>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

// ---- pieces ----

bool Oracle::save_fits(const OracleTask& task, const Operation& save) const {
  if (task.is_late(save)) return true;
  if (!save.workflow || !save.workflow->keep) return !save.checkpoint || task.pieces.empty();
  if (!save.checkpoint || !save.result || task.checkpoint) return false;
  return *save.workflow->keep <= task.pieces.size() || has(Mistake::kAnyKeep);
}

void Oracle::save_piece(TaskId id, const Operation& save) {
  OracleTask& task = tasks[id];
  const WorkflowOptions options = save.workflow.value_or(WorkflowOptions());
  workflows.insert(id);
  drop_pieces(task, options.keep.value_or(0));
  task.pieces.push_back({save.result, task.token});
  task.forced = false;
  task.ttl_at = task.wait_timeout = 0;  // The work has begun.
  std::erase_if(task.inbox, [&](const baton::Arrival& message) {
    return std::ranges::contains(options.received, message.number);
  });
  for (const std::string& name : options.forget_signals) {
    task.signals.erase(name);
    if (task.signal_arrivals.erase(name) > 0)
      task.forgotten_requests.insert(task.signal_requests.at(name));
  }
  if (options.children_read) let_children_go(id);
  if (!options.cancel_children || has(Mistake::kCancelSparesChildren)) return;
  for (const TaskId child : children_of(id)) {
    if (tasks[child].unfinished()) to_cancel_.insert(child);
  }
}

void Oracle::drop_pieces(OracleTask& task, std::size_t keep) {
  for (; task.pieces.size() > keep; task.pieces.pop_back()) {
    const ResultPlace& place = task.pieces.back().place;
    effects_.freed.push_back({place.shard, 0, place.lsn.value(), place.bytes});
    task.dropped_pieces.push_back(task.pieces.back());
  }
}

// The ids of its messages outlive the task.
void Oracle::forget_workflow(OracleTask& task) {
  drop_pieces(task, 0);
  task.inbox.clear();
  task.news = task.redrives = 0;
  task.ahead = 0;
  task.forced = false;
}

// ---- news ----

baton::Arrival Oracle::count_news(TaskId id, const std::string& name) {
  workflows.insert(id);
  return {.name = name, .number = ++tasks[id].news, .clock_ms = real + tasks[id].ahead};
}

void Oracle::wake_by_news(TaskId id, Cause cause) {
  effects_.transitions.push_back({id, 1, TaskState::kNone, TaskState::kNone, cause, {}, {}});
  const OracleTask& task = tasks[id];
  if (task.waits() && task.wait && task.wait->news && !has(Mistake::kNewsWakesNobody))
    unblock(id, Cause::kSignalled);
}

// The model never reaches the cluster's bounds, and repeats no id that is 15 minutes old.
Status Oracle::message(TaskId id, const TaskMessage& sent) {
  OracleTask& task = tasks[id];
  if (sent.value.size() > 4096) return {ErrorCode::kTooLarge, ""};
  if (sent.name.empty() || sent.value.empty()) return {ErrorCode::kInvalidArgument, ""};
  const bool forgets_id = has(Mistake::kIdEndsWithTask) && !task.may_run_again();
  if (task.message_ids.contains(sent.id) && !forgets_id) return {};
  if (!task.may_run_again() || task.acked || (sent.starts && task.cancel_requested)) {
    if (sent.starts && !has(Mistake::kEndedTaskKeepsKey)) free_key(id);
    return conflict();
  }
  const std::size_t most =
      std::ranges::contains(task.inbox, sent.name, &baton::Arrival::name) ? 256 : 512;
  const bool is_full = task.inbox.size() >= most ||
                       task.inbox_bytes() + sent.name.size() + sent.value.size() > most * 1024;
  if (is_full && !has(Mistake::kEndlessInbox)) return {ErrorCode::kRetryLater, ""};
  baton::Arrival& arrival = task.inbox.emplace_back(count_news(id, sent.name));
  arrival.value = sent.value;
  arrival.starts = sent.starts;
  if (sent.starts) task.last_start = arrival.number;
  task.message_ids.insert(sent.id);
  wake_by_news(id, Cause::kMessage);
  return {};
}

void Oracle::free_key(TaskId id) {
  for (auto& [name, queue] : of_queue) {
    for (OracleKey& key : queue.keys) key.given_up |= key.task == id;
  }
}

Status Oracle::request_cancel(TaskId id) {
  OracleTask& task = tasks[id];
  if (task.state == TaskState::kCancelled || task.cancel_requested) return {};
  if (!task.may_run_again() || task.acked) return conflict();
  count_news(id, "");
  task.cancel_requested = true;
  wake_by_news(id, Cause::kCancelRequested);
  return {};
}

// Carries out an ack or a nack that a workflow's options turn into something else, or returns false.
bool Oracle::end_as_workflow(TaskId id, const Operation& op) {
  OracleTask& task = tasks[id];
  const WorkflowOptions options = op.workflow.value_or(WorkflowOptions());
  if (op.kind == OperationKind::kNack && options.cancelled && task.cancel_requested) {
    task.reason = op.reason;
    task.result = {};
    end(id, TaskState::kCancelled, Cause::kCleanedUp, task.token, task.session);
    return true;
  }
  if (op.kind != OperationKind::kAck || !options.news || task.last_start <= *options.news ||
      has(Mistake::kAckIgnoresStart))
    return false;
  suspend(id, {.kind = OperationKind::kSuspend, .workflow = WorkflowOptions{.news = options.news}});
  return true;
}

}  // namespace baton::center::model
