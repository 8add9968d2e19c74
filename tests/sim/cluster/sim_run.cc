#include "tests/sim/cluster/sim_run.h"

#include <map>
#include <span>
#include <string_view>
#include <utility>

#include "common/history/judge.h"
#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/cluster/sim_world.h"
#include "tests/sim/life/agent_checkers.h"
#include "tests/sim/life/life_checkers.h"

namespace baton::sim {
namespace {

// Event names as passed to Sometimes.
constexpr std::string_view kOften[] = {
    "center grants_unrouted",
    "center shards_declared_offline",
    "center snapshots",
    "checkpoint saved",
    "child spawned",
    "claim refused as superseded",
    "client reconnected",
    "connection cut in a frame",
    "connection half open",
    "connection refused",
    "connection reset",
    "consumer ended by itself",
    "consumer stopped",
    "daemon drained",
    "daemon killed",
    "daemon lost power",
    "daemon paused",
    "daemon recovered",
    "daemon stopped by a disk error",
    "disk full",
    "disk slow",
    "grant died on its way",
    "handler told that its claim is lost",
    "key answered with its task",
    "key in conflict",
    "lease expired",
    "manager claims_delivered_from_peers",
    "manager given_back_unreachable",
    "manager stretches_collected",
    "manager tasks_refused",
    "one-way partition",
    "operation sent again",
    "partition",
    "power cut in a file operation",
    "power cut while starting",
    "produce moved to another shard",
    "produce sent again",
    "queue paused",
    "rogue operation accepted",
    "rogue operation refused",
    "run in CHANNEL_GRANTS",
    "run in CHANNEL_OUTCOMES",
    "run in OPERATIONS_DONE",
    "run in PEER_FETCHED",
    "setting changed",
    "task cancelled",
    "task delivered again",
    "task killed",
    "task redriven",
    "unknown produce turned out to exist",
};
constexpr std::string_view kSeldom[] = {
    "center created_postponed",
    "checkpoint handed over",
    "copy of a directory started",
    "daemon stopped by a full disk",
    "damage",
    "damaged batch kept",
    "damaged commit dropped and kept",
    "manager given_back_undelivered",
    "manager results_settled",
    "manager tasks_repeated",
    "older disk put back",
    "queue paused for so long",
    "queue paused until a time",
    "queue purged",
    "rogue operation repeated",
    "run in CHANNEL_COMMANDS",
    "run in OPERATIONS",
    "run in TASKS",
    "run in which no shard was away",
    "task completed by the operator",
    "task copied",
    "task discarded",
    "task picked by its name",
    "task resumed",
    "waiter told of an end",
    "work after a long silence",
};
constexpr std::string_view kOftenWithAgents[] = {
    "agent died with running tasks",
    "hand-over for an operator",
    "log read while its task ran",
    "migration forced",
    "migration refused",
    "migration to a named agent",
    "program continued from a checkpoint",
    "program stopped for a lost claim",
    "strategy least-load",
    "strategy random",
    "strategy round-robin",
};
constexpr std::string_view kSeldomWithAgents[] = {
    "agent drained by a signal",
    "agent drained by hand",
    "agent ended by a second signal",
    "agent overloaded by hand",
    "agent overloaded by its load",
    "hand-over refused as superseded",
    "hand-over to relieve an agent",
    "hand-over with nobody to continue",
    "log kept whole",
    "log kept without its middle",
    "migration forced and held",
    "migration lost its holder",
    "migration lost its target",
    "program finished while being stopped",
    "request for a checkpoint ignored",
    "request for a checkpoint withdrawn",
};
constexpr std::string_view kOftenWithCenters[] = {
    "caught up by transfer", "center added", "center replaced",   "lead moved",
    "lead transferred",      "leader lost",  "replicas compared", "tail in doubt",
};
constexpr std::string_view kSeldomWithCenters[] = {
    "all centers lost",
    "archive segments compared",
    "center exited as removed",
    "center lost its disk",
    "centers bridged",
    "centers cut at random",
    "damaged tail dropped",
    "leader removed",
    "leader with a minority",
    "manager cut from some centers",
    "older disk of a center put back",
    "one center lost while all was well",
    "power cut at a step of a center",
    "read answered by a new leader",
    "split one way",
    "witness damaged",
};
constexpr std::string_view kOftenWithCopies[] = {
    "collected stretch transferred",
    "copies compared",
    "copies grown under load",
    "deposed owner returned",
    "keeper led",
    "live task compared",
    "manager replaced",
};
constexpr std::string_view kSeldomWithCopies[] = {
    "all managers lost",
    "batches transferred",
    "collection during a transfer",
    "copy deleted",
    "live result compared",
    "managers bridged",
    "managers cut at random",
    "managers split one way",
    "older disk of a manager put back",
    "one manager lost while all was well",
    "owner with a minority",
    "payload of a copy damaged",
    "power cut at a step of a copy",
    "record repaired",
    "shard retired",
    "tail of a copy damaged",
    "witness of a shard damaged",
};
constexpr std::string_view kOftenWithTopics[] = {
    "condition failed",         "condition held",
    "event became a task",      "event confirmed",
    "events dropped by age",    "reader told of gone events",
    "subscription lost events", "subscription moved by a seek",
    "task purged by a seek",
};
constexpr std::string_view kSeldomWithTopics[] = {
    "event confirmed long after it was read",
    "events dropped by bytes",
    "mark did not hold",
    "reader told to start again",
    "topic removed",
    "unanswered event turned out to exist",
};
constexpr std::string_view kWithCopiesOfTopics[] = {
    "lead of a topic moved",
    "two managers believed to lead a topic",
};
constexpr std::string_view kOftenWithWorkflows[] = {
    "key freed for a new workflow",
    "latest came after one that had begun",
    "message repeated",
    "news came before their wait",
    "news ended a wait",
    "older piece came late",
    "older save came late",
    "pieces merged",
    "rate of a key reached",
    "rate of a queue reached",
    "result of a child read",
    "second signal ignored",
    "signal came before its wait",
    "sleep ended",
    "task replaced",
    "unread message listed",
    "wait ended by its signal",
    "wait timed out",
    "workflow cleaned up",
};
constexpr std::string_view kSeldomWithWorkflows[] = {
    "ack turned down for a message",
    "awaited child failed",
    "child of a failed gather dropped",
    "claim expired between steps",
    "pieces read after an unconfirmed save",
    "signal to a claimed task",
    "signal to a dead task",
    "sleeper redriven",
    "workflow went on after an unconfirmed save",
};
constexpr std::string_view kOftenWithSchedules[] = {
    "run of a schedule died", "run waited for an earlier one",      "schedule resumed",
    "schedule set again",     "time skipped for an unfinished run",
};
constexpr std::string_view kSeldomWithSchedules[] = {
    "mark did not hold",        "schedule went back",           "time skipped as missed",
    "time skipped by a change", "time skipped for a newer one",
};
constexpr std::string_view kOftenWithMoves[] = {
    "cluster came to rest",      "cluster grown",       "copy moved for a drain",
    "drain cancelled midway",    "drain refused",       "manager drained",
    "manager exited as removed", "waiting tasks moved",
};
constexpr std::string_view kWithMovesOfCopies[] = {
    "copy moved for a repair",
    "copy moved for balance",
    "shard sealed for its size",
    "zones compared",
};
constexpr std::string_view kOftenWithBackups[] = {
    "backup failed",
    "backup finished under faults",
    "backup restored",
    "backup since an older one",
    "restored result compared",
    "restored task delivered",
    "unfinished backup refused",
};
constexpr std::string_view kOftenWithMachines[] = {
    "busy topic behind a narrow link", "work went on with broken-link",
    "work went on with full-disk",     "work went on with narrow-link",
    "work went on with slow-disk",     "work went on with wrong-clock",
};

void add_missing(const Sometimes& sometimes, std::span<const std::string_view> names,
                 std::vector<std::string>& missing) {
  for (const std::string_view what : names) {
    if (sometimes.count(what) == 0) missing.emplace_back(what);
  }
}

void count_what_happened(SimWorld& world, const check::Totals& totals) {
  const SimNetwork::Counters& network = world.network.counters();
  Sometimes& sometimes = world.sometimes;
  sometimes.happened("connection refused", network.refused);
  sometimes.happened("connect timed out", network.connect_timeouts);
  sometimes.happened("connection reset", network.resets);
  sometimes.happened("connection cut in a frame", network.cuts);
  sometimes.happened("connection half open", network.half_opens);
  sometimes.happened("task delivered again", totals.redeliveries);
  sometimes.happened("unknown produce turned out to exist", totals.recovered);
  sometimes.happened("claim refused as superseded", totals.superseded);
  for (const auto& [phrase, times] : world.phrases) sometimes.happened("log: " + phrase, times);
  if (world.plan.centers.several()) {
    sometimes.happened(kRunWithCenters);
  }
  if (world.plan.copies.on) sometimes.happened(kRunWithCopies);
  if (world.plan.topics.on) sometimes.happened(kRunWithTopics);
  if (world.plan.workflows.on) sometimes.happened(kRunWithWorkflows);
  if (world.plan.schedules.on) sometimes.happened(kRunWithSchedules);
  if (world.plan.moves.on) sometimes.happened(kRunWithMoves);
  if (world.plan.backups) sometimes.happened(kRunWithBackups);
  if (world.plan.machines.narrow_bytes_per_second > 0) sometimes.happened(kRunWithMachines);
  if (!world.plan.agents.on()) return;
  sometimes.happened(kRunWithAgents);
  sometimes.happened("agent overloaded by its load", sometimes.count("log: overloaded"));
}

void check_unnoticed(const SimWorld& world, SimVerdict& verdict) {
  const std::pair<const char*, std::uint64_t> harms[] = {
      {"a lease expires", world.sometimes.count("lease expired")},
      {"a claim is lost", verdict.totals.superseded},
      {"a produce has no outcome", verdict.totals.produce_unknown}};
  for (const auto& [harm, times] : harms) {
    if (times > 0) verdict.violations.push_back(std::string("only one center fails, but ") + harm);
  }
}

// Collects the world's failures, then the checkers' violations.
void judge_run(const SimWorld& world, const check::History& history, SimVerdict& verdict) {
  const check::LifeTasks life(world.tasks.book);
  check::JudgeOptions options{.quarantine_allowed = world.plan.weights.damage > 0,
                              .twice_allowed = world.copy_took_over,
                              .dead_allowed = true,
                              .healed = true};
  options.revived = [&world](const check::Event& delivery) {
    return world.revived.contains({delivery.task, delivery.content});
  };
  if (world.plan.life.on) {
    options.explained = [&life](TaskId task, check::FinalState state) {
      return life.explains(task, state);
    };
    options.redriven = [&life](TaskId task) {
      const check::LifeTask* known = life.find(task);
      return known != nullptr && known->was_acted(TaskAction::kRedrive);
    };
    options.order.outside = true;
    options.order.max_attempts = 0;
  }
  if (world.plan.agents.forced_migrations > 0) options.order.outside = true;
  check::Judgement judgement = check::judge(history, options);
  if (world.plan.life.on) {
    for (check::Violation& found : check::check_life(life))
      judgement.violations.push_back(std::move(found));
  }
  for (check::Violation& found : check::check_agents(world.agents, life))
    judgement.violations.push_back(std::move(found));
  for (const SimFailure& failure : world.failures) verdict.violations.push_back(failure.what);
  const std::vector<std::string> lines = judgement.lines();
  verdict.violations.insert(verdict.violations.end(), lines.begin(), lines.end());
  for (const SimFailure& failure : world.failures)
    judgement.violations.push_back({"world", failure.what, failure.task});
  verdict.stories = judgement.stories(history);
  verdict.totals = judgement.totals;
}

// Turns the confirmations of tasks that may be lost into unknown outcomes.
check::History without_uncertain(const SimWorld& world) {
  if (world.uncertain.empty() && world.dropped.empty()) return world.history;
  check::History history;
  struct Asked {
    std::uint64_t operation;
    SimTime at;
  };
  std::map<std::uint64_t, Asked> operations;
  for (const check::Event& event : world.history.events()) {
    if (event.operation == 0) {
      history.note(event);
      continue;
    }
    if (event.outcome == check::Outcome::kInvoke) {
      operations[event.operation] = {history.invoke(event), event.at};
      continue;
    }
    const Asked asked = operations.at(event.operation);
    if (event.action == check::Action::kProduce && world.is_uncertain(asked.at, event)) {
      history.end(asked.operation, event.at, check::Outcome::kUnknown);
    } else {
      history.end_as(asked.operation, event);
    }
  }
  for (const check::ResourceSample& sample : world.history.samples()) history.sample(sample);
  return history;
}

std::uint64_t count_operations(const check::History& history) {
  std::uint64_t count = 0;
  for (const check::Event& event : history.events()) {
    count += event.outcome == check::Outcome::kInvoke ? 0U : 1U;
  }
  return count;
}

std::uint64_t count_crashes(const Sometimes& sometimes) {
  return sometimes.count("daemon killed") + sometimes.count("daemon lost power") +
         sometimes.count("power cut in a file operation") +
         sometimes.count("daemon stopped by a disk error");
}

}  // namespace

// Uses the daemons' counters to tell whether all shards stayed available.
bool shards_stayed(const SimWorld& world) {
  return world.plan.life.calm && !world.plan.moves.on &&
         world.sometimes.count("center shards_declared_offline") == 0 &&
         world.sometimes.count("manager given_back_unreachable") == 0;
}

SimVerdict run_seed(std::uint64_t seed, const SimRunOptions& options) {
  SimPlan plan = SimPlan::draw(seed, options.shape);
  if (options.adjust) options.adjust(plan);
  SimWorld world(seed, plan);
  world.scheduler.set_trace_sink(options.trace);
  if (options.frames) world.network.trace_frames();
  SimVerdict verdict;
  {
    SimCluster cluster(world);
    cluster.run();
  }
  verdict.seed = seed;
  verdict.steps = world.steps;
  if (world.steps < plan.sweep.crash_step) world.fail("the operation has no such step");
  if (shards_stayed(world)) world.sometimes.happened("run in which no shard was away");
  world.tasks.book.set_shards_stayed(shards_stayed(world));
  const check::History history = without_uncertain(world);
  judge_run(world, history, verdict);
  if (plan.centers.unnoticed) check_unnoticed(world, verdict);
  verdict.operations = count_operations(history);
  count_what_happened(world, verdict.totals);
  verdict.trace_hash = world.scheduler.trace_hash();
  verdict.events = world.scheduler.events();
  verdict.simulated = world.scheduler.now();
  verdict.sometimes = world.sometimes;
  verdict.crashes = count_crashes(world.sometimes);
  return verdict;
}

void sweep_seed(std::uint64_t seed, SimRunOptions options, std::uint64_t stride,
                const std::function<void(std::uint64_t step, const SimVerdict&)>& on_verdict) {
  const SimVerdict whole = run_seed(seed, options);
  on_verdict(0, whole);
  if (!whole.violations.empty()) return;
  for (std::uint64_t step = 1 + seed % stride; step <= whole.steps; step += stride) {
    options.shape.crash_step = step;
    on_verdict(step, run_seed(seed, options));
  }
}

std::vector<std::string> missing_move_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kRunsForOften) add_missing(sometimes, kOftenWithMoves, missing);
  if (runs >= kRunsForOften && sometimes.count(kRunWithCopies) > 0)
    add_missing(sometimes, kWithMovesOfCopies, missing);
  return missing;
}

