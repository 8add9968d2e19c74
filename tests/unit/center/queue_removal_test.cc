// Removing queues, and running out of queue ids.
#include "center/core/commands/queue_removal.h"

#include "center/core/commands/apply_created.h"
#include "center/core/commands/apply_members.h"
#include "center/core/commands/apply_queues.h"
#include "center/core/commands/apply_sessions.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace queue_removal_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

struct World {
  World() {
    m = world.manager(1);
    world.attach(m, 1);
  }
  Status remove(const std::string& queue) { return world.tell(Incarnation(), RemoveQueue{queue}); }
  // Claims one task of the queue and acks it, with a result.
  void finish_one(const std::string& queue) {
    world.demand(m, 1, ++total, queue, ++line);
    const Grant grant = world.grants().at(0);
    Operation ack = world.operation(total, OperationKind::kAck, grant);
    ack.result = {m.shard, Lsn(total), 10};
    REQUIRE(world.operate(m, 1, ack).code == ErrorCode::kOk);
    REQUIRE(
        world.tell(m.incarnation, SessionEndWait{session_of(1), ConnEpoch(1), LineId(line)}).ok());
  }
  [[nodiscard]] bool exists(const std::string& queue) {
    return world.ledger().find_queue(queue).ok();
  }

  LedgerDriver world;
  TestManager m;
  std::uint64_t total = 0;
  std::uint32_t line = 0;
};

}  // namespace

TEST_CASE("a queue in which all has finished is removed, with its settings, keys and results") {
  World w;
  REQUIRE(w.world.set({.max_attempts = 3, .max_tasks = 9, .ordered = true}).ok());
  const TaskId task = w.world.add(w.m, {.key = "k"});
  w.finish_one("q");
  REQUIRE(w.world.ledger().find_queue("q").value().finished_kept == 1);
  w.world.restart();

  REQUIRE(w.remove("q") == Status());
  CHECK(w.world.effects().rules == std::vector<QueueRule>{{"q", false, false, 0}});
  CHECK_FALSE(w.exists("q"));
  CHECK(w.world.ledger().list_queues("", "", 9).queues.empty());
  CHECK(w.world.view(task).queue.empty());
  CHECK(w.remove("q").code() == ErrorCode::kNotFound);
  w.world.restart();
  CHECK_FALSE(w.exists("q"));

  const TaskId again = w.world.add(w.m, {.key = "k"});
  REQUIRE(again);
  const QueueDetailView queue = w.world.ledger().find_queue("q").value();
  CHECK(queue.settings == QueueSettings{.keep_unfinished_keys = true, .keep_payload_bytes = 4096});
  CHECK(queue.queue.created == 1);
  CHECK(queue.queue.done == 0);
  w.world.restart();
  CHECK(w.world.view(again).queue == "q");
}

TEST_CASE("a refused removal lists what uses the queue, and changes nothing") {
  World w;
  CHECK(w.remove("q").code() == ErrorCode::kNotFound);
  REQUIRE(w.world.set({.max_attempts = 1}).ok());
  const TaskId task = w.world.add(w.m);
  const auto refused = [&](const std::string& why) {
    const Status status = w.remove("q");
    CHECK(status.code() == ErrorCode::kConflict);
    CHECK(status.message() == "queue 'q' is in use: " + why);
    CHECK(w.world.ledger().find_queue("q").value().settings.max_attempts == 1);
  };
  refused("1 waiting task");
  w.world.add(w.m);
  refused("2 waiting tasks");
  w.world.demand(w.m, 1, 1);
  const Grant grant = w.world.grants().at(0);
  refused("1 waiting task, 1 claimed task, 1 consumer");
  w.world.operate(w.m, 1, w.world.operation(1, OperationKind::kNack, grant));
  REQUIRE(w.world.tell(w.m.incarnation, SessionClosed{session_of(1), ConnEpoch(1)}).ok());
  refused("1 waiting task, 1 dead task");
  REQUIRE(w.world.ask<PurgeOutcome>(Incarnation(), Purge{"q"}).tasks == 1);
  REQUIRE(w.world.act(TaskAction::kDiscard, task).status.ok());
  CHECK(w.remove("q") == Status());
}

TEST_CASE("a manager that knows a removed queue by its id makes it anew, and hears the new id") {
  World w;
  const QueueId old = w.world.create(w.m, 1).queues.at(0).second;
  w.finish_one("q");
  REQUIRE(w.remove("q") == Status());
  if (GENERATE(false, true)) w.world.restart();

  CreatedRun run;
  run.count = 1;
  run.queue_id = old;
  const CreatedOutcome outcome = w.world.create(w.m, {run});
  REQUIRE(outcome.status == Status());
  REQUIRE(outcome.queues.size() == 1);
  CHECK(outcome.queues[0].first == "q");
  CHECK(outcome.queues[0].second > old);
  CHECK(w.world.ledger().find_queue("q").value().queue.ready == 1);
}

