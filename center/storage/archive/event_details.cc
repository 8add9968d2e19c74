#include "center/storage/archive/event_details.h"

#include <algorithm>
#include <variant>

#include "center/core/audit/transition_rules.h"
#include "center/core/decisions/task_moves.h"
#include "common/base/text/duration_text.h"

namespace baton::center {
namespace {

const CreatedRun* find_run(const Created& report, TaskId task) {
  if (report.shard != task.shard() || report.from > task.offset()) return nullptr;
  std::uint64_t before = task.offset().value() - report.from.value();
  for (const CreatedRun& run : report.runs) {
    if (before < run.count) return &run;
    before -= run.count;
  }
  return nullptr;
}

const CreatedRun* find_run(const Entry& entry, TaskId task) {
  for (const Batch& batch : entry.batches) {
    for (const Command& command : batch.commands) {
      const auto* report = std::get_if<Created>(&command);
      if (const CreatedRun* run = report != nullptr ? find_run(*report, task) : nullptr) return run;
    }
  }
  return nullptr;
}

std::string wait_reason(const Operation& suspend) {
  const std::string delay = baton::to_text(suspend.delay.value_or(Millis(0)));
  if (suspend.waits_for_news()) {
    return "the workflow waits" + (suspend.signal.empty() ? "" : " at '" + suspend.signal + "'") +
           (suspend.delay ? " for up to " + delay : "");
  }
  if (suspend.children) return "waits for its children";
  if (suspend.signal.empty()) return "sleeps for " + delay;
  return "waits for the signal '" + suspend.signal + "'" +
         (suspend.delay ? " for up to " + delay : "");
}

// Returns the name of the last signal that the task had received at this place of the entry.
std::string last_signal_name(const EventFacts& facts, TaskId task, std::size_t place) {
  const auto found = std::find_if(
      facts.signals.rbegin(), facts.signals.rend(),
      [&](const NewSignal& signal) { return signal.task == task && signal.transition <= place; });
  return found == facts.signals.rend() ? "" : found->name;
}

}  // namespace

EventDetails details_of(const Entry& entry, const Transition& transition, std::size_t place,
                        const EventFacts* facts) {
  EventDetails details;
  if (transition.cause == Cause::kGranted) return details;
  if (transition.cause == Cause::kSignal || transition.cause == Cause::kMessage ||
      transition.cause == Cause::kSignalled) {
    if (facts != nullptr) details.reason = last_signal_name(*facts, transition.first, place);
    return details;
  }
  if (transition.from == TaskState::kNone && !is_note(transition)) {
    if (const CreatedRun* run = find_run(entry, transition.first); run != nullptr) {
      details.name = run->options.name;
      details.priority = run->priority;
    }
    return details;
  }
  if (const Operation* said = find_operation(entry, transition); said != nullptr) {
    details.reason = said->reason;
    if (transition.cause == Cause::kSuspended && said->kind == OperationKind::kSuspend)
      details.reason = wait_reason(*said);
    if (transition.cause == Cause::kAck) {
      details.result_bytes = said->result.bytes;
      details.result_cut = said->result_cut;
      details.writer_killed = said->writer_killed;
    }
  }
  if (facts != nullptr && !facts->timeouts.empty() &&
      attempt_end(transition, entry) == AttemptEnd::kUncertain) {
    const auto timeout = std::ranges::find(facts->timeouts, transition.token, &TimedOut::token);
    if (timeout != facts->timeouts.end()) details.reason = timeout_reason(timeout->limit);
  }
  if (transition.cause == Cause::kTotalTimeout && details.reason.empty())
    details.reason = kTotalTimeoutReason;
  if (details.reason.empty()) details.reason = act_reason(entry, transition);
  return details;
}

}  // namespace baton::center
