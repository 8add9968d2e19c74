// Tests that a consumer which ends gives back every task that its handler never saw.

#include "common/base/random.h"
#include "tests/unit/client/consumer_rig.h"

namespace baton::client {
namespace {

v1::WaitEnded wait_ended(const Received& end) {
  v1::WaitEnded ended;
  ended.set_line(end.as<v1::EndWait>().line());
  return ended;
}

ConsumerOptions one_task_only() {
  ConsumerOptions options = options_for(1);
  options.tasks_max = 1;
  return options;
}

TEST_CASE("a task that comes after the last one is given back unstarted before the consumer ends") {
  ConsumerWorld world;
  world.start_with_task(one_task_only());
  FakeManager& manager = world.manager();
  world.claim().ack();
  CHECK(answer_operation(manager).token() == 71);
  world.run_for(100ms);
  CHECK_FALSE(world.handler.summary);  // the ledger may have granted one more

  deliver(world.greeted, 1, {{2, 72}});
  const v1::Operation release = answer_operation(manager);
  CHECK(release.kind() == v1::RELEASE);
  CHECK(release.token() == 72);
  CHECK_FALSE(release.started());
  world.run_for(100ms);
  CHECK_FALSE(world.handler.summary);

  const Received end = manager.expect(v1::END_WAIT);
  end.answer(v1::WAIT_ENDED, wait_ended(end));
  world.await_end(1s);
  CHECK(world.handler.summary->end == ConsumerEnd::kTasksMax);
  CHECK(world.handler.claims.size() == 1);
}

TEST_CASE("no more tasks are handed out than were asked for, however many come") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(4);
  options.tasks_max = 2;
  world.start_attached(options);
  world.manager().expect(v1::DEMAND);
  deliver(world.greeted, 1, {{1, 71}, {2, 72}, {3, 73}});
  const v1::Operation release = answer_operation(world.manager());
  CHECK(release.token() == 73);
  CHECK(release.kind() == v1::RELEASE);
  CHECK_FALSE(release.started());
  CHECK(world.handler.claims.size() == 2);
}

TEST_CASE("a consumer whose connection is lost at its end attaches again before it is gone") {
  ConsumerWorld world;
  world.start_with_task(one_task_only());
  FakeManager& manager = world.manager();
  world.claim().ack();
  answer_operation(manager);

  manager.drop_connections();

  const Received again = manager.expect(v1::ATTACH);
  CHECK(held(again).empty());  // this frees all other grants
  CHECK_FALSE(world.handler.summary);
  again.answer(v1::ATTACHED, attached(again));
  world.await_end(1s);
  CHECK(world.handler.summary->end == ConsumerEnd::kTasksMax);
  CHECK_FALSE(manager.has(v1::DEMAND));
}

TEST_CASE("a consumer that is done does not wait long for managers that are gone") {
  ConsumerWorld world;
  world.start_with_task(one_task_only());
  world.claim().ack();
  answer_operation(world.manager());
  world.manager().stop_listening();
  world.manager().drop_connections();
  const MonoTime before = world.now();
  world.await_end();
  CHECK(world.now() - before < 1500ms);
  CHECK(world.handler.summary->status.ok());
}

TEST_CASE("a finished consumer whose END_WAIT is unanswered sends a leaving attach after 5 s") {
  ConsumerWorld world;
  world.start_with_task(one_task_only());
  world.claim().ack();
  answer_operation(world.manager());
  const MonoTime before = world.now();
  world.await_end();
  CHECK(world.now() - before < 6s);
  const auto leave = world.manager().expect(v1::ATTACH).as<v1::Attach>();
  CHECK(leave.leaving());
  CHECK(leave.conn_epoch() == 2);
  CHECK(leave.held().empty());
}

TEST_CASE("a consumer that is destroyed keeps what its handler has, and gives back the rest") {
  ConsumerWorld world;
  ConsumerOptions options = options_for(1);
  options.prefetch_max = 1;
  world.start_attached(options);
  deliver(world.greeted, 1, {{1, 71}, {2, 72}});  // the second waits for the handler
  world.await_claims(1);

  world.consumer.reset();

  const Received leave = world.manager().expect(v1::ATTACH);
  CHECK(leave.as<v1::Attach>().leaving());
  CHECK(leave.connection == world.greeted.connection);
  CHECK(held(leave) == std::vector<std::uint64_t>{71});
}

TEST_CASE("a consumer that never asked for a task has nothing to give back when it is destroyed") {
  ConsumerWorld world;
  world.start();
  world.manager().expect(v1::ATTACH);
  world.consumer.reset();
  world.run_for(1s);
  CHECK_FALSE(world.manager().has(v1::ATTACH));
}

// Simulates the ledger's handling of one session's credit. It grants all that the credit allows, at
// random times before or after it answers the operation that raised the credit.
class Granting {
 public:
  Granting(ClientWorld& world, std::uint64_t seed)
      : manager_(world.manager()), greeted_(attach(manager_)), random_(seed) {}

