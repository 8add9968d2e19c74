// Tests the ledger's record of where the copies of a shard are, and who leads.
#include "tests/unit/center/copies_world.h"

namespace copies_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using enum ErrorCode;

struct Copies : CopiesWorld {
  RegisterOutcome register_copies(const TestManager& m, std::uint64_t life) {
    return ask<RegisterOutcome>({}, Register{m.shard,
                                             m.store,
                                             Epoch(1),
                                             life_of(life),
                                             Offset(1),
                                             Offset(1),
                                             0,
                                             "",
                                             {},
                                             /*keeps_copies=*/true});
  }
  EnrollOutcome enroll(const TestManager& m, ShardId sealed = {}) {
    return ask<EnrollOutcome>({}, Enroll{m.store, m.name, "h:1", sealed});
  }
  Status remove(const TestManager& m) {
    stop(m);
    return tell({}, Remove{m.name});
  }
  // Returns the manager as it is with its next shard.
  TestManager with_new_shard(TestManager m) {
    REQUIRE(register_copies(m, 7).result == RegisterResult::kSealed);
    m.shard = enroll(m, m.shard).shard;
    m.incarnation = register_copies(m, 8).incarnation;
    return m;
  }
  void restore() {
    send({}, TermStart{.term = Term(9), .cluster = {}, .generation = Generation(2)});
  }
};

TEST_CASE("only the first term says how many copies there are, and there is no way back to one") {
  LedgerDriver w;
  w.send({}, TermStart{.term = Term(2), .cluster = {}, .replicas = 3});
  CHECK(w.ledger().replicas() == 1);

  CHECK(w.tell({}, SetReplicas{3}).ok());
  CHECK(w.tell({}, SetReplicas{1}).code() == kConflict);
  w.restart();
  CHECK(w.ledger().replicas() == 3);
}

TEST_CASE_METHOD(Copies,
                 "a manager does not decide where copies are, and the center does not lead") {
  CHECK(tell(a.incarnation, SetReplicas{3}).code() == kDenied);
  CHECK(tell(a.incarnation, PlaceCopy{b.shard, a.store}).code() == kDenied);
  CHECK(tell(a.incarnation, RecoverShard{a.shard, a.store, Offset(1)}).code() == kDenied);
  CHECK(leads({}, roster("VVV", 2, 1)) == kDenied);
}

TEST_CASE_METHOD(Copies,
                 "a copy is placed only at a manager that has none, and no fourth is wanted") {
  CHECK(tell({}, PlaceCopy{ShardId(99), b.store}).code() == kNotFound);
  CHECK(tell({}, PlaceCopy{b.shard, b.store}).code() == kConflict);
  CHECK(tell({}, PlaceCopy{b.shard, store_of(99)}).code() == kConflict);
  CHECK(place(d).code() == kConflict);
  CHECK(place(b, c.store).code() == kConflict);
  CHECK(place(d, store_of(99)).code() == kConflict);
  REQUIRE(remove(d).ok());
  CHECK(place(d, c.store).code() == kConflict);
  CHECK(placed().group.copies.size() == 3);
}

TEST_CASE_METHOD(Copies,
                 "a moved copy is listed until a roster lacks it, and its id never recurs") {
  grow();
  const std::uint64_t old = placed().group.in(c.store)->id;

  REQUIRE(place(d, c.store).ok());
  CHECK(effects().shards_changed);
  REQUIRE(leads(a, roster("VVVV", 2, 4)) == kOk);
  CHECK_FALSE(placed().group.in(c.store)->wanted);
  REQUIRE(leads(a, roster("VV-V", 2, 4)) == kOk);
  CHECK(placed().group.in(c.store) == nullptr);
  restart();
  REQUIRE(place(c, d.store).ok());

  CHECK(placed().group.in(c.store)->id == old + 2);
}

TEST_CASE_METHOD(Copies,
                 "a copy that was moving away is wanted again if its successor is removed") {
  grow();
  const std::uint64_t id = placed().group.in(c.store)->id;
  REQUIRE(place(d, c.store).ok());
  CHECK(place(c).code() == kConflict);
  REQUIRE(remove(d).ok());

  REQUIRE(place(c).ok());

  CHECK(effects().shards_changed);
  const Copy copy = *placed().group.in(c.store);
  CHECK((copy.id == id && copy.wanted && copy.voter));
}

