#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/sim/cluster/sim_run.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"

namespace baton::sim {
namespace {

// BATON_SIM_SEED sets the first seed and BATON_SIM_RUNS the number of runs.
TEST_CASE("whole clusters keep every promise under faults") {
  const std::uint64_t first = testing::number_from_environment("BATON_SIM_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment(
      "BATON_SIM_RUNS", testing::is_slow_run() ? 60 : kRunsForOften);
  Sometimes sometimes;
  for (std::uint64_t seed = first; seed < first + runs; seed++) {
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_events(sometimes, runs) == std::vector<std::string>{});
}

TEST_CASE("clusters with agents keep every promise while tasks migrate under faults") {
  Sometimes sometimes;
  for (auto seed = kFirstAgentSeed; sometimes.count(kRunWithAgents) < kAgentRunsForOften; seed++) {
    const SimPlan plan = SimPlan::draw(seed);
    // A night of heartbeats costs as much as several runs.
    if (!plan.agents.on() || plan.night > Duration(0)) continue;
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_agent_events(sometimes, kAgentRunsForOften) == std::vector<std::string>{});
}

TEST_CASE("clusters keep every promise while an upgrade is finalized under faults") {
  Sometimes sometimes;
  for (auto seed = kFirstAgentSeed; seed < kFirstAgentSeed + 48; seed++) {
    const SimPlan plan = SimPlan::draw(seed);
    if (plan.first_level == kFeatureLevelNewest || plan.agents.on() || plan.night > Duration(0))
      continue;
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(sometimes.count("upgrade finalized under faults") > 0);
}

TEST_CASE("clusters keep every promise with a low finished_max and dead tasks that expire") {
  Sometimes sometimes;
  const auto saw_both = [&] {
    return sometimes.count("queue gave way") > 0 && sometimes.count("dead task expired") > 0;
  };
  for (auto seed = kFirstFreshSeed; seed < kFirstFreshSeed + 1000 && !saw_both(); seed++) {
    const SimPlan plan = SimPlan::draw(seed);
    if (plan.life.finished_max == 0 || plan.life.dead_ages == 0) continue;
    if (plan.agents.on() || plan.night > Duration(0)) continue;
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(saw_both());
}

TEST_CASE("clusters keep every promise while managers pace their producers under faults") {
  Sometimes sometimes;
  // About one such run in twelve has the surplus for it.
  const auto seeds = [&] { return sometimes.count("manager tasks_paced") > 0 ? 48U : 480U; };
  for (auto seed = kFirstPacingSeed; seed < kFirstPacingSeed + seeds(); seed++) {
    const SimPlan plan = SimPlan::draw(seed);
    if (!plan.paces || plan.agents.on() || plan.night > Duration(0)) continue;
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(sometimes.count("manager tasks_paced") > 0);
}

// A few short runs must show what otherwise takes many.
void make_eventful(SimPlan& plan) {
  plan.fault_phase = 20s;
  plan.fault_interval = 800ms;
  plan.night = Duration(0);
  plan.items_max = 40;
  plan.snapshot_log_bytes = 2'000;
  plan.centers.lag_bytes_max = 0;
  plan.centers.transfers = 30;
  if (plan.centers.unnoticed) return;
  plan.centers.replacements = 30;
  plan.weights.lose_leader = plan.weights.damage_tail = 20;
}

TEST_CASE("clusters of three and five centers keep every promise, and end with equal replicas") {
  Sometimes sometimes;
  SimRunOptions options;
  options.adjust = make_eventful;
  for (std::uint64_t seed = 1; seed <= 6; seed++) {
    options.shape.centers = seed % 3 == 1 ? 5 : 3;
    CAPTURE(seed, options.shape.centers);
    const SimVerdict verdict = run_seed(seed, options);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_center_events(sometimes, kCenterRunsForOften) == std::vector<std::string>{});
}

TEST_CASE("a center that is added while the sole one writes a snapshot gets the same archive") {
  SimRunOptions options;
  options.shape = {.centers = 5};
  CHECK(run_seed(888'715'181'329, options).violations == std::vector<std::string>{});
}

TEST_CASE("centers elect again if the leader's last write is damaged right after a removal") {
  SimRunOptions options;
  options.shape.centers = 3;
  const SimVerdict verdict = run_seed(105'177'262'416, options);
  CHECK(verdict.violations == std::vector<std::string>{});
  CHECK(verdict.sometimes.count("leader removed") > 0);
  CHECK(verdict.sometimes.count("damaged tail dropped") > 0);
}

void make_eventful_for_copies(SimPlan& plan) {
  plan.fault_phase = 20s;
  plan.fault_interval = 2s;
  plan.night = Duration(0);
  plan.items_max = 40;
  plan.produce_interval = 500ms;
  plan.burst_max = 2;
  plan.stretch_bytes = 2'000;
  plan.copies.lost_disks = plan.centers.unnoticed || plan.life.calm ? 0 : 20;
}

TEST_CASE(
    "clusters with three copies keep every promise through lost disks, and their copies agree") {
  Sometimes sometimes;
  SimRunOptions options;
  options.adjust = make_eventful_for_copies;
  for (std::uint64_t seed = 1; seed <= 4; seed++) {
    options.shape = {.centers = seed % 3 == 0 ? 3U : 1U, .replicas = 3};
    CAPTURE(seed, options.shape.centers);
    const SimVerdict verdict = run_seed(seed, options);
    CAPTURE(verdict.stories);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_copy_events(sometimes, kCopyRunsForOften) == std::vector<std::string>{});
}

TEST_CASE("three centers with three copies keep every promise while they leave level 6 or 7") {
  const FeatureLevel first = GENERATE(FeatureLevel::k6, FeatureLevel::k7);
  SimRunOptions options;
  options.shape = {.centers = 3, .replicas = 3};
  options.adjust = [first](SimPlan& plan) {
    make_eventful_for_copies(plan);
    plan.fault_phase = 10s;
    plan.first_level = first;
    plan.finalize_after = 4s;
  };
  CHECK(run_seed(1, options).violations == std::vector<std::string>{});
}

TEST_CASE("work goes on while one machine of three is sick") {
  Sometimes sometimes;
  SimRunOptions options;
  options.shape = {.centers = 3, .replicas = 3};
  options.adjust = [](SimPlan& plan) { plan.machines.twice = false; };
  const std::pair<Sickness, std::uint64_t> runs[] = {
      {Sickness::kFullDisk, 1},            // at the leading center
      {Sickness::kSlowDisk, 5},            // with syncs that are too short to count as hung
      {Sickness::kBrokenLink, 3'000'032},  // between the machines whose centers follow
      {Sickness::kNarrowLink, 2},          // to both other machines
      {Sickness::kWrongClock, 1}};
  for (const auto& [sickness, seed] : runs) {
    options.shape.only_sickness = sickness;
    const SimVerdict verdict = run_seed(seed, options);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_machine_events(sometimes, kMachineRunsForOften) == std::vector<std::string>{});
}

TEST_CASE("topics keep one order, feed each event once and judge conditions rightly under faults") {
  Sometimes sometimes;
  SimRunOptions options;
  options.adjust = [](SimPlan& plan) {
    plan.fault_phase = 12s;
    plan.topics.change_interval = 300ms;
  };
  const auto seeds = [&] {
    return missing_topic_events(sometimes, kTopicRunsForOften).empty() ? 4U : 40U;
  };
  for (std::uint64_t seed = 1; seed <= seeds(); seed++) {
    options.shape = {.replicas = seed % 2 == 0 ? 3U : 1U, .topics = true};
    CAPTURE(seed, options.shape.replicas);
    const SimVerdict verdict = run_seed(seed, options);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing_topic_events(sometimes, kTopicRunsForOften) == std::vector<std::string>{});
}

TEST_CASE(
    "steps, signals, messages, the option latest and rates keep their promises under faults") {
  Sometimes sometimes;
  SimRunOptions options;
  options.adjust = [](SimPlan& plan) { plan.fault_phase = 12s; };
  const auto missing = [&] { return missing_workflow_events(sometimes, kWorkflowRunsForOften); };
  for (std::uint64_t seed = 1; seed <= (missing().empty() ? 4 : kWorkflowRunsForOften); seed++) {
    const std::size_t copies = seed % 4 == 2 ? 3 : 1;
    options.shape = {.centers = copies, .replicas = copies, .workflows = true};
    CAPTURE(seed, copies);
    const SimVerdict verdict = run_seed(seed, options);
    CHECK(verdict.violations == std::vector<std::string>{});
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing() == std::vector<std::string>{});
}

TEST_CASE("each time of a schedule has one task or one reason under faults", "[schedules]") {
  Sometimes sometimes;
  const auto missing = [&] { return missing_schedule_events(sometimes, kScheduleRunsForOften); };
  // Seed 1 costs more than these three together.
  for (std::uint64_t seed = 3; seed <= (missing().empty() ? 5 : kScheduleRunsForOften); seed++) {
    SimRunOptions options;
    if (seed == 4) options.shape = {.centers = 3, .replicas = 3};
    options.shape.schedules = true;
    const SimVerdict verdict = run_seed(seed, options);
    for (const std::string& violation : verdict.violations)
      FAIL_CHECK("seed " << seed << ": " << violation);
    sometimes.add(verdict.sometimes);
  }

  CHECK(missing() == std::vector<std::string>{});
}

TEST_CASE("no schedule runs or skips by a new leader's estimate of the time", "[schedules]") {
  SimRunOptions options;
  options.shape = {.centers = 3, .schedules = true};
  // Clocks jump during an election. Then a schedule is changed, or in the second run is due.
  for (const std::uint64_t seed : {2270ULL, 395754862608ULL})
    CHECK(run_seed(seed, options).violations == std::vector<std::string>{});
}

TEST_CASE("one seed gives one run of a whole cluster, to the last line of its trace") {
  for (const std::uint64_t seed : {11U, 12U, 13U, 3003U}) {
    CAPTURE(seed);
    const SimVerdict first = run_seed(seed);
    const SimVerdict second = run_seed(seed);

    CHECK(first.trace_hash == second.trace_hash);
    CHECK(first.events == second.events);
  }
  CHECK(run_seed(11).trace_hash != run_seed(12).trace_hash);
  SimRunOptions three;
  three.shape.centers = 3;
  CHECK(run_seed(3, three).trace_hash == run_seed(3, three).trace_hash);
  SimRunOptions copies;
  copies.shape.replicas = 3;
  copies.adjust = [](SimPlan& plan) { plan.fault_phase = 6s; };
  CHECK(run_seed(3, copies).trace_hash == run_seed(3, copies).trace_hash);
}

TEST_CASE("without faults every task is delivered once, acked once and nothing is unknown") {
  SimRunOptions options;
  options.adjust = [](SimPlan& plan) {
    plan.weights = no_faults();
    plan.produce_timeout = 60s;
    plan.well_behaved = true;
    plan.rogues = 0;
    plan.life = LifePlan();
  };
  for (std::uint64_t seed = 1; seed <= 5; seed++) {
    CAPTURE(seed);
    const SimVerdict verdict = run_seed(seed, options);
    CHECK(verdict.violations == std::vector<std::string>{});
    CHECK(verdict.totals.confirmed > 0);
    CHECK(verdict.totals.produce_unknown == 0);
    CHECK(verdict.totals.redeliveries == 0);
    CHECK(verdict.totals.completed == verdict.totals.confirmed);
  }
}

}  // namespace
}  // namespace baton::sim
