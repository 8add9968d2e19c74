// Tests the entry that turns the ledger of a backup into that of a new cluster with one copy.
#include "common/base/generations.h"
#include "tests/unit/center/copies_world.h"

namespace baton::center::test::restore_backup_test {
namespace {

struct BackupWorld : CopiesWorld {
  BackupWorld() { grow(); }

  // `b` gets the shard of `a`, with two tasks that the ledger has not heard of. `a` and `d` get nothing.
  RestoreBackup plan() {
    return {ClusterId(uuid_of(8)),
            {{a.shard, b.store, Offset(6)},
             {b.shard, b.store, Offset(1)},
             {c.shard, c.store, Offset(1)},
             {d.shard, c.store, Offset(1)}}};
  }
  Status restore(const RestoreBackup& command) {
    apply({Batch{
        {}, {TermStart{.term = Term(1), .cluster = {}, .generation = Generation(2)}, command}}});
    const Status status = std::get<SimpleOutcome>(effects().batches.at(0).outcomes.at(1)).status;
    restart();
    return status;
  }
  void start_b() {
    b.shard = ask<EnrollOutcome>({}, Enroll{b.store, b.name, "h:1", {}}).shard;
    b.epoch = {};
    REQUIRE(start(b, 77).result == RegisterResult::kRegistered);
  }
  CreatedOutcome b_leads(ShardId shard, Offset end) {
    const LeadSeat seat{copy_ids_of(Generation(2)) + 1, b.store, true};
    return ask<CreatedOutcome>(
        b.incarnation,
        Lead{.shard = shard, .term = Epoch(3), .end = end, .seats = {seat}, .began = end});
  }
};

TEST_CASE_METHOD(BackupWorld,
                 "a restored backup is a new cluster without addresses, drains or empty managers") {
  REQUIRE(tell({}, SetManager{.name = b.name, .draining = true}).ok());
  REQUIRE(restore(plan()).ok());
  CHECK(ledger().cluster() == ClusterId(uuid_of(8)));
  CHECK(ledger().replicas() == 1);
  for (const ManagerView& view : ledger().managers(/*removed_too=*/true)) {
    CHECK(view.address.empty());
    CHECK_FALSE(view.draining);
    CHECK(view.removed == (view.name == a.name || view.name == d.name));
  }
  start_b();
  CHECK(b.shard == first_shard_of(Generation(2)));
  CHECK(create(b, 1).status.ok());
}

TEST_CASE_METHOD(BackupWorld,
                 "the only copy of a restored shard serves all its tasks once it leads") {
  SECTION("at rest") {}
  SECTION("during a move") { REQUIRE(place(d, a.store).ok()); }
  SECTION("during a recovery") {
    REQUIRE(tell({}, RecoverShard{a.shard, c.store, Offset(6)}).ok());
  }
  SECTION("after the removal of its owner") {
    stop(a);
    REQUIRE(tell({}, Remove{a.name}).ok());
  }
  SECTION("with a claim") {
    attach(a, 1);
    demand(a, 1, 1);
    REQUIRE(state(task(1)) == TaskState::kClaimed);
  }
  REQUIRE(restore(plan()).ok());
  start_b();
  attach(b, 2);
  demand(b, 2, 10);
  CHECK(grants().empty());

  REQUIRE(b_leads(a.shard, Offset(6)).created_hi == Offset(4));
  REQUIRE(grants().size() == 3);
  CHECK(generation_of(grants().front().token) == Generation(2));
  const TestManager keeper{b.name, b.store, a.shard, Epoch(3), b.life, b.incarnation};
  REQUIRE(create(keeper, 2).status.ok());
  CHECK(grants().size() == 2);
  CHECK(create(keeper, 1).status.code() == ErrorCode::kConflict);
  CHECK(placed().group.copies.size() == 1);
  CHECK(ledger().replicas() == 1);
}

TEST_CASE_METHOD(BackupWorld, "a restored topic is sealed unless it is to continue") {
  REQUIRE(tell({}, WriteCatalog{{{"topic/t", 0, "settings"}}, a.store}).ok());
  const ShardId topic = ledger().placed_shards().back().view.shard;
  RestoreBackup command = plan();
  command.shards.push_back({topic, b.store, Offset(9)});
  command.continues_topics = GENERATE(false, true);
  REQUIRE(restore(command).ok());
  start_b();
  REQUIRE(b_leads(topic, Offset(9)).status.ok());
  CHECK(ledger().placed_shards().back().view.sealed == !command.continues_topics);
  CHECK_FALSE(ledger().placed_shards().back().group.awaits_copies);
}

TEST_CASE_METHOD(BackupWorld, "a restore that does not fit the ledger is refused") {
  RestoreBackup command = plan();
  CHECK(tell(a.incarnation, command).code() == ErrorCode::kDenied);
  CHECK(tell({}, command).code() == ErrorCode::kConflict);  // No generation begins.
  SECTION("a shard is left out") { command.shards.pop_back(); }
  SECTION("a shard is unknown") { command.shards.push_back({ShardId(9), b.store, Offset(1)}); }
  SECTION("a store is unknown") { command.shards.front().store = store_of(9); }
  CHECK(restore(command).code() == ErrorCode::kConflict);
  CHECK(ledger().cluster() == ClusterId(uuid_of(7)));
  CHECK(placed().group.copies.size() == 3);
}

}  // namespace
}  // namespace baton::center::test::restore_backup_test