TEST_CASE_METHOD(Copies, "a higher term wins, and only its leader reports") {
  grow();

  CHECK(leads(b, roster("VVV", 3, 5)) == kOk);
  CHECK(leads(b, roster("VVV", 3, 5)) == kOk);
  restart();

  CHECK(placed().server == b.store);
  CHECK(leads(a, roster("VVV", 2, 5)) == kConflict);
  CHECK(leads(c, roster("VVV", 3, 5)) == kConflict);
  CHECK(create(a, 1).status.code() == kNotFound);
  b.shard = a.shard;
  b.epoch = Epoch(3);
  CHECK(create(b, 1).status.ok());
}

TEST_CASE_METHOD(Copies, "no refusal changes or seals a shard with several voters") {
  grow();
  Lead appends = roster("VVV", 3, 4);
  appends.appends = true;
  Lead earlier_copy = roster("VVV", 3, 4);
  earlier_copy.seats[1].id = 77;

  CHECK(leads(b, roster("VVV", 3, 3)) == kDataLoss);
  CHECK(leads(b, roster("VSV", 3, 4)) == kConflict);
  CHECK(leads(b, roster("SVS", 3, 4)) == kConflict);
  CHECK(leads(d, roster("VVV", 3, 4)) == kConflict);
  CHECK(leads(b, appends) == kConflict);
  CHECK(leads(b, earlier_copy) == kConflict);
  stop(a);
  CHECK(start(a, 5).result == RegisterResult::kInUse);  // a directory from before the copies
  CHECK(enroll(a).has_rivals);
  CHECK(tell({}, Seal{a.shard, a.epoch, a.life, Offset(1)}).code() == kConflict);

  CHECK_FALSE(placed().view.sealed);
  CHECK(placed().view.epoch == Epoch(2));
  CHECK(leads(b, roster("VVV", 3, 4)) == kOk);
}

TEST_CASE_METHOD(Copies, "a sole voter with an old term has lost data") {
  REQUIRE(leads(a, roster("VSS", 5, 1)) == kOk);

  CHECK(leads(a, roster("VSS", 4, 1)) == kDataLoss);
}

TEST_CASE_METHOD(Copies, "a shard's tasks are granted until the life of its last leader ends") {
  grow();
  stop(a);
  a.incarnation = register_copies(a, 5).incarnation;
  a.life = life_of(5);
  attach(a, 1);
  demand(a, 1, 1);
  CHECK(grants().empty());

  REQUIRE(leads(b, roster("VVV", 3, 4)) == kOk);
  CHECK(grants().size() == 1);

  stop(a);  // It names the epoch before the keeper's.
  attach(c, 2);
  demand(c, 2, 1);
  CHECK(grants().size() == 1);
  stop(b);
  demand(c, 2, 2);
  CHECK(grants().empty());
}

TEST_CASE_METHOD(Copies,
                 "a shard that is assigned while three copies are wanted waits for three voters") {
  CHECK_FALSE(enroll(a).awaits_copies);
  const TestManager e = manager(5);
  REQUIRE(tell({}, PlaceCopy{e.shard, a.store}).ok());
  REQUIRE(tell({}, PlaceCopy{e.shard, b.store}).ok());
  Lead command{e.shard, Epoch(2), Offset(1), 1, {}};
  const ShardGroup group = ledger().placed_shards().back().group;
  for (const Copy& copy : group.copies)
    command.seats.push_back({copy.id, copy.store, copy.store != b.store});

  REQUIRE(leads(e, command) == kOk);
  CHECK(enroll(e).awaits_copies);
  command.seats.back().voter = true;
  REQUIRE(leads(e, command) == kOk);
  CHECK_FALSE(enroll(e).awaits_copies);
}

