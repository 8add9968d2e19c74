// What wrong wall clocks do to a whole center, on a simulated network and disk.
#include "center/core/ledger.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace calendar_test {
namespace {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

constexpr Millis kYear = 365 * 24h;

// Three machines with a manager each. The center runs on the first.
struct Machines : CenterWorld {
  explicit Machines(FeatureLevel level = kFeatureLevelNewest) {
    boot = Uuid{1, 1};
    options.first_level = level;
    REQUIRE(start_center().ok());
    for (std::uint64_t n = 1; n <= 3; ++n) join_manager("m" + std::to_string(n)).boot = Uuid{n, n};
    run(3s);
  }

  TestManager& first() { return *managers.front(); }
  std::int64_t true_ms() { return loop->wall_now().ms - first().clock_off.count(); }
  void set_clocks(std::size_t machines, Millis off) {
    loop->jump_wall((off - first().clock_off).count());
    for (std::size_t i = 0; i < machines; ++i) managers[i]->clock_off = off;
    run(3s);
  }
  TaskId produce_for_an_hour_from_now() {
    const Offset offset = std::exchange(first().next_offset, first().next_offset.next());
    v1::Command report = created(first(), offset, 1, "q");
    report.mutable_created()->mutable_run(0)->mutable_options()->set_not_before_wall_ms(true_ms() +
                                                                                        3'600'000);
    REQUIRE(first().send({report}).outcome(0).created().code() == v1::OK);
    return {first().shard, offset};
  }
  v1::TaskState state_of(TaskId task) {
    v1::Query query;
    query.mutable_task_show()->set_task(task.value());
    return first().ask_client(query).answer().task().state();
  }
  Millis error_of_events() {
    v1::ChannelQuery query;
    query.mutable_members();
    return Millis(std::abs(first().ask(query).members().calendar_ms() - true_ms()));
  }
};

TEST_CASE("the center's machine does not move the calendar while other managers restart") {
  Machines world;
  const TaskId task = world.produce_for_an_hour_from_now();
  world.set_clocks(1, kYear);
  CHECK(world.logger.contains("whose=center"));

  world.managers[2]->stop_beating();
  world.run(90s);
  CHECK_FALSE(world.logger.contains("whose=manager m2"));
  CHECK_FALSE(world.logger.contains("agrees with the others again"));
  CHECK(world.state_of(task) == v1::DELAYED);

  world.managers[1]->stop_beating();
  world.run(30s);
  CHECK(world.state_of(task) == v1::DELAYED);
}

TEST_CASE("a sole center that boots with a clock that is ahead waits for a manager's") {
  Machines world;
  const TaskId task = world.produce_for_an_hour_from_now();
  world.kill_center();
  world.boot = Uuid{9, 9};
  REQUIRE(world.start_center().ok());
  world.loop->jump_wall(kYear.count());
  world.run(5s);
  CHECK(world.center->state().ledger.find(task).value().state == TaskState::kDelayed);
}

TEST_CASE("a task that its manager has dated in the future gets the cluster's time") {
  Machines world;
  v1::Command report = created(world.first(), Offset(1), 1, "q");
  report.mutable_created()->set_wall_ms(world.true_ms() + kYear.count());
  world.first().send({report});
  const TaskView task = world.center->state().ledger.find({world.first().shard, Offset(1)}).value();
  CHECK(std::abs(task.created.ms - world.true_ms()) < 1000);
}

TEST_CASE("of two clocks, events get the time of the one that has not jumped") {
  Machines world;
  world.set_clocks(1, GENERATE(1, -1) * kYear);
  world.managers[2]->stop_beating();
  world.run(5s);
  CHECK(world.error_of_events() < 1s);
}

TEST_CASE("a minute after most clocks are right again, the calendar is set back") {
  Machines world;
  const TaskId released = world.produce_for_an_hour_from_now();
  world.set_clocks(3, kYear);
  REQUIRE(world.state_of(released) == v1::READY);

  world.set_clocks(2, 0ms);
  world.run(50s);
  CHECK_FALSE(world.logger.contains("calendar set back"));
  world.run(10s);
  CHECK(world.logger.contains("calendar set back"));
  CHECK(world.state_of(world.produce_for_an_hour_from_now()) == v1::DELAYED);
  CHECK(world.state_of(released) == v1::READY);

  world.first().send({attach(kSession, 1), demand(kSession, 1, 1, "q", 1)});
  world.run(1s);
  v1::Query query;
  query.mutable_task_history()->set_task(released.value());
  query.mutable_task_history()->set_limit(10);
  const v1::HistoryPage history = world.first().ask_client(query).answer().history();
  REQUIRE(history.event_size() == 3);
  CHECK(std::abs(history.event(2).wall_ms() - world.true_ms()) < 5000);
}

TEST_CASE("one clock of two does not set the calendar back") {
  Machines world;
  world.managers[2]->stop_beating();
  world.set_clocks(1, -kYear);
  world.run(70s);
  CHECK_FALSE(world.logger.contains("calendar set back"));
}

TEST_CASE("a calendar that went ahead at level 6 is set back once the upgrade is final") {
  Machines world(FeatureLevel::k6);
  world.produce_for_an_hour_from_now();
  world.set_clocks(3, kYear);
  world.set_clocks(3, 0ms);
  world.run(70s);
  CHECK(world.logger.contains("can be set back after `baton center finalize`"));
  CHECK(world.state_of(world.produce_for_an_hour_from_now()) == v1::READY);

  v1::Query finalize;
  finalize.mutable_center_finalize();
  REQUIRE(world.first().ask_client(finalize).answer().code() == v1::OK);
  world.run(61s);
  CHECK(world.state_of(world.produce_for_an_hour_from_now()) == v1::DELAYED);
}

}  // namespace
}  // namespace calendar_test