std::vector<std::string> missing_backup_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kRunsForOften) add_missing(sometimes, kOftenWithBackups, missing);
  return missing;
}

std::vector<std::string> missing_copy_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kCopyRunsForOften) add_missing(sometimes, kOftenWithCopies, missing);
  if (runs >= kCopyRunsForSeldom) add_missing(sometimes, kSeldomWithCopies, missing);
  return missing;
}

std::vector<std::string> missing_topic_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kTopicRunsForOften) add_missing(sometimes, kOftenWithTopics, missing);
  if (runs >= kTopicRunsForSeldom) add_missing(sometimes, kSeldomWithTopics, missing);
  if (runs >= kTopicRunsForOften && sometimes.count(kRunWithCopies) > 0)
    add_missing(sometimes, kWithCopiesOfTopics, missing);
  return missing;
}

std::vector<std::string> missing_workflow_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kWorkflowRunsForOften) add_missing(sometimes, kOftenWithWorkflows, missing);
  if (runs >= kWorkflowRunsForSeldom) add_missing(sometimes, kSeldomWithWorkflows, missing);
  return missing;
}

std::vector<std::string> missing_schedule_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kScheduleRunsForOften) add_missing(sometimes, kOftenWithSchedules, missing);
  if (runs >= kScheduleRunsForSeldom) add_missing(sometimes, kSeldomWithSchedules, missing);
  return missing;
}

std::vector<std::string> missing_machine_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kMachineRunsForOften) add_missing(sometimes, kOftenWithMachines, missing);
  return missing;
}

std::vector<std::string> missing_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kRunsForOften) add_missing(sometimes, kOften, missing);
  if (runs >= kRunsForSeldom) add_missing(sometimes, kSeldom, missing);
  return missing;
}

std::vector<std::string> missing_agent_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kAgentRunsForOften) add_missing(sometimes, kOftenWithAgents, missing);
  if (runs >= kAgentRunsForSeldom) add_missing(sometimes, kSeldomWithAgents, missing);
  return missing;
}

std::vector<std::string> missing_center_events(const Sometimes& sometimes, std::uint64_t runs) {
  std::vector<std::string> missing;
  if (runs >= kCenterRunsForOften) add_missing(sometimes, kOftenWithCenters, missing);
  if (runs >= kCenterRunsForSeldom) add_missing(sometimes, kSeldomWithCenters, missing);
  return missing;
}

}  // namespace baton::sim