TEST_CASE_METHOD(Copies,
                 "the shard of a removed manager keeps its tasks while another has a copy") {
  grow();

  REQUIRE(remove(a).ok());
  CHECK(state(task(1)) == TaskState::kReady);
  CHECK_FALSE(placed().group.in(a.store)->wanted);
  CHECK_FALSE(placed().view.sealed);
  REQUIRE(leads(b, roster("VVV", 3, 6)) == kOk);
  CHECK(placed().missing_from == Offset(6));

  REQUIRE(remove(b).ok());
  CHECK(state(task(1)) == TaskState::kReady);
  REQUIRE(remove(c).ok());
  CHECK(state(task(1)) == TaskState::kQuarantined);
}

TEST_CASE_METHOD(Copies, "a copy that no roster has had does not keep a removed manager's shard") {
  create(a, 1);

  REQUIRE(remove(a).ok());

  CHECK(state(task(1)) == TaskState::kQuarantined);
}

TEST_CASE_METHOD(
    Copies, "a recovered shard is led by the named copy alone, and sealed where that is sound") {
  grow();
  CHECK(tell({}, RecoverShard{ShardId(99), b.store, Offset(3)}).code() == kNotFound);
  CHECK(tell({}, RecoverShard{a.shard, d.store, Offset(3)}).code() == kConflict);

  REQUIRE(tell({}, RecoverShard{a.shard, b.store, Offset(3)}).ok());
  restart();
  CHECK(leads(c, roster("--V", 9, 4)) == kConflict);
  CHECK(leads(b, roster("VVV", 9, 4)) == kConflict);
  CHECK(place(d).code() == kConflict);
  CHECK(with_new_shard(a).shard != a.shard);
  REQUIRE(leads(b, roster("-V-", 1, 9)) == kOk);

  CHECK(placed().missing_from == Offset(3));
  CHECK(state(task(2)) == TaskState::kReady);
  CHECK(state(task(3)) == TaskState::kQuarantined);
  CHECK(placed().group.copies.size() == 1);
  CHECK(place(d).ok());
}

TEST_CASE_METHOD(
    Copies,
    "an empty shard is retired once it is sealed and reported, and its owner has moved on") {
  grow();
  Lead empty = roster("VVV", 3, 5);
  empty.empty = true;
  REQUIRE(leads(b, empty) == kOk);
  CHECK_FALSE(placed().view.removed);
  REQUIRE(remove(a).ok());
  REQUIRE(leads(b, empty) == kOk);
  CHECK_FALSE(placed().view.removed);
  b.shard = a.shard;
  b.epoch = Epoch(3);
  REQUIRE(create(b, 1).status.ok());

  REQUIRE(leads(b, empty) == kOk);

  CHECK(placed().view.removed);
  CHECK(placed().group.copies.empty());
  CHECK(leads(b, empty) == kNotFound);
}

TEST_CASE_METHOD(Copies,
                 "a retired shard leaves no task ready that a restored ledger has brought back") {
  grow();
  Lead empty = roster("VVV", 7, 4);
  empty.empty = true;
  restore();

  REQUIRE(leads(with_new_shard(a), empty) == kOk);

  CHECK(placed().view.removed);
  CHECK(state(task(1)) == TaskState::kQuarantined);
}

TEST_CASE_METHOD(
    Copies, "a restored ledger takes the roster from the leader, and seals at the highest end") {
  grow();
  Lead moved = roster("VV", 7, 6);
  moved.seats.push_back({kGivenMemberIds + 9, d.store, true});
  restore();

  REQUIRE(leads(with_new_shard(d), moved) == kOk);
  CHECK(placed().group.in(c.store) == nullptr);
  CHECK(placed().missing_from == Offset(6));
  moved.term = Epoch(8);
  moved.end = Offset(9);
  const TestManager keeper = with_new_shard(b);
  REQUIRE(leads(keeper, moved) == kOk);
  CHECK(placed().missing_from == Offset(9));

  moved.shard = ShardId(50);  // assigned after the backup
  REQUIRE(leads(keeper, moved) == kOk);
  CHECK(ledger().placed_shards().at(4).view.sealed);
  restart();
}

}  // namespace copies_test