  void turn() {
    std::vector<Received> frames;
    for (const v1::FrameType type : {v1::DEMAND, v1::OPERATIONS, v1::END_WAIT}) {
      while (manager_.has(type)) frames.push_back(manager_.expect(type));
    }
    std::ranges::sort(frames, {}, &Received::request_id);  // in the order of sending
    for (const Received& frame : frames) take(frame);
    if (random_.below(3) != 0) {
      for (const Received& frame : std::exchange(answers_, {}))
        frame.answer(v1::OPERATIONS_DONE, done(frame));
    }
    if (random_.below(2) == 0) grant();
  }
  [[nodiscard]] std::uint64_t credit() const { return credit_; }

 private:
  void take(const Received& frame) {
    if (frame.type == v1::DEMAND) {
      credit_ = std::max(credit_, total(frame));
    } else if (frame.type == v1::END_WAIT) {
      grant();
      ended_ = true;
      frame.answer(v1::WAIT_ENDED, wait_ended(frame));
    } else {
      const auto operations = frame.as<v1::Operations>();
      for (const v1::Operation& operation : operations.operation()) {
        if (operation.wants_next()) ++credit_;
      }
      if (random_.below(2) == 0) grant();
      // Later frames may be answered first.
      answers_.push_back(frame);
    }
  }
  void grant() {
    while (!ended_ && granted_ < credit_) {
      ++granted_;
      deliver(greeted_, 1, {{granted_, 70 + granted_}});
    }
  }

  FakeManager& manager_;
  const Received greeted_;
  std::vector<Received> answers_;  // requests still to be answered
  Random random_;
  std::uint64_t credit_ = 0;
  std::uint64_t granted_ = 0;
  bool ended_ = false;
};

TEST_CASE("a consumer's credit never exceeds tasks_max, whatever the timing") {
  constexpr std::uint64_t kTasks = 10;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    INFO("seed " << seed);
    ConsumerWorld world(1, seed);
    ConsumerOptions options = options_for(1 + seed % 5);
    options.prefetch_max = 256;
    options.tasks_max = kTasks;
    world.start(options);
    Granting ledger(world, seed);
    Random random(seed);
    std::size_t acked = 0;
    for (int turn = 0; turn < 10'000 && !world.handler.summary; ++turn) {
      world.run_for(std::chrono::milliseconds(random.below(random.below(4) == 0 ? 150U : 5U)));
      ledger.turn();
      // Ack in bursts, like a program that reads the tasks from a pipe.
      const std::size_t burst = random.below(5);
      for (std::size_t i = 0; i < burst && acked < world.handler.claims.size(); ++i) {
        world.handler.claims[acked++].ack();
      }
    }
    REQUIRE(world.handler.summary);
    CHECK(world.handler.summary->handled == kTasks);
    CHECK(ledger.credit() == kTasks);
  }
}

}  // namespace
}  // namespace baton::client
