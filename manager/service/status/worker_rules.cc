// Warnings about workers that are missing or overloaded, and that all work has stopped.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <set>
#include <string>

#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

constexpr Millis kUnclaimedFor = std::chrono::seconds(5);
constexpr Millis kQuietFor = std::chrono::minutes(1);

// Returns for how long no task was completed, at least.
Millis quiet_for(const v1::Past& past) {
  Millis quiet{0};
  for (int step = past.done_size() - 1; step >= 0; --step) {
    if (past.done(step) != 0) return quiet;
    quiet += Millis(step == past.done_size() - 1 ? past.last_step_ms() : past.step_ms());
  }
  return Millis::max();
}

// With three copies, one manager alone takes no task and no result. It can still hand out the tasks that it has.
bool lacks_managers(const Facts& facts, const v1::Past& past) {
  return facts.has_copies() && facts.center.shards_unavailable() != 0 &&
         std::ranges::count(facts.managers, true, &v1::ManagerInfo::up) <= 1 &&
         quiet_for(past) >=
             (facts.center.tasks_claimed() != 0 ? kQuietFor : Millis(past.step_ms()));
}

// Some work has stopped, and no other runs. A quick queue is empty at most moments, so only the past tells of its work.
bool nothing_moves(const Facts& facts, const v1::Past& past) {
  const auto has_stopped = [](const v1::QueueInfo& queue) {
    return queue.flow() == v1::FLOW_STOPPED && !queue.paused();
  };
  const auto works = [](const v1::QueueInfo& queue) {
    return queue.flow() != v1::FLOW_STOPPED && queue.claimed() != 0;
  };
  const auto stands_still = [](const WatchedTopic& topic) { return !topic.stalled.empty(); };
  return (std::ranges::any_of(facts.queues, has_stopped) ||
          std::ranges::any_of(facts.topics, stands_still)) &&
         std::ranges::none_of(facts.queues, works) &&
         (facts.has_all_queues || facts.center.tasks_claimed() == 0) &&
         quiet_for(past) >= kQuietFor - Millis(past.step_ms());
}

void warn_of_agents(const Facts& facts, Findings& found) {
  const std::set<std::string> told = lost_with_hosts(facts);
  for (const v1::ConsumerInfo& worker : facts.workers) {
    const v1::AgentState state = worker.agent().state();
    if (worker.has_left() || told.contains(worker.name())) continue;
    if (state != v1::AGENT_OFFLINE && state != v1::AGENT_OVERLOADED) continue;
    const std::string subject = "Agent " + worker.name();
    Finding& finding =
        state == v1::AGENT_OFFLINE
            ? found.add("agent_offline", subject + " is offline.")
                  .advice("Its tasks are offered to other workers. Start it again on its machine.")
            : found.add("agent_overloaded", subject + " is overloaded and gets no new tasks.")
                  .advice(
                      "Reduce the load on its machine. If it was marked as overloaded by hand, "
                      "press Recover.");
    finding.fact("agent", worker.name());
    if (const std::uint64_t stuck = worker.agent().without_room(); stuck != 0) {
      finding
          .advice(counted(stuck, "task", "tasks") +
                  " would move, but no agent has a free slot for " + (stuck == 1 ? "it." : "them."))
          .fact("without_room", stuck);
    }
  }
}

}  // namespace

// The time that a task has waited through an outage says nothing about the workers.
bool is_late(const Facts& facts, const v1::QueueInfo& queue) {
  return !queue.paused() && Millis(queue.oldest_ready_ms()) > kUnclaimedFor &&
         facts.back_for > kUnclaimedFor;
}

bool is_gone(const v1::ConsumerInfo& worker) {
  if (worker.has_agent()) return worker.agent().state() == v1::AGENT_OFFLINE;
  // A worker that uses HTTP can be busy without a connection.
  if (worker.claims() != 0) return !worker.connected() && !worker.bearer();
  return !worker.connected() || (worker.queue().empty() && Millis(worker.silent_ms()) > kPollPause);
}

// A cluster that has no work and has lost no worker does not miss one.
bool lacks_workers(const Facts& facts) {
  const auto was_lost = [](const v1::ConsumerInfo& worker) {
    return !worker.has_left() && (worker.has_agent() || worker.claims() != 0);
  };
  return facts.has_all_workers && std::ranges::all_of(facts.workers, is_gone) &&
         (std::ranges::any_of(facts.queues, [&](const auto& one) { return is_late(facts, one); }) ||
          std::ranges::any_of(facts.workers, was_lost));
}

void warn_of_workers(const Facts& facts, Findings& found) {
  const bool nobody = lacks_workers(facts);
  if ((nobody && facts.sees_all) ||
      (facts.past && (lacks_managers(facts, *facts.past) || nothing_moves(facts, *facts.past))))
    found.add("all_stopped", "All work has stopped.");
  if (!nobody) return warn_of_agents(facts, found);
  std::uint64_t ready = 0;
  for (const v1::QueueInfo& queue : facts.queues) ready += queue.ready();
  found
      .add("no_workers",
           "No worker is connected, so nothing runs." +
               (ready == 0 ? "" : ' ' + counted(ready, "task is", "tasks are") + " ready."))
      .advice(refuses_tasks(facts)
                  ? ""
                  : "New tasks are still accepted and stored. Start a worker to run them.")
      .fact("count", ready);
}

}  // namespace baton::manager::warnings
