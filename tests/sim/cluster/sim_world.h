// SimWorld: what all machines of one run share, and one life of a process in it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "common/history/history.h"
#include "tests/sim/cluster/runs_transport.h"
#include "tests/sim/cluster/sim_holds.h"
#include "tests/sim/cluster/sim_logger.h"
#include "tests/sim/cluster/sim_plan.h"
#include "tests/sim/cluster/sim_tasks.h"
#include "tests/sim/cluster/sometimes.h"
#include "tests/sim/life/agent_book.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"
#include "tests/support/sim_scheduler.h"

namespace baton::sim {

struct InboxBook;

struct SimFailure {
  std::string what;  // one line
  TaskId task;       // Unset if no task is involved.
};

using StoredPayload = std::pair<TaskId, std::uint64_t>;  // with content_of() its payload

struct SimWorld {
  SimWorld(std::uint64_t seed, SimPlan run_plan)
      : plan(run_plan),
        versions(seed),
        scheduler(seed),
        network(scheduler),
        tasks(history, plan.life) {
    network.set_quality(plan.network);
    agents.log_bytes = plan.agents.log_bytes;
    tasks.book.set_clock_error(plan.clock_error_ppm);
    // Absolute times can be checked only with exact wall clocks.
    tasks.book.set_calendar_begin(SimTasks::calendar(SimTime(0)));
    tasks.book.set_calendar_spread(plan.life.exact_calendar ? kCalendarSpread : 10'000h);
    if (plan.first_level == FeatureLevel::k1) tasks.book.set_lengths_by_calendar();
  }

  // Reports a failure that the history cannot show, such as a daemon that refuses to start. `task`
  // names a task whose history helps to explain it.
  void fail(std::string what, TaskId task = {}) {
    scheduler.trace("world", "FAILED " + what);
    failures.push_back({std::move(what), task});
  }
  void trace(const std::string& what) { scheduler.trace("world", what); }
  // Marks a period whose confirmations may have been lost by restoring a disk.
  void make_uncertain(SimTime from, SimTime to) { uncertain.emplace_back(from, to); }
  // Whether the task of a produce that began at `asked` and has this `end` may be lost.
  [[nodiscard]] bool is_uncertain(SimTime asked, const check::Event& end) const {
    return dropped.contains({end.task, end.content}) ||
           std::ranges::any_of(uncertain, [&](const auto& span) {
             return span.first <= end.at && asked <= span.second;
           });
  }
  void run_sent(v1::FrameType type, bool receiver_announced) {
    const std::string what = "run in " + v1::FrameType_Name(type);
    sometimes.happened(what);
    if (!receiver_announced) fail(what + " for a process that did not announce runs");
  }
  // Counts a step of the swept operation. Returns true if the process that takes it is to crash.
  bool crashes_at_step() { return counts_steps && ++steps == plan.sweep.crash_step; }
  // Names a session or a producer in the history: each life of each has its own.
  std::uint64_t next_process() { return ++last_process; }

  const SimPlan plan;
  Random versions;  // Decides which lives lack the feature "runs".
  SimScheduler scheduler;
  SimNetwork network;
  check::History history;
  SimTasks tasks;
  SimHolds holds;
  check::AgentBook agents;
  std::map<TaskId, std::string> results;  // of accepted acks
  const InboxBook* inboxes = nullptr;     // Null without such workflows.
  PhraseCounts phrases;
  Sometimes sometimes;
  std::vector<SimFailure> failures;
  std::vector<std::pair<SimTime, SimTime>> uncertain;
  std::set<StoredPayload> dropped;  // in a damaged commit that its manager has kept in a file
  // Those that were dropped below level 6, and then came back with an older disk. Their ids may
  // belong to other tasks by then, which then get these payloads (docs/internals/invariants.md).
  std::set<StoredPayload> revived;
  bool has_level_6 = plan.first_level >= FeatureLevel::k6;
  // A copy of a directory registered while the original was cut off. Tasks that the original had
  // stored but not reported may since have been stored elsewhere (docs/internals/models, "What the
  // rules do not promise").
  bool copy_took_over = false;
  std::uint64_t items_produced = 0;
  std::uint64_t last_process = 0;
  bool counts_steps = false;
  std::uint64_t steps = 0;
  bool healed = false;  // no more faults; consumers only finish tasks
};

// One life of a process. It must outlive the objects that run on it.
struct SimLife {
  SimLife(SimWorld& world, const std::string& host, const SimClock& clock)
      : loop(world.scheduler, host, clock),
        worker(loop, world.plan.worker, world.plan.worker_delay_max),
        commits(loop, world.plan.worker, world.plan.worker_delay_max),
        upkeep(loop, world.plan.worker, world.plan.worker_delay_max),
        logger(world.scheduler, host, world.phrases),
        network(world.network, loop, host),
        transport(network, !world.versions.one_in(4),
                  std::bind_front(&SimWorld::run_sent, &world)) {
    loop.set_timer_slack(world.plan.timer_slack);
  }

  [[nodiscard]] bool in_job() const {
    return worker.in_job() || commits.in_job() || upkeep.in_job();
  }

  SimLoop loop;
  SimWorker worker;
  SimWorker commits;
  SimWorker upkeep;
  SimLogger logger;
  SimTransport network;
  RunsTransport transport;
};

}  // namespace baton::sim
