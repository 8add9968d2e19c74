// Tests a PayloadLog as one of several copies: what it sends to another, and how it is repaired.
#include <string>
#include <vector>

#include "common/storage/log/batch_log_meta.h"
#include "manager/storage/records/payload_keys.h"
#include "tests/support/catch.h"
#include "tests/support/payload_log_rig.h"

namespace baton::manager::payload_copy_test {

using testing::Medium;
using testing::PayloadLogRig;

const ShardId kShard(7);

// Its first stretch has `tasks` tasks of a producer in batch 1, and a result in batch 2.
struct Copy : PayloadLogRig {
  explicit Copy(std::size_t tasks, Medium medium = Medium::kSegments) : PayloadLogRig(medium) {
    options().cache_bytes = 0;
    options().stretch_bytes += tasks * 64;
    options().copy = tasks == 0;
    open();
    if (tasks == 0) return;
    std::vector<std::string> payloads;
    for (std::size_t i = 1; i <= tasks; ++i) payloads.push_back("task " + std::to_string(i));
    append({.queue = "q",
            .options = {},
            .taken = {},
            .producer = ProducerId(Uuid{1, 2}),
            .seq = ProducerSeq(1),
            .maybe_at = {}},
           payloads);
    settle();
    result.lsn = log().append_result({result.task, result.token, result.kind, "outcome"});
    settle();
    fill_stretch();
    KvBatch changes;
    REQUIRE(log().become_copy(changes).ok());
    REQUIRE(store().write(changes).ok());
    options().copy = true;
    reopen();
  }

  void keep(const std::vector<Offset>& live) {
    REQUIRE(collect(log().closed_stretches(1).at(0), live, {result}).ok());
  }
  Result<StretchTransfer::Part> part(Lsn from, const std::string& after = "") {
    Result<StretchTransfer::Part> answer = Status(ErrorCode::kRetryLater, "no answer came");
    log().transfer().read_part(
        from, after, [&](Result<StretchTransfer::Part> read) { answer = std::move(read); });
    settle();
    return answer;
  }
  // Takes the next part of a collected stretch, as CatchUp does. Returns its last key.
  std::string take(const StretchTransfer::Part& part) {
    std::optional<StretchRecord> whole;
    if (part.content.is_last) whole = log().trim_to_follow(part.stretch).value();
    log().transfer().store_part(part.content, whole,
                                [](const Status& stored) { CHECK(stored.ok()); });
    settle();
    if (!whole) return part.content.keys.back();
    KvBatch changes;
    log().put_stretch(*whole, changes);
    REQUIRE(store().write(changes).ok());
    log().skip(*whole);
    return "";
  }
  // Null stands for a copy that is away.
  void repair_from(Copy* other) {
    log().repairer().set_fetch([this, other](const auto& keys,
                                             const std::function<void(bool)>& done) {
      if (other == nullptr) return done(false);
      other->log().transfer().read_survivors(keys, [this, done](const Result<StretchPart>& found) {
        log().transfer().store_part(found.value(), {},
                                    [done](const Status& stored) { done(stored.ok()); });
      });
      other->settle();
    });
  }
  std::vector<Offset> damaged() {
    REQUIRE(log().take_damaged().empty());  // It asks the others first.
    settle();
    return log().take_damaged();
  }

