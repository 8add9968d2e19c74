// Tests the generation that a ledger begins after it was restored from a backup.
#include "tests/unit/center/ledger_driver.h"

namespace restore_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;

struct Restored : LedgerDriver {
  using LedgerDriver::LedgerDriver;

  TestManager m = manager(1);

  void restore(std::uint32_t generation) {
    send(Incarnation(),
         TermStart{.term = Term(9), .cluster = {}, .generation = Generation(generation)});
  }
  EnrollOutcome enroll(ShardId sealed = {}) {
    return ask<EnrollOutcome>(Incarnation(), Enroll{m.store, m.name, "h:1", sealed});
  }
  // Takes the steps of a manager whose store ends at `end`. Returns it as the owner of the old shard.
  TestManager come_back(Offset end) {
    TestManager old = m;
    const RegisterOutcome refused = start(m, 77);
    REQUIRE(refused.result == RegisterResult::kBehind);
    REQUIRE(tell(Incarnation(), Seal{m.shard, refused.epoch, refused.life, end}).ok());
    m.shard = enroll(m.shard).shard;
    m.epoch = {};
    REQUIRE(start(m, 78).result == RegisterResult::kRegistered);
    old.epoch = refused.epoch;
    old.incarnation = m.incarnation;
    return old;
  }
  std::vector<Grant> claim(std::uint64_t session, std::uint64_t tasks,
                           const std::string& queue = "q") {
    attach(m, session);
    demand(m, session, tasks, queue);
    return grants();
  }
};

