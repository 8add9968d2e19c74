// Tests of garbage collection and of the audit that checks it.
#include "common/storage/data_dir.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

class GarbageWorld : public NodeWorld {
 public:
  GarbageWorld() {
    center.feature_level = 1;  // The log is in LevelDB. SegmentWorld has the other kind.
    center.start();
    start_registered();
    worker = client();
  }

  // Fills more than one stretch of the log, so that the first is closed.
  void fill() {
    const std::vector<std::string> payloads(800, std::string(256, 'x'));
    for (std::uint64_t i = 0; i < 26; ++i) {
      v1::Produce request = produce_request(1 + i * 800, payloads);
      request.set_resolved_below(1 + i * 800);
      const std::vector<std::string_view> pieces(payloads.begin(), payloads.end());
      worker->say(v1::PRODUCE, 100 + i, request, pieces);
      REQUIRE(worker->await_message<v1::Produced>(v1::PRODUCED, 100 + i).run(0).code() == v1::OK);
    }
    until([this] { return center.created_hi == 26 * 800 + 1; });
  }
  // Makes the ledger report only the first offset of each queried range as live.
  void only_first_lives() {
    center.on_live = [this](const v1::Live& asked) {
      v1::LiveAnswer answer;
      answer.set_created_hi(center.created_hi);
      if (asked.from() < asked.to()) {
        answer.add_first(asked.from());
        answer.add_count(1);
      }
      for (int i = 0; i < asked.result_size(); ++i) answer.add_result_live(false);
      return answer;
    };
  }
  // Grants the task and returns its payload, or an empty string if the grant is given back.
  std::string payload_of(std::uint64_t number, TaskId task) {
    center.grant(grant(number, task));
    return worker->await(v1::TASKS).payload;
  }

  std::unique_ptr<ScriptedConnection> worker;
};

TEST_CASE_METHOD(GarbageWorld,
                 "a finished stretch is collected, and its live tasks are still served") {
  only_first_lives();
  fill();
  until([this] { return !center.lives.empty(); });
  run_for(std::chrono::seconds(5));
  CHECK(center.lives.front().from() == 1);
  // Each offset is queried once, and never the record that the next registration needs.
  for (std::size_t i = 1; i < center.lives.size(); ++i) {
    CHECK(center.lives[i].from() != center.lives[0].from());
  }
  for (const v1::Live& asked : center.lives) CHECK(asked.to() < center.created_hi);

  consume(*worker);
  CHECK(payload_of(1, task(1)) == std::string(256, 'x'));
  CHECK(payload_of(2, task(2)).empty());
  until([this] { return center.count(v1::Command::kGiveBack) > 0; });
  CHECK(center.last(v1::Command::kGiveBack).give_back().reason() == v1::DAMAGED);

  kill();
  start_registered();
  CHECK(center.last(v1::Command::kRegister).register_().crc_below() != 0);
}

TEST_CASE_METHOD(GarbageWorld, "a live task that a collection dropped is reported") {
  std::uint64_t live_task = 0;
  center.on_live = [&](const v1::Live& asked) {
    v1::LiveAnswer answer;
    answer.set_created_hi(center.created_hi);
    if (asked.from() <= live_task && live_task < asked.to()) {
      answer.add_first(live_task);
      answer.add_count(1);
    }
    return answer;
  };
  fill();
  until([this] { return !center.lives.empty(); });
  run_for(std::chrono::seconds(5));
  // Its stretch was dropped completely, so the collector will not ask about it again.
  live_task = 2;

  until([this] { return center.count(v1::Command::kQuarantine) > 0; }, std::chrono::minutes(2));

  CHECK(center.last(v1::Command::kQuarantine).quarantine().offset(0) == 2);
  const std::size_t asked = center.lives.size();
  run_for(std::chrono::minutes(2));
  CHECK(center.lives.size() == asked);
}

// A log of small segments, whose tasks below `done_below` have ended.
class SegmentWorld : public NodeWorld {
 public:
  static constexpr std::uint64_t kFloor = std::uint64_t{1} << 20;

  SegmentWorld() {
    options.stretch_bytes = 64 << 10;
    options.disk_free_min = kFloor;
    start_segments();
    center.on_live = [this](const v1::Live& asked) {
      v1::LiveAnswer answer;
      answer.set_created_hi(center.created_hi);
      if (const std::uint64_t first = std::max(asked.from(), done_below); first < asked.to()) {
        answer.add_first(first);
        answer.add_count(asked.to() - first);
        answer.set_unfinished_bytes(answer.count(0) * (8 << 10));
      }
      answer.set_live_bytes(answer.unfinished_bytes());
      for (int i = 0; i < asked.result_size(); ++i) answer.add_result_live(false);
      return answer;
    };
    center.start();
    start_registered();
    worker = client();
  }
  void start_segments() {
    DurableEnv files(env);
    Random random(1);
    const auto dir = DataDir::open(files, options.data, StoreKind::kManager, random).value();
    REQUIRE(dir->raise_level(*dir->open_store().value()).ok());
  }
  // Produces one stretch of eight tasks. Returns false if they are refused.
  bool store_stretch() {
    const std::vector<std::string> payloads(8, std::string(8 << 10, 'x'));
    return produce(*worker, std::exchange(seq, seq + 8), payloads).run(0).code() == v1::OK;
  }

