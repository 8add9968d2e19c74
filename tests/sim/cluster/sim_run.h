// run_seed: one whole simulated run, from its seed to its verdict.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/history/checkers.h"
#include "tests/sim/cluster/sim_plan.h"
#include "tests/sim/cluster/sometimes.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

struct SimVerdict {
  std::uint64_t seed = 0;
  std::vector<std::string> violations;  // one line each; none: the run kept every promise
  std::string stories;                  // of the tasks that the violations name
  std::uint64_t trace_hash = 0;
  std::uint64_t events = 0;
  std::uint64_t operations = 0;  // answers, deliveries and states that the checkers judged
  std::uint64_t crashes = 0;     // of daemons: killed, without power, stopped by their disk
  std::uint64_t steps = 0;       // of the swept operation
  Duration simulated{};
  check::Totals totals;
  Sometimes sometimes;
};

struct SimRunOptions {
  SimShape shape;
  SimScheduler::TraceSink trace;         // every line of the trace, for looking at one seed
  bool frames = false;                   // every frame is a line of the trace
  std::function<void(SimPlan&)> adjust;  // after the plan was drawn
};

SimVerdict run_seed(std::uint64_t seed, const SimRunOptions& options = {});
// Runs the shape's swept operation without a crash, as step 0, and then with a crash at one step in
// `stride`. The seed chooses the first of them.
void sweep_seed(std::uint64_t seed, SimRunOptions options, std::uint64_t stride,
                const std::function<void(std::uint64_t step, const SimVerdict&)>& on_verdict);

// After this many runs, an expected event that never happened means that coverage is missing.
inline constexpr std::uint64_t kRunsForOften = 40;
inline constexpr std::uint64_t kRunsForSeldom = 1000;
std::vector<std::string> missing_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with agents, which Sometimes counts under this name.
inline constexpr std::string_view kRunWithAgents = "run with agents";
inline constexpr std::uint64_t kAgentRunsForOften = 12;
inline constexpr std::uint64_t kAgentRunsForSeldom = 300;
std::vector<std::string> missing_agent_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with several centers.
inline constexpr std::string_view kRunWithCenters = "run with several centers";
inline constexpr std::uint64_t kCenterRunsForOften = 40;
inline constexpr std::uint64_t kCenterRunsForSeldom = 300;
std::vector<std::string> missing_center_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with three copies.
inline constexpr std::string_view kRunWithCopies = "run with three copies";
inline constexpr std::uint64_t kCopyRunsForOften = 40;
inline constexpr std::uint64_t kCopyRunsForSeldom = 300;
std::vector<std::string> missing_copy_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with topics. Some events count only if runs had three copies.
inline constexpr std::string_view kRunWithTopics = "run with topics";
inline constexpr std::uint64_t kTopicRunsForOften = 40;
inline constexpr std::uint64_t kTopicRunsForSeldom = 300;
std::vector<std::string> missing_topic_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with workflows.
inline constexpr std::string_view kRunWithWorkflows = "run with workflows";
inline constexpr std::uint64_t kWorkflowRunsForOften = 40;
inline constexpr std::uint64_t kWorkflowRunsForSeldom = 300;
std::vector<std::string> missing_workflow_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with schedules.
inline constexpr std::string_view kRunWithSchedules = "run with schedules";
inline constexpr std::uint64_t kScheduleRunsForOften = 40;
inline constexpr std::uint64_t kScheduleRunsForSeldom = 300;
std::vector<std::string> missing_schedule_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with moves. Some events count only if runs had three copies.
inline constexpr std::string_view kRunWithMoves = "run with moves";
std::vector<std::string> missing_move_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs with backups.
inline constexpr std::string_view kRunWithBackups = "run with backups";
std::vector<std::string> missing_backup_events(const Sometimes& sometimes, std::uint64_t runs);

// The same for the runs whose seeds and shapes allow sick machines.
inline constexpr std::string_view kRunWithMachines = "run with three machines";
inline constexpr std::uint64_t kMachineRunsForOften = 40;
std::vector<std::string> missing_machine_events(const Sometimes& sometimes, std::uint64_t runs);

}  // namespace baton::sim
