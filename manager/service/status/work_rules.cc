// Warnings about queues that stand still, functions that fail or that nobody knows, and tasks that wait for a person.

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/text/plain_text.h"
#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

// So many failures in a row are no accident.
constexpr std::uint64_t kStreakMin = 3;
// For how long the latest failure counts once no task waits for a retry. An attempt that timed out leaves none waiting.
constexpr Millis kStreakCounts = std::chrono::minutes(5);
constexpr Millis kFailureCounts = std::chrono::minutes(1);
constexpr std::uint64_t kRetryingMany = 10;
constexpr std::size_t kFunctionsNamed = 3;

constexpr std::string_view kPauseAdvice =
    "Pause the queue while you fix the cause, so that no task uses up its attempts.";

using Types = std::vector<const v1::TypeInfo*>;

bool has_failure(const v1::QueueInfo& queue) {
  return queue.failed_attempts() + queue.timed_out_attempts() > 0;
}

bool failed_within(const v1::QueueInfo& queue, Millis time) {
  return has_failure(queue) && Millis(queue.last_failure_ms()) < time;
}

bool do_all_fail(const v1::QueueInfo& queue) {
  return queue.failures_in_a_row() >= kStreakMin &&
         (queue.retrying() != 0 || failed_within(queue, kStreakCounts));
}

bool is_failing(const v1::QueueInfo& queue) {
  return queue.retrying() != 0 || failed_within(queue, kFailureCounts) || do_all_fail(queue);
}

bool is_stalled(const v1::QueueInfo& queue) {
  return queue.flow() == v1::FLOW_STOPPED || queue.flow() == v1::FLOW_SLOW;
}

bool is_stalled_by(const v1::QueueInfo& queue, v1::ExplainCode cause) {
  return is_stalled(queue) && queue.stalled_because() == cause;
}

// Returns the types that have failed lately, the latest first. Retries may wait for longer, so it has at least the
// type of the latest failure.
Types failing_among(const Types& types) {
  Types failing = types;
  std::erase_if(failing, [](const v1::TypeInfo* type) { return !type->has_last_failure_ms(); });
  std::ranges::stable_sort(failing, {}, &v1::TypeInfo::last_failure_ms);
  while (failing.size() > 1 && Millis(failing.back()->last_failure_ms()) >= kFailureCounts)
    failing.pop_back();
  return failing;
}

// "a, b, c, …". Tasks without a type name no function.
std::string names_of(const Types& types) {
  std::vector<std::string> names;
  for (const v1::TypeInfo* type : types) {
    if (!type->type().empty()) names.push_back(type->type());
  }
  if (names.size() > kFunctionsNamed) {
    names.resize(kFunctionsNamed);
    names.emplace_back("…");
  }
  return joined(names, ", ");
}

std::string in_brackets(const std::string& text) { return text.empty() ? "" : " (" + text + ')'; }

// Why the oldest task waits. Behind attempts that fail, waiting for a worker is not the cause.
std::string stall_cause(const v1::QueueInfo& queue) {
  const v1::ExplainCode because = queue.stalled_because();
  const std::string& reason = queue.stalled_reason();
  if (reason.empty() || queue.stalled_task() == 0) return {};
  const bool is_served = queue.claimed() + queue.waiting() > 0 || failed_within(queue, kPollPause);
  if (is_failing(queue) && is_served &&
      (because == v1::EXPLAIN_NO_CONSUMER || because == v1::EXPLAIN_TURN))
    return {};
  if (because == v1::EXPLAIN_RUNNING) return "A worker is working on it.";
  // The center names the agents that have no room, which says more.
  if (because == v1::EXPLAIN_NO_CONSUMER && !reason.starts_with("no agent"))
    return "No worker asks for tasks of its queue.";
  return as_sentence(reason);
}

void warn_of_stall(const v1::QueueInfo& queue, const Types& failing, Findings& found) {
  const bool is_slow = queue.flow() == v1::FLOW_SLOW;
  const bool fails = is_failing(queue) && has_failure(queue);
  const Millis stalled(queue.stalled_ms());
  const Millis failed(queue.last_failure_ms());
  const std::string cause = stall_cause(queue);
  std::string text = "Queue " + queue.name() + (is_slow ? " is slow" : " has stopped") +
                     ": it has finished no task for " + age_text(stalled) + '.';
  const std::string function = failing.empty() ? "" : failing.front()->type();
  if (fails) text += " Latest failure" + in_brackets(function) + ", " + age_text(failed) + " ago:";
  Finding& finding = found.add(is_slow ? Kind("queue_slow") : Kind("queue_stopped"), text)
                         .task(TaskId(queue.stalled_task()))
                         .fact("queue", queue.name())
                         .seconds("seconds", stalled)
                         .fact("cause", cause);
  if (queue.paused()) finding.severity(client::Severity::kWarning);
  if (fails) {
    finding.quote(queue.last_failure())
        .advice(kPauseAdvice)
        .runbook_of("queue_failing")
        .fact("type", function)
        .seconds("failure_seconds", failed);
  }
  if (!cause.empty()) finding.advice("Its oldest task: " + cause);
}

