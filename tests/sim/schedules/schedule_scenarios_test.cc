// Schedules in a cluster to which one chosen thing happens. The checkers judge each scenario too.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tests/sim/copies/sim_managers.h"
#include "tests/sim/schedules/schedule_checkers.h"
#include "tests/sim/schedules/sim_schedule_client.h"
#include "tests/support/catch.h"

namespace baton::sim::schedule_scenarios_test {
namespace {

using enum client::ScheduleAction;
using Seconds = std::vector<std::int64_t>;

constexpr Millis kDay = 24h;

SimPlan calm_plan() {
  SimPlan plan;
  plan.life.exact_calendar = true;
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = plan.snapshot_log_bytes = 1 << 20;
  return plan;
}

// One center, three managers and no worker. The world begins at a multiple of 1,000 seconds.
class ScheduleWorld {
 public:
  ScheduleWorld() {
    for (SimDaemon* daemon : daemons()) daemon->start();
    user.start();
    run_to(3s);
  }

  [[nodiscard]] std::vector<SimDaemon*> daemons() const {
    std::vector<SimDaemon*> all = managers.all();
    all.push_back(&center);
    return all;
  }
  void run_to(SimTime end) {
    while (world.scheduler.run_next_until(end)) user.look_after();
  }
  void change(client::ScheduleAction action, const Schedule& schedule) {
    bool is_done = false;
    user.change(action, schedule, [&is_done](bool) { is_done = true; });
    run_to(world.scheduler.now() + 200ms);
    REQUIRE(is_done);
  }
  void set(const std::string& name, Millis every, MissedPolicy missed = MissedPolicy::kLast) {
    change(kSet, {.name = name,
                  .queue = "reports",
                  .timing = {.every = every},
                  .missed = missed,
                  .overlap = OverlapPolicy::kAllow});
  }
  // Returns the times of its runs, counted from the world's beginning, after running the checkers.
  Seconds checked_runs(const std::string& name) {
    check_schedules(user.book(), world);
    for (const SimFailure& failure : world.failures) FAIL_CHECK(failure.what);
    Seconds times;
    for (const BookedRun* run : user.book().schedules.at(name).runs)
      times.push_back((run->time.ms - SimClock().wall_ms) / 1000);
    return times;
  }
  [[nodiscard]] std::uint64_t skipped(const std::string& name) const {
    return user.book().schedules.at(name).states.back().skipped;
  }
  [[nodiscard]] std::int64_t longest_delay_ms() const {
    std::int64_t longest = 0;
    for (const auto& [task, run] : user.book().runs)
      longest = std::max(longest, user.book().moment_of(run.created).true_time.ms - run.time.ms);
    return longest;
  }

