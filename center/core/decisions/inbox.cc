#include "center/core/decisions/inbox.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "center/core/tasks/history.h"
#include "center/core/tasks/transition.h"
#include "common/base/hashes/hash64.h"

namespace baton::center {
namespace {

Status check_may_run(const Tables& tables, const TaskFacts& facts, const char* what) {
  if (!facts.has_ended_for_good() && !is_acked(tables, facts)) return {};
  if (!facts.queue) return {ErrorCode::kConflict, "the task has ended, and nothing of it is kept"};
  const std::string state(facts.has_ended_for_good() ? to_string(facts.state) : "acked");
  return {ErrorCode::kConflict, "the task is " + state + ", so it takes no " + what};
}

// Counts the news, and returns its number and time.
Arrival arrive(Work& work, TaskId task, const std::string& name) {
  WorkflowRow& workflow = work.tables.workflows.rows[task];
  return {.name = name, .number = ++workflow.news, .clock_ms = work.real_ms() + workflow.ahead_ms};
}

// Records the news in the task's history, and ends a wait for it.
void announce_news(Work& work, TaskId task, const TaskFacts& facts, Cause cause,
                   const std::string& name) {
  record_transition(work,
                    {task, 1, TaskState::kNone, TaskState::kNone, cause, {}, {}, facts.queue});
  if (!name.empty())
    work.effects.signals.push_back({work.effects.transitions.size() - 1, task, name});
  const Suspension* wait = work.tables.suspensions.find(task);
  if (wait == nullptr || !facts.waits()) return;
  if (wait->for_news || (cause == Cause::kSignal && wait->signal == name))
    unblock(work, task, Cause::kSignalled);
}

Status check_room(const WorkflowTable& workflows, TaskId task, const Arrival& message) {
  const WorkflowTable::Inbox inbox = workflows.inbox(task, message.name);
  // Otherwise, messages of other names could keep out the one that the workflow waits for.
  const std::size_t factor = inbox.has_name ? 1 : 2;
  if (inbox.messages >= factor * kInboxMessagesMax ||
      inbox.bytes + message.name.size() + message.value.size() > factor * kInboxBytesMax) {
    return {ErrorCode::kRetryLater,
            "the task's inbox is full: it holds 256 unread messages or 256 KiB"};
  }
  if (workflows.has_room_for(message)) return {};
  return {
      ErrorCode::kRetryLater,
      "the cluster is at its limit of 2,000,000 messages in 15 minutes, or of 256 MiB of unread "
      "messages: redrive or discard dead tasks that have some"};
}

}  // namespace

bool ignores_signal(const Tables& tables, TaskId task, const Signal& signal) {
  const std::string* value = tables.signals.all().find({task, signal.name});
  return value != nullptr && *value != signal.value;
}

Status send_signal(Work& work, TaskId task, const TaskFacts& facts, const Signal& signal,
                   std::uint64_t id) {
  Tables& tables = work.tables;
  BATON_RETURN_IF_ERROR(validate_signal(signal));
  if (id != 0 && tables.workflows.knows({task, id})) return {};
  BATON_RETURN_IF_ERROR(check_may_run(tables, facts, "signal"));
  if (tables.signals.has(task, signal.name)) return {};
  if (tables.signals.of(task).size() >= kSignalsPerTaskMax)
    return {ErrorCode::kTooLarge, "the task already has 32 signals, which is the limit"};
  if (!tables.signals.has_room_for(signal)) {
    return {ErrorCode::kRetryLater,
            "the cluster keeps 256 MiB of signals, which is the limit: finish, cancel or discard "
            "tasks that have some"};
  }
  tables.signals.add(task, signal);
  if (work.since(Rules::k8)) {
    const Arrival arrival = arrive(work, task, signal.name);
    tables.workflows.rows[task].signals.emplace_back(signal.name, arrival.number, arrival.clock_ms,
                                                     id);
  }
  announce_news(work, task, facts, Cause::kSignal, signal.name);
  return {};
}

Status send_message(Work& work, TaskId task, const TaskFacts& facts, const TaskMessage& message) {
  Tables& tables = work.tables;
  BATON_RETURN_IF_ERROR(validate_message(message));
  Hash64 hash;
  hash.add(message.id);
  const WorkflowTable::MessageId id{task, hash.value()};
  tables.workflows.forget_ids(tables.counters.led_ms());
  if (tables.workflows.knows(id)) return {};
  Status open = check_may_run(tables, facts, "message");
  if (open.ok() && message.starts && tables.workflows[task].cancel_requested)
    open = {ErrorCode::kConflict, "the task is being cancelled, so it would not read the message"};
  if (!open.ok()) {
    if (message.starts) tables.keys.give_up(task);
    return open;
  }
  BATON_RETURN_IF_ERROR(check_room(tables.workflows, task, {message.name, message.value}));
  Arrival arrival = arrive(work, task, message.name);
  arrival.value = message.value;
  arrival.starts = message.starts;
  if (message.starts) tables.workflows.rows[task].last_start = arrival.number;
  tables.workflows.add_message(task, std::move(arrival));
  tables.workflows.remember(id, tables.counters.led_ms() + kMessageIdsKept.count());
  announce_news(work, task, facts, Cause::kMessage, message.name);
  return {};
}

Status request_cancel(Work& work, TaskId task, const TaskFacts& facts) {
  if (facts.state == TaskState::kCancelled || work.tables.workflows[task].cancel_requested)
    return {};
  BATON_RETURN_IF_ERROR(check_may_run(work.tables, facts, "request to cancel"));
  arrive(work, task, "");
  work.tables.workflows.rows[task].cancel_requested = true;
  announce_news(work, task, facts, Cause::kCancelRequested, "");
  return {};
}

void take_from_inbox(Tables& tables, TaskId task, const WorkflowOptions& save) {
  for (const std::uint64_t number : save.received) tables.workflows.remove_message(task, number);
  std::vector<SignalArrival>& arrivals = tables.workflows.rows[task].signals;
  for (const std::string& name : save.forget_signals) {
    tables.signals.remove(task, name);
    const auto arrival = std::ranges::find(arrivals, name, &SignalArrival::name);
    if (arrival == arrivals.end()) continue;
    // Its sender may still repeat the request, which must not give the next run the signal again.
    tables.workflows.forget_ids(tables.counters.led_ms());
    if (arrival->id != 0)
      tables.workflows.remember({task, arrival->id},
                                tables.counters.led_ms() + kMessageIdsKept.count());
    arrivals.erase(arrival);
  }
}

bool must_run_again(const Tables& tables, const Operation& ack) {
  return ack.workflow && ack.workflow->news &&
         tables.workflows[ack.task].last_start > *ack.workflow->news;
}

void pass_cancel_on(Tables& tables, TaskId parent) {
  const Family* family = tables.families.families.find(parent);
  std::uint32_t left = family == nullptr ? 0 : family->open + family->pending;
  auto at = tables.families.children.lower_bound({parent, TaskId()});
  for (; left > 0 && !at.done() && at->first.first == parent; ++at) {
    const TaskFacts child = facts_of(tables, at->first.second);
    if (child.has_ended_for_good() || child.state == TaskState::kDead) continue;
    tables.workflows.to_cancel[at->first.second] = {};
    --left;
  }
}

void continue_cancels(Work& work) {
  PagedSet<TaskId>& children = work.tables.workflows.to_cancel;
  while (!children.empty() && work.spend()) {
    const TaskId child = children.begin()->first;
    children.erase(child);
    // A child that has ended meanwhile refuses, which does no harm.
    static_cast<void>(request_cancel(work, child, facts_of(work.tables, child)));
  }
}

}  // namespace baton::center