void warn_of_failures(const v1::QueueInfo& queue, const Types& failing, Findings& found) {
  const bool all = do_all_fail(queue);
  const std::string functions = names_of(failing);
  const std::string latest = failing.empty() ? "" : failing.front()->type();
  std::vector<std::string> parts;
  if (queue.retrying() != 0)
    parts.push_back(counted(queue.retrying(), "task is", "tasks are") + " retrying");
  if (has_failure(queue))
    parts.emplace_back(all ? "all recent attempts failed:" : "the latest failure:");
  Finding& finding =
      found
          .add("queue_failing", (functions.empty() ? "" : functions + " in ") + queue.name() +
                                    ": " + joined(parts, "; ") + (has_failure(queue) ? "" : "."))
          .advice(all ? kPauseAdvice
                      : "Each task is retried until it has no attempts left. If the error is "
                        "permanent, fix it before then.")
          .fact("queue", queue.name())
          .fact("type", latest)
          .fact("types", functions)
          .fact("count", queue.retrying())
          .flag("all", all);
  // In a busy application some attempt has always just failed, and its retry will succeed.
  const auto keeps_failing = [](const v1::TypeInfo* type) {
    return Millis(type->failing_for_ms()) >= kFailureCounts && type->total().failed() >= kStreakMin;
  };
  if (!all && queue.retrying() < kRetryingMany && std::ranges::none_of(failing, keeps_failing))
    finding.severity(client::Severity::kNote);
  if (has_failure(queue)) finding.quote(queue.last_failure());
  if (queue.retrying() != 0) finding.example(queue.name(), v1::DELAYED, latest, /*retrying=*/true);
}

// Returns true if these warnings say why the queue does not move, so that no other needs to.
bool warn_of_unknown(const Facts& facts, const v1::QueueInfo& queue, const Types& types,
                     Findings& found) {
  // The only worker of a queue is away for a moment whenever it restarts.
  const bool has_worker =
      std::ranges::any_of(types, [](const auto* type) { return type->workers() != 0; });
  if (!has_worker && !is_late(facts, queue) && !is_stalled(queue)) return false;
  Types unknown = types;
  std::erase_if(unknown,
                [](const auto* type) { return !type->unserved() || type->type().empty(); });
  std::uint64_t waiting = 0;
  for (const v1::TypeInfo* type : unknown) waiting += type->waiting();
  constexpr v1::ExplainCode kLackOfWorker[] = {v1::EXPLAIN_NO_CONSUMER, v1::EXPLAIN_NO_AGENT,
                                               v1::EXPLAIN_TURN,        v1::EXPLAIN_RUNNING,
                                               v1::EXPLAIN_BACKOFF,     v1::EXPLAIN_DELAYED};
  const bool is_cause =
      waiting != 0 && waiting >= queue.ready() + queue.retrying() &&
      (!is_stalled(queue) || std::ranges::contains(kLackOfWorker, queue.stalled_because())) &&
      (!is_failing(queue) || std::ranges::all_of(failing_among(types), &v1::TypeInfo::unserved));
  for (const v1::TypeInfo* type : unknown) {
    found
        .add("unknown_function", "No worker knows the function " + type->type() + ". " +
                                     counted(type->waiting(), "task waits", "tasks wait") +
                                     " for it in " + queue.name() + '.')
        .critical_if(is_cause && queue.flow() == v1::FLOW_STOPPED)
        .advice(
            "Start a worker that has this function and takes tasks from this queue. If the name is "
            "wrong, cancel the tasks.")
        .example(queue.name(), type->ready() != 0 ? v1::READY : v1::DELAYED, type->type())
        .fact("queue", queue.name())
        .fact("type", type->type())
        .fact("count", type->waiting());
  }
  return is_cause;
}

// Returns the queues that an idle agent waits on, unless tasks wait for a manager instead.
std::set<std::string> queues_of_idle_agents(const Facts& facts) {
  const auto is_awaited = [](const auto& manager) {
    return !manager.up() && manager.waiting() != 0;
  };
  std::set<std::string> queues;
  if (facts.has_copies() ? facts.center.shards_unavailable() != 0
                         : std::ranges::any_of(facts.managers, is_awaited))
    return queues;
  for (const v1::ConsumerInfo& worker : facts.workers) {
    if (worker.agent().state() == v1::AGENT_IDLE)
      queues.insert(worker.queue().begin(), worker.queue().end());
  }
  return queues;
}