  SimWorld world{1, calm_plan()};
  const BootOptions options{.stretch_bytes = world.plan.stretch_bytes,
                            .snapshot_log_bytes = world.plan.snapshot_log_bytes,
                            .disk_free_min = world.plan.disk_free_min};
  SimCenters centers{world, options};
  SimManagers managers{world, centers, options};
  SimDaemon& center = centers.leader();
  SimScheduleClient user{world, daemons(), {manager_address("manager1").to_string()}};
};

TEST_CASE("another manager stores a run within 2 s", "[schedules]") {
  const bool stands_still = GENERATE(false, true);
  std::int64_t longest_ms = 0;
  for (const unsigned lost : {0U, 1U, 2U}) {
    CAPTURE(stands_still, lost);
    ScheduleWorld cluster;
    cluster.set("job", 1s);
    cluster.run_to(9900ms);
    SimDaemon* manager = cluster.managers.all().at(lost);
    stands_still ? manager->pause(4s) : manager->cut_power(4s);
    cluster.run_to(24500ms);
    CHECK(cluster.checked_runs("job").size() == 21);
    longest_ms = std::max(longest_ms, cluster.longest_delay_ms());

    // It has come back, and can do the work alone.
    for (SimDaemon* other : cluster.managers.all()) {
      if (other != manager) other->kill(1min);
    }
    cluster.run_to(28500ms);
    CHECK(cluster.user.book().schedules.at("job").states.back().reached == SimClock().wall(28s));
  }

  CHECK(longest_ms > 500);  // One of the three had been given a run.
  CHECK(longest_ms < 2000);
}

TEST_CASE("a run that is stored late stops the run that was to replace it", "[schedules]") {
  std::int64_t longest_ms = 0;
  for (const unsigned index : {0U, 1U, 2U}) {
    CAPTURE(index);
    ScheduleWorld cluster;
    cluster.change(kSet, {.name = "job",
                          .queue = "reports",
                          .timing = {.every = 1s},
                          .overlap = OverlapPolicy::kSkip});
    cluster.run_to(3950ms);
    SimDaemon* slow = cluster.managers.all().at(index);
    slow->slow_every_sync(1050ms, 100ms);
    // Another manager is told to skip second 4 and to run second 5, but the slow one gets there first.
    cluster.run_to(4950ms);
    for (SimDaemon* other : cluster.managers.all()) {
      if (other != slow) other->pause(300ms);
    }
    cluster.run_to(7500ms);
    CHECK(cluster.checked_runs("job") == Seconds{4});
    CHECK(cluster.skipped("job") == 3);  // Seconds 5 to 7, because no worker ends the run.
    longest_ms = std::max(longest_ms, cluster.longest_delay_ms());
  }

  CHECK(longest_ms > 1000);  // One of the three had been given the run.
}

TEST_CASE_METHOD(ScheduleWorld, "runs stay with the manager that has a limited queue's credit",
                 "[schedules]") {
  user.client().admin().set_queue("reports", {.max_tasks = 300}, 2s,
                                  [](const Status& status) { CHECK(status.ok()); });
  set("job", 1s);
  run_to(20500ms);
  for (auto time = 21s; time < 35s; ++time) {
    run_to(time + 500ms);
    CHECK(user.book().schedules.at("job").states.back().reached == SimClock().wall(time));
  }
}

TEST_CASE_METHOD(ScheduleWorld, "after an outage the policy decides on missed times",
                 "[schedules]") {
  set("last", 20s, MissedPolicy::kLast);
  set("all", 20s, MissedPolicy::kAll);
  set("skip", 20s, MissedPolicy::kSkip);
  for (SimDaemon* daemon : daemons()) daemon->cut_power(120s);
  run_to(145s);

  CHECK(checked_runs("all") == Seconds{20, 40, 60, 80, 100, 120, 140});
  CHECK(checked_runs("last") == Seconds{60, 80, 100, 120, 140});
  CHECK(checked_runs("skip") == Seconds{80, 100, 120, 140});
  CHECK(skipped("skip") == 3);
}

TEST_CASE_METHOD(ScheduleWorld, "a schedule goes back after all clocks were a day ahead",
                 "[schedules]") {
  set("job", 40s);
  user.set_clocks(kDay);
  run_to(10s);
  CHECK(checked_runs("job") == Seconds{86'320, 86'360, 86'400});
  user.set_clocks(0ms);

  SECTION("and runs the times since the correction") {
    run_to(85s);
    CHECK(checked_runs("job") == Seconds{86'320, 86'360, 86'400, 40, 80});
  }
  SECTION("but not into a pause") {
    run_to(20s);
    change(kPause, {.name = "job"});
    run_to(45s);
    change(kResume, {.name = "job"});
    run_to(115s);
    CHECK(checked_runs("job") == Seconds{86'320, 86'360, 86'400, 80});
  }
  CHECK(world.phrases["schedule goes back with the calendar"] == 1);
}

TEST_CASE_METHOD(ScheduleWorld, "one wrong clock repeats no time and runs none early",
                 "[schedules]") {
  const std::int64_t error = GENERATE(-kDay.count(), kDay.count());
  CAPTURE(error);
  set("job", 20s, MissedPolicy::kAll);
  SECTION("a manager's") { managers.all().back()->jump_wall(error); }
  SECTION("the center's, also after a reboot") {
    center.jump_wall(error);
    run_to(25s);
    center.cut_power(1s);
  }
  SECTION("the center's, while no manager is there") {
    for (SimDaemon* manager : managers.all()) manager->kill(80s);
    center.jump_wall(error);
  }
  run_to(95s);

  CHECK(checked_runs("job") == Seconds{20, 40, 60, 80});
  CHECK(skipped("job") == 0);
}

TEST_CASE_METHOD(ScheduleWorld, "a pause counts the times that were due, but not its own",
                 "[schedules]") {
  set("job", 5s);
  for (SimDaemon* manager : managers.all()) manager->fill_disk(kSmallDiskFloor / 2, 10s);
  run_to(11s);
  change(kPause, {.name = "job"});
  run_to(21s);
  change(kResume, {.name = "job"});
  run_to(27s);

  CHECK(checked_runs("job") == Seconds{25});
  CHECK(skipped("job") == 2);
}

TEST_CASE_METHOD(ScheduleWorld, "a schedule that cannot run holds up no other, and is overdue",
                 "[schedules]") {
  client::Admin& admin = user.client().admin();
  admin.set_queue("reports", {.max_bytes = 2000}, 1s,
                  [](const Status& status) { CHECK(status.ok()); });
  for (int i = 0; i < 30; i++)
    change(kSet, {"big" + std::to_string(i), "reports", {.every = 20s}, std::string(3000, 'x')});
  set("annual", 365 * kDay);
  set("small", 20s);
  run_to(51s);
  std::vector<client::ScheduleInfo> overdue;
  admin.list_schedules({.overdue = true}, 100, "", 1s,
                       [&](const auto& page) { overdue = page.value().schedules; });
  run_to(52s);

  CHECK(checked_runs("small") == Seconds{20, 40});
  REQUIRE(overdue.size() == 30);
  CHECK_THAT(overdue.back().problem, Catch::Contains("bytes"));
}

}  // namespace
}  // namespace baton::sim::schedule_scenarios_test
