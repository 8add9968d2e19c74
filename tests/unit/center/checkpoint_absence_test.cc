// Tests a task whose checkpoint is at another manager than its payload, and out of reach.
#include "tests/unit/center/agent_world.h"

namespace baton::center::test::checkpoint_absence_test {
namespace {

// Session 1 holds a task of manager m. It saved its checkpoint at `other`, which is down.
struct CheckpointAway : AgentWorld {
  CheckpointAway() {
    join(1, 1);
    add(m);
    claim = grants().at(0);
    Operation save = operation(++seq, OperationKind::kSave, claim);
    save.checkpoint = true;
    save.result = {other.shard, Lsn(1), 8};
    REQUIRE(operate(m, 1, save).code == ErrorCode::kOk);
    stop(other);
  }
  // Agent w1 dies, and the task cannot be delivered to w2.
  void fail_over() {
    pass(Millis(8000));
    join(2, 1);
    const GiveBack back{claim.task, grants().at(0).token, GiveBackReason::kUnreachable};
    REQUIRE(tell(m.incarnation, back).ok());
  }

  TestManager other = manager(2);
  Grant claim;
};

TEST_CASE("a task that waits for its checkpoint does not hold up its shard") {
  CheckpointAway w;
  w.fail_over();
  w.restart();
  CHECK(w.ledger().explain(w.claim.task).value().sentence.starts_with("manager 'm2'"));
  const TaskId next = w.add(w.m);
  REQUIRE(w.state(next) == TaskState::kClaimed);
  w.act_as_holder(OperationKind::kAck, Grant(w.grants().at(0)));

  w.start(w.other, 201);
  w.pass(Millis(5000));
  CHECK(w.grants().at(0).checkpoint_token == w.claim.token);
  CHECK(w.view(w.claim.task).attempt == 2);
  CHECK(w.view(w.claim.task).failures == 0);
}

TEST_CASE("a task starts over if the manager of its checkpoint was removed") {
  CheckpointAway w;
  REQUIRE(w.tell(Incarnation(), Remove{w.other.name}).ok());
  w.fail_over();
  REQUIRE(w.grants().size() == 1);
  CHECK_FALSE(w.grants().at(0).checkpoint);
}

TEST_CASE("a running task is not forced to migrate to a checkpoint that is out of reach") {
  CheckpointAway w;
  w.join(2);
  CHECK(w.migrate(w.claim.task, "", TaskAction::kMigrateNow).code() == ErrorCode::kConflict);
  CHECK(w.view(w.claim.task).consumer == "w1");
  CHECK(w.migrate(w.claim.task).ok());  // the holder saves a new one
}

}  // namespace
}  // namespace baton::center::test::checkpoint_absence_test