TEST_CASE("a restore ends all claims, and gives higher tokens and shard ids than the lost ledger") {
  Restored w;
  REQUIRE(w.set({.on_uncertain = OnUncertain::kHold}, "careful").ok());
  w.add(w.m);
  w.add(w.m, {}, "careful");
  const Grant plain = w.claim(1, 1).at(0);
  const Grant careful = w.claim(2, 1, "careful").at(0);

  w.restore(3);
  CHECK(w.ledger().generation() == Generation(3));
  CHECK(w.effects().transitions.at(0).cause == Cause::kRestored);
  CHECK(w.state(plain.task) == TaskState::kReady);
  CHECK(w.view(plain.task).expiries == 0);
  CHECK(w.view(plain.task).uncertain == 1);
  CHECK(w.state(careful.task) == TaskState::kHeld);
  CHECK(w.ledger().outcome_totals().uncertain == 2);
  CHECK(w.ledger().online().empty());
  CHECK(w.ledger().managers().at(0).shards.at(0).sealed);
  w.restart();

  SECTION("the life that was registered may not append either") {
    const Register same{w.m.shard, w.m.store, w.m.epoch, w.m.life, Offset(3), Offset(3), 7, ""};
    CHECK(w.ask<RegisterOutcome>(Incarnation(), same).result == RegisterResult::kBehind);
  }
  SECTION("the old tasks run with new tokens, beside those of a new shard") {
    w.come_back(Offset(3));
    const TaskId added = w.add(w.m);
    CHECK(added == TaskId(ShardId(15'000), Offset(1)));
    w.restart();
    CHECK(w.ledger().list_tasks("q", TaskState::kReady, {}, "", 9).tasks.size() == 2);
    CHECK(w.attach(w.m, 1, 2, {plain.token}).kept.empty());
    const Grant again = w.claim(3, 1).at(0);
    CHECK(again.task == plain.task);
    CHECK(generation_of(again.token) == Generation(3));
    CHECK(w.operate(w.m, 1, w.operation(1, OperationKind::kAck, plain)).code ==
          ErrorCode::kClaimSuperseded);
  }
}

TEST_CASE("a generation that is not higher, or comes below level 6, does nothing") {
  const bool is_old = GENERATE(false, true);
  Restored w(is_old ? Rules::k5 : kRulesNewest);
  if (!is_old) {
    w.restore(3);
    w.come_back(Offset(1));
  }
  w.add(w.m);
  const Grant claim = w.claim(1, 1).at(0);
  w.restore(GENERATE(2U, 3U));
  CHECK(w.ledger().generation() == Generation(is_old ? 1 : 3));
  CHECK(w.operate(w.m, 1, w.operation(1, OperationKind::kAck, claim)).code == ErrorCode::kOk);
}

TEST_CASE("no manager comes back before the last old claim has ended, also across a restart") {
  Restored w;
  for (std::uint64_t session = 1; session <= 5; ++session) {
    w.create(w.m, 1000);
    REQUIRE(w.claim(session, 1000).size() == 1000);
  }
  w.restore(2);
  CHECK(w.ledger().totals().claimed == 5000 - kEntryTasksMax);
  w.restart();
  CHECK(w.enroll().status.code() == ErrorCode::kRetryLater);
  w.settle();
  CHECK(w.ledger().totals().claimed == 0);
  CHECK(w.enroll().status.ok());
}

TEST_CASE("a claim from the lost time is over, even if the ledger does not know its task") {
  Restored w;
  w.restore(2);
  w.come_back(Offset(1));
  REQUIRE(w.ask<AttachOutcome>(w.m.incarnation,
                               AttachSession{session_of(1), ConnEpoch(1), {}, "door", true})
              .status.ok());
  Grant lost;
  lost.task = TaskId(ShardId(GENERATE(1U, 2U)), Offset(1));
  lost.token = Token((std::uint64_t{1} << 52) + 1);
  const std::uint64_t session = GENERATE(1U, 2U);  // a bearer, and one that the ledger forgot
  CHECK(w.operate(w.m, session, w.operation(1, OperationKind::kAck, lost)).code ==
        ErrorCode::kClaimSuperseded);
  CHECK_FALSE(w.effects().future_token);
}

TEST_CASE("a token that the ledger has not granted yet is noticed") {
  Restored w;
  w.add(w.m);
  Grant claim = w.claim(1, 1).at(0);
  w.send(w.m.incarnation, SessionHeartbeat{session_of(1), {claim.token}});
  CHECK_FALSE(w.effects().future_token);
  claim.token = claim.token.next();
  SECTION("in an operation") { w.operate(w.m, 1, w.operation(1, OperationKind::kAck, claim)); }
  SECTION("in a heartbeat") {
    w.send(w.m.incarnation, SessionHeartbeat{session_of(2), {claim.token}});
  }
  SECTION("in an attach") { w.attach(w.m, 2, 1, {claim.token}); }
  CHECK(w.effects().future_token == claim.token);
}

TEST_CASE("a store that is older than the restored ledger has its missing tasks quarantined") {
  Restored w;
  const TaskId kept = w.add(w.m);
  const TaskId missing = w.add(w.m);
  w.restore(2);
  w.come_back(Offset(2));
  CHECK(w.state(kept) == TaskState::kReady);
  CHECK(w.state(missing) == TaskState::kQuarantined);
}

TEST_CASE("a store that is newer reports the tasks that the lost ledger confirmed") {
  Restored w;
  w.restore(2);
  const TestManager old = w.come_back(Offset(3));
  // The producer has its id, and has gone on.
  REQUIRE(w.tell(w.m.incarnation, ProducerDone{producer_of(1), ProducerSeq(9)}).ok());
  CreatedRun run;
  run.count = 1;
  run.queue = "q";
  run.producer = producer_of(1);
  run.seq = ProducerSeq(4);
  run.waits = run.only_waits = true;
  run.content_hash = {7};
  CHECK(w.create(old, {run}).winners.at(0).task == TaskId(old.shard, Offset(1)));
  CHECK(w.create(w.m, {run}).winners.at(0).task == TaskId(old.shard, Offset(1)));
  REQUIRE(w.tell(w.m.incarnation, ProducerDone{producer_of(1), ProducerSeq(10)}).ok());

  // It runs after a task whose shard the ledger does not know yet.
  TestManager late = w.m;
  late.shard = ShardId(2);
  const TaskId first(late.shard, Offset(1));
  const TaskId second = w.add(old, {.after = {first}});
  CHECK(w.state(second) == TaskState::kBlocked);
  CHECK_THAT(w.ledger().explain(second).value().sentence, Catch::Contains("since a restore"));
  const Seal introduction{late.shard, late.epoch, late.life, Offset(2)};
  CHECK(w.tell(Incarnation(), introduction).code() == ErrorCode::kNotFound);
  CHECK(w.tell(late.incarnation, Seal{w.m.shard.next(), late.epoch, late.life, Offset(2)}).code() ==
        ErrorCode::kNotFound);
  REQUIRE(w.tell(late.incarnation, introduction).ok());
  CHECK(w.add(late, {}, "late") == first);
  w.restart();
  CHECK(w.enroll().shard == w.m.shard);
  w.operate(w.m, 1, w.operation(1, OperationKind::kAck, w.claim(1, 1, "late").at(0)));
  CHECK(w.state(second) == TaskState::kReady);
}

TEST_CASE("a record from the lost time whose key is taken waits for an operator") {
  Restored w;
  w.restore(2);
  const TestManager old = w.come_back(Offset(3));
  CreatedRun run;
  run.count = 2;
  run.queue = "q";
  run.waits = run.only_waits = true;
  run.content_hash = {7, GENERATE(7U, 8U)};
  run.key_hash = {Uuid{1, 2}, Uuid{1, 2}};
  REQUIRE(w.create(old, {run}).status.ok());
  const TaskId first(old.shard, Offset(1));
  const TaskId second(old.shard, Offset(2));
  CHECK(w.state(first) == TaskState::kReady);
  CHECK(w.state(second) == TaskState::kDead);
  CHECK_THAT(w.view(second).reason, Catch::Contains(to_string(first)));
  CHECK(w.create(w.m, {run}).winners.at(0).task == first);
  w.restart();
  REQUIRE(w.act(TaskAction::kRedrive, second).status.ok());
  CHECK(w.claim(1, 2).size() == 2);
}

TEST_CASE("a task that ended and was collected in the lost time does not fail its dependent") {
  Restored w;
  w.restore(2);
  const TestManager old = w.come_back(Offset(2));
  const TaskId dependent = w.add(w.m, {.after = {TaskId(old.shard, Offset(1))}});
  CreatedRun collected;
  collected.count = 1;
  collected.queue = "q";
  collected.is_void = true;
  REQUIRE(w.create(old, {collected}).status.ok());
  CHECK(w.state(dependent) == TaskState::kReady);
}

TEST_CASE("a task whose dependency a restore has lost is dead, and so is its own dependent") {
  Restored w;
  w.restore(2);
  const TestManager old = w.come_back(Offset(3));
  const TaskId orphan = w.add(old, {.after = {TaskId(old.shard, Offset(9))}});
  const TaskId next = w.add(old, {.after = {orphan}});
  CHECK(w.state(orphan) == TaskState::kDead);
  CHECK(w.state(next) == TaskState::kDead);
}

TEST_CASE("a lost dependency counts as failed, and its dependent keeps its key and its policy") {
  Restored w;
  w.restore(2);
  const TestManager old = w.come_back(Offset(5));
  const TaskId lost(old.shard, Offset(9));
  const TaskId live = w.add(old);
  const TaskId ignores = w.add(old, {.after = {lost, live}, .on_failed = FailurePolicy::kIgnore});
  const TaskId waits = w.add(old, {.after = {lost}, .on_failed = FailurePolicy::kWait});
  CreatedRun keyed;
  keyed.count = 1;
  keyed.queue = "q";
  keyed.waits = keyed.only_waits = true;
  keyed.content_hash = {7};
  keyed.key_hash = {Uuid{1, 2}};
  keyed.options.after = {lost};
  const TaskId fails = w.create(old, {keyed}).winners.at(0).task;
  w.restart();
  CHECK(w.state(fails) == TaskState::kDead);
  keyed.options.after.clear();
  CHECK(w.create(w.m, {keyed}).winners.at(0).task == fails);

  CHECK(w.state(ignores) == TaskState::kBlocked);
  w.operate(w.m, 1, w.operation(1, OperationKind::kAck, w.claim(1, 1).at(0)));
  CHECK(w.state(ignores) == TaskState::kReady);
  CHECK(w.state(waits) == TaskState::kBlocked);
  CHECK(w.act(TaskAction::kResume, waits).status.ok());
  CHECK(w.state(waits) == TaskState::kReady);
}

TEST_CASE("a shard that the backup knows only as enrolled can be sealed and reported") {
  Restored w;
  w.m = {"m2", store_of(2), {}, {}, {}, {}};
  w.m.shard = w.enroll().shard;
  w.restore(2);
  const TestManager old = w.come_back(Offset(2));
  CHECK(old.epoch == Epoch(1));
  CHECK(w.state(w.add(old)) == TaskState::kReady);
}

TEST_CASE("a generation does not use the shard ids of the next") {
  Restored w;
  w.restore(2);
  ShardId last;
  for (std::uint64_t n = 2; n <= 1002; ++n) {
    const Enroll enroll{store_of(n), "m" + std::to_string(n), "h:1", {}};
    last = std::max(last, w.ask<EnrollOutcome>(Incarnation(), enroll).shard);
  }
  CHECK(last.next() == first_shard_of(Generation(3)));
}

}  // namespace restore_test