TEST_CASE("a large queue is removed at once, and its contents are deleted gradually") {
  World w;
  constexpr std::uint32_t kKeys = 5'000;
  for (std::uint32_t i = 0; i < kKeys; ++i) REQUIRE(w.world.add(w.m, {.key = std::to_string(i)}));
  w.world.ask<PurgeOutcome>(Incarnation(), Purge{"q"});
  w.world.settle();
  REQUIRE(w.remove("q") == Status());
  CHECK_FALSE(w.exists("q"));
  CHECK(w.world.ledger().wants_continue());
  w.world.restart();
  REQUIRE(w.world.add(w.m, {.key = "1"}));
  w.world.settle();
  CHECK(w.world.ledger().find_queue("q").value().keys == 1);
  w.world.restart();
}

TEST_CASE("other queues go on beside one that was removed") {
  World w;
  w.world.create(w.m, 1, "a");
  w.world.create(w.m, 1, "b");
  w.finish_one("a");
  REQUIRE(w.remove("a") == Status());
  w.world.stop(w.m);
  REQUIRE(w.world.start(w.m, 2).result == RegisterResult::kRegistered);
  w.world.attach(w.m, 1, 2);
  REQUIRE(w.world.tell(w.m.incarnation, LedgerDriver::demand_of(1, 1, "b", 1, 2)).ok());
  CHECK(w.world.grants().size() == 1);
}

namespace {

// Bare tables with a manager and a session, so that a test can use up the queue ids quickly.
struct BareWorld {
  explicit BareWorld(QueueTable queues) {
    tables.queues = std::move(queues);
    tables.counters.rules = kRulesNewest;
    shard = apply_enroll(work, {store_of(1), "m", "h:1", {}}).shard;
    apply_register(work,
                   {shard, store_of(1), Epoch(1), life_of(1), Offset(1), Offset(1), 0, "h:1"});
    REQUIRE(apply_attach(work, manager, {session_of(1), ConnEpoch(1), {}, "test"}).status.ok());
  }
  CreatedOutcome create(const std::string& queue) {
    CreatedRun run;
    run.count = 1;
    run.queue = queue;
    const Offset from = tables.members.find_shard(shard)->created_hi();
    return apply_created(work, manager, {shard, Epoch(1), from, {run}, {}, 7, WallTime{5}});
  }
  Status demand(const std::string& queue) {
    return apply_demand(work, manager, LedgerDriver::demand_of(1, ++total, queue, ++line)).status;
  }

  Tables tables;
  Effects effects;
  Work work{tables, effects};
  const Sender manager{0};
  ShardId shard;
  std::uint64_t total = 0;
  std::uint32_t line = 0;
};

}  // namespace

TEST_CASE("queues that were removed take no room from consumers that come before the first task") {
  QueueTable queues;
  for (std::uint32_t i = 0; i < 1U << 20; ++i) {
    const QueueId id = queues.intern("q");
    queues.remove(id);
    queues.drop(id);
  }
  BareWorld w(std::move(queues));
  CHECK(w.demand("new") == Status());
}

TEST_CASE("confirmed tasks of a queue that cannot be made are in lost+found") {
  BareWorld w(QueueTable(3));
  REQUIRE(w.create("a").queues.size() == 1);
  REQUIRE(w.demand("b") == Status());
  CHECK(w.demand("c").code() == ErrorCode::kRetryLater);
  CHECK(apply_set_queue(w.work, {"c", {.paused = true}}).status.code() == ErrorCode::kRetryLater);

  for (const char* queue : {"c", "d"}) {
    const CreatedOutcome outcome = w.create(queue);
    CHECK(outcome.status.ok());
    CHECK(outcome.queues.empty());
  }
  const QueueId found = w.tables.queues.find("lost+found");
  REQUIRE(found);
  CHECK(w.tables.queues[found].ready == 2);
  w.create("a");
  CHECK(w.tables.queues[w.tables.queues.find("a")].ready == 2);

  // Confirmed tasks always get a queue.
  REQUIRE(apply_purge(w.work, {"lost+found"}).tasks == 2);
  CHECK(apply_remove_queue(w.work, {"lost+found"}).status.code() == ErrorCode::kConflict);
}

}  // namespace queue_removal_test