// Running a task of a subscription again can do harm, so there is no advice unless the topics are known.
void advise_on_rerun(const Facts& facts, const std::string& queue, std::string_view usual,
                     Finding& finding) {
  const bool is_fed = std::ranges::any_of(facts.topics, [&](const WatchedTopic& topic) {
    return std::ranges::contains(topic.info.subscription(), queue, &v1::SubscriptionInfo::queue);
  });
  if (!is_fed && !facts.has_all_topics) return;
  finding.flag("subscribed", is_fed)
      .advice(is_fed ? "If the subscription has replayed their events, end these tasks: running "
                       "them would corrupt the replayed state. Otherwise, run them again once the "
                       "cause is fixed."
                     : usual);
}

void warn_of_parked(const Facts& facts, const v1::QueueInfo& queue, Findings& found) {
  const std::string& name = queue.name();
  if (queue.quarantined() != 0 && !is_stalled_by(queue, v1::EXPLAIN_QUARANTINED)) {
    found
        .add("tasks_quarantined", counted(queue.quarantined(), "task", "tasks") + " in " + name +
                                      " cannot run: the payload is missing or damaged.")
        .advice("Send these tasks again, then discard the quarantined tasks.")
        .example(name, v1::QUARANTINED)
        .fact("queue", name)
        .fact("count", queue.quarantined());
  }
  if (queue.held() != 0 && !is_stalled_by(queue, v1::EXPLAIN_DECISION)) {
    advise_on_rerun(
        facts, name,
        "Check whether their work was done. Then resume the tasks, or mark them as done or dead.",
        found
            .add("tasks_held", counted(queue.held(), "task is", "tasks are") + " held in " + name +
                                   " until you decide.")
            .example(name, v1::HELD)
            .fact("queue", name)
            .fact("count", queue.held()));
  }
  if (queue.paused() && !is_stalled_by(queue, v1::EXPLAIN_PAUSED)) {
    found
        .add("queue_paused", "Queue " + name + " is paused with " +
                                 counted(queue.ready(), "task", "tasks") + " ready.")
        .advice("It still accepts tasks. Resume it to let them run.")
        .fact("queue", name)
        .fact("count", queue.ready());
  }
}

void warn_of_dead(const Facts& facts, const client::ErrorGroup& group, Findings& found) {
  Finding& finding =
      found
          .add("tasks_dead", counted(group.id.count, "dead task", "dead tasks") + " in " +
                                 group.queue + in_brackets(group.type) + ':')
          .quote(group.fingerprint.empty() ? group.reason
                                           : group.fingerprint + " | " + group.reason)
          .task(group.example)
          .fact("queue", group.queue)
          .fact("type", group.type)
          .fact("count", group.id.count)
          .fact("group", to_string(group.id));
  advise_on_rerun(facts, group.queue,
                  "They are kept. Redrive them once the cause is fixed, or discard them.", finding);
}

}  // namespace

void warn_of_work(const Facts& facts, Findings& found) {
  std::map<std::string_view, Types> types;
  for (const v1::TypeInfo& type : facts.types) types[type.queue()].push_back(&type);
  const bool nobody = lacks_workers(facts);
  const std::set<std::string> idle = queues_of_idle_agents(facts);
  std::vector<const v1::QueueInfo*> stalled;
  std::vector<const v1::QueueInfo*> failing;
  for (const v1::QueueInfo& queue : facts.queues) {
    warn_of_parked(facts, queue, found);
    if (!nobody && warn_of_unknown(facts, queue, types[queue.name()], found)) continue;
    if (is_stalled(queue)) stalled.push_back(&queue);
    if (!is_stalled(queue) && is_failing(queue)) failing.push_back(&queue);
    // The center does not report a task that is left behind while its queue finishes others.
    if (queue.flow() != v1::FLOW_FLOWING || !is_late(facts, queue) || !idle.contains(queue.name()))
      continue;
    found
        .add("passed_over", counted(queue.ready(), "task waits", "tasks wait") + " in " +
                                queue.name() + " although an agent is idle.")
        .advice(
            "Check that an agent serves the tasks' types and labels, and check the queue's limits.")
        .example(queue.name(), v1::READY)
        .fact("queue", queue.name())
        .fact("count", queue.ready());
  }
  std::ranges::stable_sort(stalled, {}, &v1::QueueInfo::paused);
  for (const v1::QueueInfo* queue : stalled)
    warn_of_stall(*queue, failing_among(types[queue->name()]), found);
  std::ranges::stable_sort(failing, std::ranges::greater(), [](const v1::QueueInfo* queue) {
    return std::pair(do_all_fail(*queue), queue->retrying());
  });
  for (const v1::QueueInfo* queue : failing)
    warn_of_failures(*queue, failing_among(types[queue->name()]), found);
  for (const client::ErrorGroup& group : facts.dead) warn_of_dead(facts, group, found);
}

}  // namespace baton::manager::warnings
