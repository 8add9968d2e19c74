#include "programs/node/ledger_metrics.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "center/service/figures/ledger_figures.h"
#include "center/service/ready_times.h"
#include "common/base/agent_rules.h"

namespace baton::node {
namespace {

using ByWord = std::initializer_list<std::pair<const char*, std::uint64_t>>;

void add_totals(MetricList& list, const center::Ledger& ledger) {
  const center::OutcomeTotals outcomes = ledger.outcome_totals();
  const center::LedgerTotals totals = ledger.totals();
  list.counter("baton_tasks_created_total", "Tasks recorded in the ledger.", outcomes.created);
  for (const auto& [outcome, tasks] : ByWord{{"done", outcomes.done},
                                             {"dead", outcomes.dead},
                                             {"cancelled", outcomes.cancelled},
                                             {"quarantined", outcomes.quarantined}}) {
    list.counter("baton_tasks_finished_total",
                 "Tasks that ended, by outcome. A redriven task is counted each time.", tasks,
                 {{"outcome", outcome}});
  }
  list.counter("baton_claims_granted_total", "Claims given to workers.", totals.grants);
  list.counter("baton_claims_superseded_total", "Operations refused because their claim had ended.",
               totals.superseded);
  list.counter("baton_claims_uncertain_total",
               "Attempts that were interrupted, so that their effects are unknown.",
               outcomes.uncertain);
  list.gauge("baton_ledger_memory_bytes", "Memory used by the ledger's tables.",
             totals.memory_bytes);
  const center::SharedUse shared = ledger.shared_use();
  list.gauge("baton_catalog_bytes",
             "Size of the users, topics and AMQP declarations. The limit is 64 MiB.",
             shared.catalog_bytes);
  list.gauge("baton_signal_bytes", "Size of the signals that tasks keep. The limit is 256 MiB.",
             shared.signal_bytes);
  list.gauge("baton_message_bytes",
             "Size of the unread messages of workflows. The limit is 256 MiB.",
             shared.message_bytes);
  list.gauge("baton_idempotency_keys", "Idempotency keys in memory, expired ones too.",
             shared.keys);
  list.gauge("baton_idempotency_keys_used_up",
             "1 while tasks with a key are refused for lack of room.", ledger.are_keys_used_up());
  list.gauge("baton_feature_level", "The cluster's feature level.", level_number(ledger.rules()));
  list.gauge("baton_upgrade_final", "0 after an upgrade, until it is finalized.",
             ledger.rules() == kFeatureLevelNewest);
}

void add_members(MetricList& list, const center::Ledger& ledger) {
  const center::ConsumerTotals workers = ledger.consumer_totals();
  for (const auto& [state, count] :
       ByWord{{"busy", workers.busy}, {"idle", workers.idle}, {"away", workers.away}}) {
    list.gauge("baton_workers", "Workers, by state.", count, {{"state", state}});
  }
  for (const AgentState state : {AgentState::kIdle, AgentState::kBusy, AgentState::kOverloaded,
                                 AgentState::kDraining, AgentState::kOffline}) {
    list.gauge("baton_agents", "Agents, by state.", ledger.count_agents(state),
               {{"state", std::string(to_string(state))}});
  }
  for (const center::ManagerView& manager : ledger.managers()) {
    list.gauge("baton_manager_up", "1 while the center hears from the manager.", manager.online,
               {{"manager", manager.name}});
    list.gauge("baton_manager_draining", "1 while the manager's data is being moved off it.",
               manager.draining && !manager.drained, {{"manager", manager.name}});
    list.gauge("baton_manager_drained", "1 if the manager is drained, and can be removed.",
               manager.drained, {{"manager", manager.name}});
  }
}

void add_queue(MetricList& list, const center::QueueView& queue, Millis since_entry) {
  const MetricList::Labels::value_type name{"queue", queue.name};
  for (const auto& [state, tasks] : ByWord{{"ready", queue.ready},
                                           {"claimed", queue.claimed},
                                           {"delayed", queue.delayed},
                                           {"blocked", queue.blocked},
                                           {"held", queue.held},
                                           {"dead", queue.dead},
                                           {"quarantined", queue.quarantined}}) {
    list.gauge("baton_tasks", "Current number of tasks, by queue and state.", tasks,
               {name, {"state", state}});
  }
  list.counter("baton_queue_created_total", "Tasks created in the queue.", queue.created, {name});
  for (const auto& [outcome, tasks] :
       ByWord{{"done", queue.done}, {"dead", queue.died}, {"cancelled", queue.cancelled}}) {
    list.counter("baton_queue_finished_total", "Tasks of the queue that ended.", tasks,
                 {name, {"outcome", outcome}});
  }
  list.counter("baton_queue_steps_total", "Steps that the queue's tasks have saved.", queue.steps,
               {name});
  list.gauge("baton_queue_retrying_tasks", "The queue's delayed tasks that wait for a retry.",
             queue.retrying, {name});
  list.gauge(
      "baton_queue_suspended_tasks",
      "The queue's blocked tasks that are suspended until a signal or the end of their children.",
      queue.suspended, {name});
  for (const auto& [kind, attempts] :
       ByWord{{"failed", queue.failed_attempts}, {"timed_out", queue.timed_out_attempts}}) {
    list.counter("baton_queue_failures_total", "Attempts of the queue that failed or timed out.",
                 attempts, {name, {"kind", kind}});
  }
  list.gauge("baton_queue_failures_in_a_row",
             "Attempts that failed or timed out since the queue's last success.",
             queue.failures_in_a_row, {name});
  list.gauge("baton_queue_oldest_ready_age_seconds", "Age of the queue's oldest ready task.",
             std::chrono::duration<double>(queue.oldest_ready_after(since_entry)).count(), {name});
  list.gauge("baton_queue_ready_wait_seconds",
             "Time for which the queue's oldest ready task has been ready.",
             std::chrono::duration<double>(queue.longest_wait).count(), {name});
  list.gauge("baton_queue_payload_bytes", "Total payload size of the queue's unfinished tasks.",
             queue.bytes, {name});
  list.gauge("baton_queue_paused", "1 while the queue is paused.", queue.paused, {name});
  list.gauge("baton_queue_stalled_seconds",
             "While the queue is stopped or slow, the time for which it has finished no task.",
             std::chrono::duration<double>(queue.stalled_for).count(), {name});
  list.gauge("baton_queue_key_window_ratio",
             "How far back the queue's idempotency keys reach, as a share of its key_window.",
             queue.key_window_ratio, {name});
}

// Percentiles are gauges, because histograms of their precision would need 200 series for each type.
void add_type(MetricList& list, const center::TypeMetrics& figures) {
  const auto& [info, totals] = figures;
  const MetricList::Labels::value_type queue{"queue", info.queue};
  const MetricList::Labels::value_type type{"type", info.type};
  list.counter("baton_type_created_total", "Tasks of the type that were created.", totals.created,
               {queue, type});
  for (const auto& [outcome, tasks] : ByWord{{"done", totals.done}, {"dead", totals.dead}}) {
    list.counter("baton_type_finished_total", "Tasks of the type that ended.", tasks,
                 {queue, type, {"outcome", outcome}});
  }
  list.counter("baton_type_failures_total",
               "Attempts of the type, or of its steps, that failed or timed out.", totals.failed,
               {queue, type});
  for (const auto& [state, tasks] : ByWord{{"ready", info.ready},
                                           {"delayed", info.waiting - info.ready},
                                           {"claimed", info.running}}) {
    list.gauge("baton_type_tasks", "Current number of tasks, by type and state.", tasks,
               {queue, type, {"state", state}});
  }
  list.gauge("baton_type_workers", "Workers and agents that are known to run the type.",
             info.workers, {queue, type});
  list.gauge("baton_type_unserved", "1 while the type has waiting tasks, and no worker knows it.",
             info.unserved, {queue, type});
  const client::TypeFigures& lately = info.total;
  for (const auto& [percentile, waited, ran] :
       {std::tuple("50", lately.wait_p50, lately.run_p50),
        std::tuple("95", lately.wait_p95, lately.run_p95)}) {
    if (waited) {
      list.gauge(
          "baton_type_wait_seconds",
          "Time from becoming ready to the claim, in the last 5 minutes. Absent without claims.",
          std::chrono::duration<double>(*waited).count(),
          {queue, type, {"percentile", percentile}});
    }
    if (ran) {
      list.gauge("baton_type_run_seconds",
                 "Time from a claim to its end, in the last 5 minutes. Absent if none has ended.",
                 std::chrono::duration<double>(*ran).count(),
                 {queue, type, {"percentile", percentile}});
    }
  }
}

}  // namespace

void LedgerMetrics::add(MetricList& list, const center::CenterState& state, MonoTime now) {
  const center::Ledger& ledger = state.ledger;
  add_totals(list, ledger);
  add_members(list, ledger);
  center::QueuePage all = ledger.list_queues("", "", std::numeric_limits<std::size_t>::max());
  list.gauge("baton_queues", "Number of queues, including those without metrics of their own.",
             all.queues.size());
  for (center::QueueView& queue : all.queues) {
    queue.longest_wait = state.ready.longest_wait(ledger, queue.id, state.since_entry, now);
    state.figures->fill(queue, now);
    if (queue.flow == client::QueueFlow::kBusy) queue.stalled_for = {};
  }
  const std::vector<center::QueueView> named = top_.choose(std::move(all.queues), now);
  for (const center::QueueView& queue : named) add_queue(list, queue, state.since_entry);
  for (const center::TypeMetrics& type : state.types()) {
    if (std::ranges::contains(named, type.info.queue, &center::QueueView::name))
      add_type(list, type);
  }
}

}  // namespace baton::node