  void finish_below(std::uint64_t offset) {
    v1::FreedRange& range = *center.freed.add_range();
    range.set_shard(kShard);
    range.set_payloads(true);
    range.set_first(done_below);
    range.set_last(offset - 1);
    range.set_records(offset - done_below);
    range.set_bytes(range.records() * (8 << 10));
    done_below = offset;
  }

  std::uint64_t seq = 1;
  std::uint64_t done_below = 1;
  std::unique_ptr<ScriptedConnection> worker;
};

TEST_CASE_METHOD(SegmentWorld, "a stretch is collected as soon as its last task ends") {
  for (int i = 0; i < 20; ++i) REQUIRE(store_stretch());
  run_for(std::chrono::seconds(4));
  CHECK(center.lives.size() <= 20);
  center.lives.clear();

  finish_below(8);
  until([this] { return center.freed.range_size() == 0; });
  run_for(Millis(100));
  CHECK(metrics().stretches_collected == 0);
  finish_below(9);
  run_for(Millis(700));
  CHECK(metrics().stretches_collected == 1);
  CHECK(center.lives.size() == 1);
}

TEST_CASE_METHOD(SegmentWorld,
                 "every stretch is asked about once when the center has lost its hints") {
  for (int i = 0; i < 20; ++i) REQUIRE(store_stretch());
  run_for(std::chrono::seconds(4));
  done_below = 81;
  center.freed.set_incomplete(true);
  run_for(std::chrono::seconds(2));
  CHECK(metrics().stretches_collected == 10);
}

TEST_CASE_METHOD(SegmentWorld, "garbage of which no hint tells is found too") {
  for (int i = 0; i < 20; ++i) REQUIRE(store_stretch());
  run_for(std::chrono::seconds(4));
  done_below = 81;
  run_for(std::chrono::seconds(35));
  CHECK(metrics().stretches_collected == 10);
}

TEST_CASE_METHOD(SegmentWorld, "a disk that tasks have filled keeps room for acks, and recovers") {
  env.set_capacity(env.disk().used_bytes() + 3 * kFloor);
  run_for(Millis(300));
  while (store_stretch()) run_for(Millis(300));
  run_for(std::chrono::seconds(1));
  CHECK(env.free_bytes("/") > kFloor / 2);
  CHECK(env.free_bytes("/") < 2 * kFloor);

  consume(*worker);
  v1::Operations operations;
  v1::Operation& ack = *operations.add_operation();
  ack.set_seq(1);
  ack.set_kind(v1::ACK);
  ack.set_task(task(1).value());
  ack.set_token(9);
  ack.set_length(100'000);
  const std::string result(ack.length(), 'r');
  const std::string_view pieces[] = {result};
  worker->say(v1::OPERATIONS, 60, operations, pieces);
  CHECK(worker->await_message<v1::OperationsDone>(v1::OPERATIONS_DONE, 60).outcome(0).code() ==
        v1::OK);
  CHECK_FALSE(store_stretch());

  finish_below(seq);
  run_for(std::chrono::seconds(5));
  CHECK(env.free_bytes("/") > 2 * kFloor);
  CHECK(store_stretch());
}

TEST_CASE_METHOD(GarbageWorld, "a stale answer collects nothing") {
  only_first_lives();
  center.answers_behind = 1;
  fill();
  until([this] { return !center.lives.empty(); });
  run_for(std::chrono::seconds(3));
  consume(*worker);
  CHECK(payload_of(1, task(2)) == std::string(256, 'x'));
}

TEST_CASE_METHOD(GarbageWorld, "a mostly live stretch is not collected") {
  center.on_live = [this](const v1::Live& asked) {
    v1::LiveAnswer answer;
    answer.set_created_hi(center.created_hi);
    answer.add_first(asked.from());
    answer.add_count((asked.to() - asked.from()) / 2);
    return answer;
  };
  fill();
  until([this] { return !center.lives.empty(); });
  run_for(std::chrono::seconds(3));
  consume(*worker);
  CHECK(payload_of(1, TaskId(ShardId(kShard), Offset(center.lives[0].to() - 1))) ==
        std::string(256, 'x'));
}

TEST_CASE_METHOD(GarbageWorld,
                 "a result whose ack was given up is settled a minute later, not before") {
  produce(*worker, 1, {"a"});
  consume(*worker);
  center.stop();
  run_for(std::chrono::milliseconds(100));
  v1::Operations operations;
  v1::Operation& ack = *operations.add_operation();
  ack.set_seq(1);
  ack.set_kind(v1::ACK);
  ack.set_task(task(1).value());
  ack.set_token(1001);
  ack.set_length(4);
  const std::string_view result[] = {"done"};
  worker->say(v1::OPERATIONS, 60, operations, result);
  run_for(std::chrono::milliseconds(100));
  worker->hang_up();
  run_for(std::chrono::seconds(1));
  center.start();

  run_for(std::chrono::seconds(50));
  CHECK(center.settled.empty());
  run_for(std::chrono::seconds(15));
  REQUIRE(center.settled.size() == 1);
  CHECK(center.settled[0].task() == task(1).value());
  CHECK(center.settled[0].token() == 1001);
  CHECK(center.settled[0].kind() == v1::RECORD_RESULT);
  CHECK(center.settled[0].shard() == kShard);
}

}  // namespace
}  // namespace baton::manager