  ResultRecordId result{TaskId(kShard, Offset(1)), Token(5), RecordKind::kResult, {}};
};

TEST_CASE("a stretch that has its batches is sent as those, from any of them on") {
  Copy source(3, GENERATE(Medium::kLevelDb, Medium::kSegments));
  const Lsn last = source.log().base().last;

  const StretchPart part = source.part(Lsn(2)).value().content;

  REQUIRE(part.values.size() == last.value() - 1);
  CHECK(check_batch(kShard.value(), last, part.values.back()).value().crc ==
        source.log().base().chain);
  CHECK_FALSE(source.part(last.next()).value().stretch.last);
}

TEST_CASE("a copy takes only the batch that follows its last, and knows no end before it is told") {
  Copy source(3);
  Copy target(0);
  const auto batch = [&](Lsn lsn) {
    return std::make_shared<const StoredBatch>(
        BatchReader(source.store(), kShard.value()).get(lsn).value());
  };

  CHECK(target.log().take(batch(Lsn(2)), true).code() == ErrorCode::kDataLoss);
  CHECK(target.log().take(batch(Lsn(1)), true).ok());

  CHECK(target.log().durable_end() == Offset(4));
  CHECK(target.read(Offset(4)).status().code() == ErrorCode::kUnavailable);
  target.log().set_knows_end(true);
  CHECK(target.read(Offset(4)).status().code() == ErrorCode::kNotFound);
}

TEST_CASE("a collected stretch is sent as its dedup records and survivors") {
  Copy source(3);
  source.keep({Offset(2)});
  Copy target(0);

  target.take(source.part(Lsn(1)).value());
  if (GENERATE(false, true)) target.reopen();

  CHECK(target.read(Offset(2)).value() == "task 2");
  CHECK(target.read(Offset(3)).status().code() == ErrorCode::kNotFound);
  CHECK(target.read_record(source.result).value().bytes == "outcome");
  CHECK(target.log().base().chain == source.log().base().chain);
  std::uint32_t known = 0;
  CHECK(target.log().recent_runs([&](const StoredRun& run) { known += run.count; }).ok());
  CHECK(known == 3);
}

TEST_CASE(
    "a transfer goes on after a power cut, and keeps no survivor that was collected meanwhile") {
  constexpr std::uint64_t kTasks = 1024;
  Copy source(kTasks);
  std::vector<Offset> all;
  for (std::uint64_t i = 1; i <= kTasks; ++i) all.emplace_back(i);
  source.keep(all);
  Copy target(0);

  const std::string after = target.take(source.part(Lsn(1)).value());
  target.die(true);
  target.open();
  CHECK(target.log().durable_end() == Offset(1));
  source.keep({Offset(1), Offset(kTasks)});
  const StretchTransfer::Part rest = source.part(Lsn(1), after).value();
  target.take(rest);

  CHECK(rest.content.keys.size() == 1);
  CHECK(target.read(Offset(1)).value() == "task 1");
  CHECK(target.read(Offset(kTasks)).value() == "task 1024");
  CHECK(target.keys_of_kind(after[0]) == 2);
}

TEST_CASE("a copy refuses a stretch that does not follow its own, and a key of another shard") {
  Copy source(3);
  source.keep({Offset(2)});
  StretchRecord later = source.part(Lsn(1)).value().stretch;
  later.first = Lsn(2);
  Copy target(0);

  CHECK(target.log().trim_to_follow(later).status().code() == ErrorCode::kDataLoss);
  for (const std::string& key :
       {survivor_key(ShardId(8), Offset(1)), stretch_key(kShard, Lsn(1))}) {
    Status stored;
    target.log().transfer().store_part({{key}, {"value"}}, {},
                                       [&](const Status& status) { stored = status; });
    target.settle();
    CHECK(stored.code() == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("a damaged record") {
  Copy copy(3);
  Copy other(3);
  copy.spoil(Lsn(1), "task 2");

  SECTION("is fetched while the read waits, and outlives the collection of its stretch") {
    if (GENERATE(false, true)) other.keep({Offset(2)});
    copy.repair_from(&other);
    CHECK(copy.read(Offset(2)).value() == "task 2");
    CHECK(copy.damaged().empty());
    CHECK(copy.log().closed_stretch(Lsn(1)).value().has_damaged_batch);
    copy.keep({Offset(2)});
    copy.reopen();
    CHECK(copy.read(Offset(2)).value() == "task 2");
  }
  SECTION("is not lost while another copy is away") {
    copy.repair_from(nullptr);
    CHECK(copy.read(Offset(2)).status().code() == ErrorCode::kUnavailable);
    CHECK(copy.damaged().empty());
  }
  SECTION("is no loss if it is collected before it could be repaired") {
    copy.repair_from(nullptr);
    REQUIRE(copy.read(Offset(2)).status().code() == ErrorCode::kUnavailable);
    copy.keep({Offset(3)});
    CHECK(copy.damaged().empty());

    copy.log().note_live(Offset(2), 1);  // The ledger still needs it after all.
    CHECK(copy.log().take_damaged() == std::vector{Offset(2)});
  }
  SECTION("is lost if the others lack it too") {
    other.spoil(Lsn(1), "task 2");
    copy.repair_from(&other);
    CHECK(copy.read(Offset(2)).status().code() == ErrorCode::kDataLoss);
    CHECK(copy.damaged() == std::vector{Offset(2)});
  }
  SECTION("is no loss if another copy has collected it as replaced") {
    other.keep({Offset(3)});
    copy.repair_from(&other);
    copy.log().repairer().note_replaced(Offset(2));
    CHECK(copy.read(Offset(2)).status().code() == ErrorCode::kNotFound);
    CHECK(copy.damaged().empty());
  }
  SECTION("is fetched too if it is a result") {
    copy.spoil(Lsn(2), "outcome");
    copy.repair_from(&other);
    CHECK(copy.read_record(copy.result).value().bytes == "outcome");
  }
  SECTION("is not sent to another copy") {
    CHECK(copy.part(Lsn(1)).status().code() == ErrorCode::kDataLoss);
    CHECK(copy.log().closed_stretch(Lsn(1)).value().has_damaged_batch);
  }
}

TEST_CASE("scrubbing finds damage that appears after earlier passes") {
  Copy copy(3);
  Copy other(3);
  copy.repair_from(&other);
  const auto scrub_for_a_minute = [&copy] {
    int steps = 0;
    for (int second = 0; second < 60; ++second) {
      steps += copy.log().verifier().scrub() ? 1 : 0;
      CHECK(copy.log().take_damaged().empty());
      copy.advance(std::chrono::seconds(1));
    }
    return steps;
  };
  CHECK(scrub_for_a_minute() == 1);
  CHECK_FALSE(copy.log().closed_stretch(Lsn(1)).value().has_damaged_batch);

  SECTION("in a task, although that is cached") {
    REQUIRE(copy.read(Offset(2)).ok());
    copy.spoil(Lsn(1), "task 2");
  }
  SECTION("in a result") {
    copy.spoil(Lsn(2), "outcome");
    scrub_for_a_minute();
    CHECK(copy.log().closed_stretch(Lsn(1)).value().has_damaged_batch);
    copy.keep({Offset(2)});
  }
  SECTION("in survivors") {
    copy.keep({Offset(2)});
    KvBatch changes;
    changes.put(survivor_key(kShard, Offset(2)), "damaged");
    changes.put(result_survivor_key(kShard, copy.result), "damaged");
    REQUIRE(copy.store().write(changes).ok());
  }

  scrub_for_a_minute();
  copy.reopen();  // Now it has no cache and no other copy.
  CHECK(copy.read(Offset(2)).value() == "task 2");
  CHECK(copy.read_record(copy.result).value().bytes == "outcome");
}

TEST_CASE("a record whose producer may be damaged is not passed on, and kept only by a sole copy") {
  Copy copy(3);
  std::string producer;
  ByteWriter(producer).uuid(ProducerId(Uuid{1, 2}));
  copy.spoil(Lsn(1), producer);
  const auto offered = [&copy] {
    std::size_t records = 0;
    copy.log().transfer().read_survivors(
        {survivor_key(kShard, Offset(2))},
        [&](const Result<StretchPart>& part) { records = part.value().keys.size(); });
    copy.settle();
    return records;
  };
  CHECK(offered() == 0);
  const bool has_other_voters = GENERATE(false, true);
  copy.log().set_has_other_voters(has_other_voters);

  copy.keep({Offset(2)});

  CHECK(offered() == (has_other_voters ? 0 : 1));
}

TEST_CASE("a result with a damaged envelope is not passed on, and kept only by a sole copy") {
  Copy copy(3, Medium::kLevelDb);
  Copy other(3);
  copy.spoil(copy.result.lsn, kBatchMagic);
  const auto offered = [&copy] {
    std::size_t records = 0;
    copy.log().transfer().read_survivors(
        {result_survivor_key(kShard, copy.result)},
        [&](const Result<StretchPart>& part) { records = part.value().keys.size(); });
    copy.settle();
    return records;
  };
  CHECK(offered() == 0);
  const bool has_other_voters = GENERATE(false, true);
  copy.log().set_has_other_voters(has_other_voters);

  copy.keep({Offset(2)});

  CHECK(offered() == (has_other_voters ? 0 : 1));
  copy.repair_from(&other);
  CHECK(copy.read_record(copy.result).value().bytes == "outcome");
}

TEST_CASE("an erased copy leaves no record, and its shard can begin anew") {
  Copy copy(3, GENERATE(Medium::kLevelDb, Medium::kSegments));
  if (GENERATE(false, true)) copy.keep({Offset(2)});

  KvBatch changes;
  REQUIRE(erase_shard(copy.store(), kShard, changes).ok());
  copy.die(true);
  copy.options().copy = false;
  copy.open();

  for (const std::string& key :
       {stretch_key(kShard, Lsn(1)), dedup_key(kShard, Lsn(1)), survivor_key(kShard, Offset(2)),
        result_survivor_key(kShard, copy.result)})
    CHECK(copy.keys_of_kind(key[0]) == 0);
  CHECK(copy.append("q", {"new"}).lsn == Lsn(1));
  copy.settle();
  copy.reopen();
  CHECK(copy.read(Offset(1)).value() == "new");
}

}  // namespace baton::manager::payload_copy_test
