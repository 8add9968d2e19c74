// An operator's requests against a real center and real managers, when a copy of one comes late.
#include <optional>

#include "client/embedded.h"
#include "tests/sim/door/door_cluster.h"
#include "tests/support/catch.h"

namespace baton::sim::change_order_test {
namespace {

using client::TaskState;

SimPlan calm_plan() {
  SimPlan plan;
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = 20'000;
  plan.snapshot_log_bytes = 1 << 20;
  return plan;
}

// `first` knows the first two managers, and `second` only the third.
class OperatorWorld {
 public:
  OperatorWorld() {
    world.scheduler.run_for(1s);
    // Connects it, and tells it a revision that is good for any other subject.
    REQUIRE(set_paused(*first, "other", true).ok());
  }
  ~OperatorWorld() { CHECK(world.failures.empty()); }

  template <class T, class Call>
  T answer_of(Call call) {
    std::optional<T> value;
    call([&value](T got) { value = std::move(got); });
    REQUIRE(world.scheduler.run_until([&] { return value.has_value(); }, 1min));
    return *value;
  }
  Status set_paused(client::Client& by, const std::string& queue, bool paused,
                    Duration timeout = 5s) {
    return answer_of<Status>(
        [&](auto done) { by.admin().set_queue(queue, {.paused = paused}, timeout, done); });
  }
  bool is_paused() {
    return answer_of<Result<client::QueueDetail>>(
               [&](auto done) { second->admin().show_queue("jobs", 5s, done); })
        .value()
        .settings.paused;
  }
  TaskId produce() {
    return answer_of<client::ProduceOutcome>(
               [&](auto done) { producer->produce("jobs", "work", {}, done); })
        .task;
  }
  TaskState state_of(TaskId task) {
    return answer_of<Result<client::TaskInfo>>(
               [&](auto done) { second->admin().task(task, 5s, done); })
        .value()
        .state;
  }
  Status act(client::Client& by, TaskAction action, TaskId task) {
    const auto acted = answer_of<Result<std::vector<client::ActOutcome>>>(
        [&](auto done) { by.admin().act(action, {task}, "", 5s, done); });
    return acted.value().at(0).status;
  }

  // What `first` sends next stays on its way to the first manager.
  void hold_back() { world.network.block("operator", DoorCluster::host(0)); }
  void let_arrive() {
    world.network.heal();
    world.scheduler.run_for(1s);
  }

  std::unique_ptr<client::Client> open(std::initializer_list<std::size_t> managers) {
    client::ClientOptions options{.seed = *managers.begin() + 1};
    options.answer_timeout = 300ms;
    for (const std::size_t i : managers)
      options.managers.push_back(manager_address(DoorCluster::host(i)).to_string());
    return client::open_embedded({life.loop, life.transport, life.logger}, options).value();
  }

  SimWorld world{1, calm_plan()};
  DoorCluster cluster{world};
  SimLife life{world, "operator", SimClock()};
  std::unique_ptr<client::Client> first = open({0, 1});
  std::unique_ptr<client::Client> second = open({2});
  std::unique_ptr<client::Producer> producer = second->make_producer();
};

TEST_CASE("the first copy of a resent resume does not undo the pause that followed it") {
  OperatorWorld w;
  w.hold_back();
  REQUIRE(w.set_paused(*w.first, "jobs", false).ok());
  SECTION("by the same client") { REQUIRE(w.set_paused(*w.first, "jobs", true).ok()); }
  SECTION("by another") { REQUIRE(w.set_paused(*w.second, "jobs", true).ok()); }
  SECTION("before the center restarted") {
    REQUIRE(w.set_paused(*w.second, "jobs", true).ok());
    w.cluster.center().kill(10ms);
    w.world.scheduler.run_for(2s);
  }
  w.let_arrive();
  CHECK(w.is_paused());
}

TEST_CASE("a resume that timed out does not undo a later pause") {
  OperatorWorld w;
  w.hold_back();
  REQUIRE_FALSE(w.set_paused(*w.first, "jobs", false, 200ms).ok());
  REQUIRE(w.set_paused(*w.second, "jobs", true).ok());
  w.let_arrive();
  CHECK(w.is_paused());
}

TEST_CASE("the first copy of a resent purge takes no later task") {
  OperatorWorld w;
  w.produce();
  w.hold_back();
  REQUIRE(w.answer_of<Result<std::uint64_t>>([&](auto done) {
             w.first->admin().purge_queue("jobs", 5s, done);
           }).value() == 1);
  const TaskId later = w.produce();
  w.let_arrive();
  CHECK(w.state_of(later) == TaskState::kReady);
}

TEST_CASE("the first copy of a resent kill does not undo the redrive that followed it") {
  OperatorWorld w;
  const TaskId task = w.produce();
  w.hold_back();
  REQUIRE(w.act(*w.first, TaskAction::kKill, task).ok());
  REQUIRE(w.act(*w.second, TaskAction::kRedrive, task).ok());
  w.let_arrive();
  CHECK(w.state_of(task) == TaskState::kReady);
}

TEST_CASE("changes of one queue take effect in the order of the calls, without waiting for them") {
  OperatorWorld w;
  std::vector<bool> answered;
  for (const bool paused : {true, false, true, false, false, true}) {
    w.first->admin().set_queue("jobs", {.paused = paused}, 5s, [&, paused](const Status& status) {
      CHECK(status.ok());
      answered.push_back(paused);
    });
  }
  w.hold_back();
  w.world.scheduler.run_for(1s);
  w.let_arrive();
  CHECK(answered == std::vector{true, false, true, false, false, true});
  CHECK(w.is_paused());
}

}  // namespace
}  // namespace baton::sim::change_order_test
