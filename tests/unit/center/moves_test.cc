// Tests the ledger's part in drains, repairs and the moves of single copies.
#include "common/base/move_end.h"
#include "tests/unit/center/copies_world.h"

namespace moves_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;
using enum ErrorCode;

// Each shard has one copy, and that of `a` has one task.
struct Moves : CopiesWorld {
  explicit Moves(Rules rules = kRulesNewest) : CopiesWorld(rules, 1) { create(a, 1); }

  Status drain(const TestManager& m, bool draining = true) {
    return tell({}, SetManager{.name = m.name, .draining = draining});
  }
  EnrollOutcome enroll(const TestManager& m) {
    return ask<EnrollOutcome>({}, Enroll{m.store, m.name, "h:1", m.shard});
  }
  TestManager with_next_shard(TestManager m) {
    m.shard = enroll(m).shard;
    REQUIRE(start(m, 7).result == RegisterResult::kRegistered);
    return m;
  }
  void move_to_b() {
    REQUIRE(place(b, a.store).ok());
    REQUIRE(leads(b, roster("VV", 3, 2)) == kOk);
    REQUIRE(leads(b, roster("-V", 4, 2)) == kOk);
  }
  ManagerView view_of_a() { return ledger().managers().at(0); }
};

TEST_CASE(
    "a move ends with a newer configuration at one of two voters, unless a restore has hidden "
    "that") {
  const std::uint64_t recovered = public_index(Generation(2), Lsn(8));
  CHECK(ends_move({2, 7, true}, 8));
  CHECK_FALSE(ends_move({2, 7, true}, 7));
  CHECK_FALSE(ends_move({3, 7, true}, 8));
  CHECK_FALSE(ends_move({2, 7, false}, 8));
  CHECK_FALSE(ends_move({2, 7, true}, recovered));
  CHECK(ends_move({2, 7, false, /*are_from_backup=*/true}, recovered));
  CHECK_FALSE(ends_move({2, 7, true, /*are_from_backup=*/true}, 6));
}

TEST_CASE("a new cluster repairs after half an hour, and an upgraded one only once it is told to") {
  CHECK(LedgerDriver().ledger().repair_after() == 30min);
  LedgerDriver old(Rules::k6);
  old.upgrade();
  old.send({}, TermStart{Term(2), ClusterId(uuid_of(7))});
  CHECK(old.ledger().repair_after() == 0ms);

  REQUIRE(old.tell({}, SetReplicas{0, 5min}).ok());
  CHECK(old.ledger().replicas() == 1);
  REQUIRE(old.tell({}, SetReplicas{3}).ok());
  old.restart();
  CHECK(old.ledger().repair_after() == 5min);
}

TEST_CASE_METHOD(Moves, "a drain is refused if it would leave fewer managers than copies") {
  REQUIRE(tell({}, SetReplicas{3}).ok());
  CHECK(drain(a).ok());
  CHECK(drain(a).ok());
  CHECK(drain(b).code() == kConflict);
  CHECK(tell({}, SetManager{.name = "nobody", .draining = true}).code() == kNotFound);
  CHECK(tell(b.incarnation, SetManager{.name = a.name, .draining = false}).code() == kDenied);
  CHECK(tell({}, PlaceCopy{b.shard, a.store}).code() == kConflict);
}

TEST_CASE_METHOD(Moves,
                 "a manager stays online while its shard is replaced, unless it falls silent") {
  REQUIRE(drain(a).ok());
  CHECK(placed().group.closing);
  CHECK(view_of_a().online);
  TestManager silent = a;
  if (GENERATE(false, true)) {
    silent = with_next_shard(a);
    CHECK(effects().presence.empty());
    stop(a);  // late, and about the earlier shard
    CHECK(view_of_a().online);
  }

  stop(silent);

  CHECK_FALSE(view_of_a().online);
}

TEST_CASE_METHOD(Moves, "a running manager can be removed once it is drained, and its tasks stay") {
  REQUIRE(drain(a).ok());
  const TestManager waiting = with_next_shard(a);
  CHECK(tell({}, PlaceCopy{waiting.shard, b.store}).code() == kConflict);
  CHECK(tell({}, Remove{a.name}).code() == kConflict);
  move_to_b();
  restart();
  CHECK(view_of_a().drained);

  REQUIRE(tell({}, Remove{a.name}).ok());

  CHECK(placed().view.moved_to == b.name);
  attach(c, 1);
  demand(c, 1, 1);
  CHECK(grants().at(0).task == task(1));
}

TEST_CASE_METHOD(Moves, "a draining manager's next shard takes tasks only after a cancel") {
  REQUIRE(drain(a).ok());
  const TestManager waiting = with_next_shard(a);
  CHECK(enroll(waiting).awaits_copies);

  REQUIRE(drain(a, false).ok());

  CHECK(enroll(waiting).shard == waiting.shard);
  CHECK_FALSE(enroll(waiting).awaits_copies);
}

TEST_CASE_METHOD(Moves, "of two voters, one leads alone only with a newer roster") {
  REQUIRE(place(b, a.store).ok());
  REQUIRE(leads(b, roster("VV", 3, 2)) == kOk);
  Lead old_directory = roster("VS", 9, 2);
  old_directory.roster_version = 2;

  CHECK(leads(a, old_directory) == kConflict);
  CHECK(leads(b, roster("-V", 4, 2)) == kOk);
}

TEST_CASE_METHOD(Moves, "a moved shard goes with its last holder, although its owner is left") {
  move_to_b();
  stop(b);

  REQUIRE(tell({}, Remove{b.name}).ok());

  CHECK(state(task(1)) == TaskState::kQuarantined);
  CHECK(with_next_shard(a).shard != a.shard);
}

TEST_CASE_METHOD(Moves, "a move can be undone, and a target that never joined is forgotten") {
  REQUIRE(place(b, a.store).ok());

  REQUIRE(place(a, b.store).ok());

  CHECK(placed().group.copies.size() == 1);
  CHECK(placed().group.in(a.store)->wanted);
  CHECK(tell({}, PlaceCopy{a.shard, {}, a.store}).code() == kConflict);
}

TEST_CASE("below level 7 a single copy does not move") {
  Moves world(Rules::k6);

  CHECK(world.place(world.b, world.a.store).code() == kConflict);
}

}  // namespace moves_test
