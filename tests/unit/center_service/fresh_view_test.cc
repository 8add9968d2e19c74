// Queries about many tasks must see every task that was confirmed before them.
#include "center/service/queries/fresh_view.h"

#include "center/service/time/manager_liveness.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace fresh_view_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::testing;

namespace {

// Two managers that beat when asked; the first has confirmed three tasks that it has not reported.
struct World : CenterWorld {
  World() {
    REQUIRE(start_center().ok());
    one = &join("one");
    two = &join("two");
    REQUIRE(one->send({created(*one, Offset(1), 1, "q")}).code() == v1::OK);
    run(ManagerLiveness::kStartGrace + 1s);  // Wait out the grace period.
    one->durable_end = Offset(5);
  }
  TestManager& join(const std::string& name) {
    TestManager& manager = add_manager(name);
    manager.beats_when_asked = true;
    REQUIRE(scheduler.run_until([&] { return manager.is_open(); }, 10s));
    manager.join();
    return manager;
  }
  void report_the_rest() const { one->send_without_waiting({created(*one, Offset(2), 3, "q")}); }
  static v1::Query list() {
    v1::Query query;
    query.mutable_task_list()->set_queue("q");
    return query;
  }
  // Returns how long the answer took.
  template <class Answer>
  Duration time(Answer&& answer) {
    const MonoTime begin = loop->now();
    answer();
    return loop->now() - begin;
  }

  TestManager* one = nullptr;
  TestManager* two = nullptr;
};

}  // namespace

TEST_CASE("a list has what any manager had confirmed when it was asked for") {
  World world;
  const std::uint64_t request = world.two->post_client_query(World::list());
  world.run(100ms);
  CHECK(world.one->asked > 0);
  world.report_the_rest();
  CHECK(world.two->await_answer(request).answer().tasks().task_size() == 4);
}

TEST_CASE("a purge cancels what was confirmed before it, and a queue's figures count it") {
  World world;
  v1::Query purge;
  purge.mutable_queue_purge()->set_queue("q");
  v1::Query show;
  show.mutable_queue_show()->set_queue("q");
  const std::uint64_t shown = world.two->post_client_query(show);
  const std::uint64_t purged = world.two->post_client_query(purge);
  world.run(10ms);
  world.report_the_rest();
  CHECK(world.two->await_answer(purged).answer().purge().tasks() == 4);
  CHECK(world.two->await_answer(shown).answer().queue().info().created() == 4);
}

TEST_CASE("a purge with an old stamp is refused without waiting for a fresh view") {
  World world;
  v1::Query purge;
  purge.mutable_queue_purge()->set_queue("q");
  purge.mutable_stamp()->set_copy(1);
  CHECK(world.two->ask_client(purge).answer().revision() != 0);
  CHECK(world.one->asked == 0);
}

TEST_CASE("queries that arrive together share one round of beats") {
  World world;
  std::vector<std::uint64_t> requests;
  for (int i = 0; i < 50; ++i) requests.push_back(world.two->post_client_query(World::list()));
  world.report_the_rest();
  for (const std::uint64_t request : requests)
    CHECK(world.two->await_answer(request).answer().tasks().task_size() == 4);
  CHECK(world.one->asked <= 3);
}

TEST_CASE("a manager that is away holds a list up until it is declared offline, and no longer") {
  World world;
  world.one->stop_beating();
  world.one->disconnect();
  const Duration took = world.time(
      [&] { CHECK(world.two->ask_client(World::list()).answer().tasks().task_size() == 1); });
  CHECK(took <= kConnectionDeadAfter + 200ms);
  CHECK(world.time([&] { world.two->ask_client(World::list()); }) < 50ms);
}

TEST_CASE("a manager that comes back is asked again") {
  World world;
  world.one->disconnect();
  const std::uint64_t request = world.two->post_client_query(World::list());
  world.run(20ms);
  world.one->start(world.options.listen);
  REQUIRE(world.scheduler.run_until([&] { return world.one->is_open(); }, 1s));
  world.report_the_rest();
  CHECK(world.two->await_answer(request).answer().tasks().task_size() == 4);
}

TEST_CASE("a manager with very much to report, or of an older version, does not hold a list up") {
  World world;
  const Duration took = world.time(
      [&] { CHECK(world.two->ask_client(World::list()).answer().tasks().task_size() == 1); });
  CHECK(took <= FreshView::kPatience + 50ms);

  CenterWorld old;
  REQUIRE(old.start_center().ok());
  TestManager& manager = old.join_manager("old");
  REQUIRE(manager.send({created(manager, Offset(1), 1, "q")}).code() == v1::OK);
  manager.durable_end = Offset(5);
  const MonoTime begin = old.loop->now();
  CHECK(manager.ask_client(World::list()).answer().tasks().task_size() == 1);
  CHECK(old.loop->now() - begin < 50ms);
  CHECK(manager.asked == 0);
}

}  // namespace fresh_view_test
