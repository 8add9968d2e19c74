// Runs: folding and unfolding them, their bytes, and who gets them from a manager.
#include "common/base/wire/wire_ledger.h"
#include "manager/service/consume/tasks_frame.h"
#include "manager/service/peers/fetched_frame.h"
#include "tests/formats/hex_lines.h"
#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

// Returns 300 values that mostly continue each other. `disturb` changes some.
template <class Value, class Disturb>
std::vector<Value> mostly_alike(Value next, Random& random, Disturb disturb) {
  std::vector<Value> values;
  for (int i = 0; i < 300; ++i) {
    disturb(values.emplace_back(next), random.below(50));
    advance_in_run(next, 1);
  }
  return values;
}

template <class Message, class Value, class Count>
void check_runs_equal_singles(const std::vector<Value>& values, Value (*read)(const Message&),
                              Count count) {
  google::protobuf::RepeatedPtrField<Message> singles;
  google::protobuf::RepeatedPtrField<Message> runs;
  add_items(values, false, &singles);
  add_items(values, true, &runs);
  CHECK(runs.size() < singles.size());
  REQUIRE(count(runs).value() == values.size());
  std::vector<Value> unfolded;
  for (const Message& run : runs) unfold_run(read(run), run_size(run), unfolded);
  for (std::size_t i = 0; i < values.size(); ++i) {
    Message again;
    to_wire(unfolded[i], &again);
    REQUIRE(again.SerializeAsString() == singles.Get(static_cast<int>(i)).SerializeAsString());
  }
}

Grant fresh_grant(std::uint64_t number) {
  return from_wire<Grant>(NodeWorld::grant(number, NodeWorld::task(number)));
}

v1::Operations run_of_acks(std::uint32_t count) {
  v1::Operations message;
  to_wire(Operation{.seq = OpSeq(1), .task = NodeWorld::task(1), .token = Token(1001)},
          message.add_operation());
  message.mutable_operation(0)->set_count(count);
  return message;
}

TEST_CASE("runs unfold to the single items that they were folded from", "[runs]") {
  const std::uint64_t seed = GENERATE(range(1U, 9U));
  CAPTURE(seed);
  Random random(seed);
  // The ids pass their ends, where a run must break.
  const Operation ack{.seq = OpSeq(UINT64_MAX - 50),
                      .task = NodeWorld::task(kOffsetMax - 100),
                      .token = Token(UINT64_MAX - 150)};
  const auto operations = mostly_alike(ack, random, [](Operation& one, std::uint64_t how) {
    if (how == 0) one.kind = OperationKind::kNack;
    if (how == 1) one.wants_next = true;
    if (how == 2) one.result = {ShardId(1), Lsn(2), 3};
    if (how == 3) one.on_failed_child = FailurePolicy::kWait;
    if (how == 4) one.seq = one.seq.next();
    if (how == 5) one.token = one.token.next();
    if (how == 6) one.task = NodeWorld::task(7);
  });
  check_runs_equal_singles(operations, from_wire<Operation, v1::LedgerOperation>,
                           [](const auto& runs) { return count_operations(runs); });

  const auto outcomes =
      mostly_alike(OperationOutcome{ack.seq}, random, [](OperationOutcome& one, std::uint64_t how) {
        if (how == 0) one.code = ErrorCode::kNotFound;
        if (how == 1) one.message = "why";
        if (how == 2) one.finished_unknown = true;
        if (how == 3) one.seq = one.seq.next();
      });
  check_runs_equal_singles(outcomes, operation_outcome_from_wire<v1::OperationOutcome>,
                           [](const auto& runs) { return count_outcomes(runs); });

  const auto grants =
      mostly_alike(fresh_grant(kOffsetMax - 100), random, [](Grant& one, std::uint64_t how) {
        if (how == 0) ++one.session.lo;
        if (how == 1) one.conn_epoch = ConnEpoch(2);
        if (how == 2) one.number = one.number.next();
        if (how == 3) one.line = LineId(2);
        if (how == 4) one.task = NodeWorld::task(7);
        if (how == 5) one.token = one.token.next();
        if (how == 6) one.attempt = 2;
        if (how == 7) one.lease = kLeaseMin;
        if (how == 8) one.expiries = 1;
        if (how == 9) one.checkpoint = {ShardId(1), Lsn(2), 3};
        if (how == 10) one.percent = 50;
        if (how == 11) one.progress = "half";
      });
  check_runs_equal_singles(grants, from_wire<Grant, v1::Grant>,
                           [](const auto& runs) { return count_grants(runs, kBatchItemsMax); });
}

TEST_CASE("runs have these bytes on the wire", "[runs]") {
  const auto hex = [](const std::string& bytes) {
    std::string text = to_hex_lines(bytes);
    std::erase(text, '\n');
    return text;
  };
  FakeOutbox outbox;
  outbox.runs = true;
  const LogStore::Tasks tasks = {StoredTask("a", TaskOptions()), StoredTask("bc", TaskOptions())};
  const Parcel parcels[] = {{{1, fresh_grant(1)}, tasks[0].value()},
                            {{1, fresh_grant(2)}, tasks[1].value()}};
  TasksFrame frame(outbox, 100);
  for (const Parcel& parcel : parcels) REQUIRE(frame.add(parcel));
  frame.send(/*uid_base=*/0);
  CHECK(hex(outbox.sent.at(0).metadata) ==
        "080112220801100119010000000050000021e903000000000000280130b0ea01680272020102");
  CHECK(outbox.sent[0].payload == "abc");
  FetchedWriter fetched(100, true);
  fetched.add(tasks);
  fetched.send({outbox, 1, 1});
  CHECK(hex(outbox.sent.at(1).metadata) == "0a06280232020102");
  CHECK(hex(run_of_acks(2).SerializeAsString()) ==
        "12190801100119010000000050000021e903000000000000900102");
  v1::OperationsDone done;
  to_wire(OperationsOutcome{{{OpSeq(1)}, {OpSeq(2)}}}, &done, true);
  CHECK(hex(done.SerializeAsString()) == "0a0408012802");
  v1::ChannelGrants grants;
  add_items(std::vector{fresh_grant(1), fresh_grant(2)}, true, grants.mutable_grant());
  CHECK(hex(grants.SerializeAsString()).ends_with("380140b0ea016802"));
}

TEST_CASE("a run of deliveries ends where the options that a consumer sees change", "[runs]") {
  FakeOutbox outbox;
  outbox.runs = GENERATE(false, true);
  const Parcel parcels[] = {{{1, fresh_grant(1)}, {"a", {.type = "mail"}}},
                            {{1, fresh_grant(2)}, {"b", {.max_attempts = 2, .type = "mail"}}},
                            {{1, fresh_grant(3)}, {"c", {.type = "fax"}}}};
  TasksFrame frame(outbox, 14);
  for (const Parcel& parcel : parcels) REQUIRE(frame.add(parcel));
  CHECK_FALSE(frame.add(parcels[0]));
  frame.send(/*uid_base=*/0);
  const v1::Tasks sent = outbox.messages<v1::Tasks>().at(0);
  REQUIRE(sent.delivery_size() == (outbox.runs ? 2 : 3));
  CHECK(sent.delivery(0).count() == (outbox.runs ? 2 : 0));
  CHECK(sent.delivery(0).length() == 1);
  CHECK(sent.delivery().rbegin()->options().type() == "fax");
}

TEST_CASE("a peer reads the same tasks with and without runs", "[runs]") {
  const bool runs = GENERATE(false, true);
  LogStore::Tasks tasks = {
      StoredTask("a", TaskOptions()),   StoredTask("", TaskOptions()),
      StoredTask("bc", TaskOptions()),  Status(ErrorCode::kDataLoss, ""),
      StoredTask("d", TaskOptions()),   StoredTask("e", {.priority = 9}),
      StoredTask("f", {.priority = 9}), StoredTask(std::string(100, 'g'), {.priority = 9}),
      StoredTask("h", {.priority = 9})};
  FakeOutbox outbox;
  FetchedWriter writer(100, runs);
  writer.add(tasks);
  writer.send({outbox, 1, 1});
  tasks[7] = Status(ErrorCode::kRetryLater, "it does not fit");
  v1::PeerFetched message = outbox.messages<v1::PeerFetched>().at(0);
  CHECK(message.item_size() == (runs ? 6 : 9));
  FetchedReader reader(message, outbox.sent[0].payload);
  REQUIRE(reader.check(9).ok());
  const LogStore::Tasks read = reader.tasks();
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    REQUIRE(read.at(i).status().code() == tasks[i].status().code());
    if (!tasks[i].ok()) continue;
    CHECK(read[i].value().payload() == tasks[i].value().payload());
    CHECK(read[i].value().options() == tasks[i].value().options());
  }

  CHECK_FALSE(reader.check(8).ok());
  CHECK_FALSE(reader.check(10).ok());
  CHECK_FALSE(FetchedReader(message, "short").check(9).ok());
  message.mutable_item(0)->set_count(runs ? 4 : UINT32_MAX);
  CHECK_FALSE(reader.check(10).ok());
}

TEST_CASE_METHOD(NodeWorld, "a frame with a bad run of acks is refused as a whole", "[runs]") {
  center.start();
  start_registered();
  const auto consumer = client();
  consume(*consumer);
  v1::Operations message = run_of_acks(2);
  v1::Operation& run = *message.mutable_operation(0);
  std::string_view payload;
  SECTION("too long") { run.set_count(UINT32_MAX); }
  SECTION("too many together") { message.MergeFrom(run_of_acks(1023)); }
  SECTION("not acks") { run.set_kind(v1::NACK); }
  SECTION("beyond the last seq") { run.set_seq(UINT64_MAX); }
  SECTION("beyond the last token") { run.set_token(UINT64_MAX); }
  SECTION("into the next shard") { run.set_task(task(kOffsetMax).value()); }
  SECTION("with a result") {
    run.set_length(1);
    payload = "r";
  }
  consumer->say(v1::OPERATIONS, 50, message, {&payload, 1});
  CHECK(consumer->await_message<v1::Error>(v1::ERROR, 50).code() == v1::INVALID_ARGUMENT);
  CHECK(metrics().operations == 0);
}

TEST_CASE_METHOD(NodeWorld, "runs beyond a session's limit are not unfolded", "[runs]") {
  center.start();
  start_registered();
  const auto consumer = client();
  consume(*consumer);
  center.silent = {v1::Command::kOperations};
  // Behind a result, the runs wait for the disk instead of the center.
  const std::string_view result = GENERATE(as<std::string_view>(), "", "r");
  v1::Operations first = run_of_acks(1);
  first.mutable_operation(0)->set_length(static_cast<std::uint32_t>(result.size()));
  consumer->say(v1::OPERATIONS, 50, first, {&result, 1});
  for (std::uint64_t request = 51; request <= 54; ++request)
    consumer->say(v1::OPERATIONS, request, run_of_acks(1024));
  CHECK(consumer->await_message<v1::Error>(v1::ERROR, 54).code() == v1::RETRY_LATER);
  CHECK(metrics().operations == 1 + 3 * 1024);
}

TEST_CASE_METHOD(NodeWorld, "a run is resent as single acks to a center without runs", "[runs]") {
  center.takes_runs = true;
  center.start();
  start_registered();
  const auto consumer = client();
  consume(*consumer);
  center.silent = {v1::Command::kOperations};
  consumer->say(v1::OPERATIONS, 50, run_of_acks(3));
  until([&] { return center.count(v1::Command::kOperations) == 1; });
  CHECK(center.last(v1::Command::kOperations).operations().operation(0).count() == 3);

  center.takes_runs = false;
  center.silent.clear();
  center.drop_connections();
  CHECK(consumer->await_message<v1::OperationsDone>(v1::OPERATIONS_DONE, 50).outcome_size() == 3);
  CHECK(center.last(v1::Command::kOperations).operations().operation_size() == 3);
}

TEST_CASE_METHOD(NodeWorld, "each grant of a run has its own fate", "[runs]") {
  center.start();
  start_registered();
  const auto consumer = client();
  produce(*consumer, 1, {"a", "b"});
  consume(*consumer);
  v1::Grant run = grant(1, task(1));
  run.set_count(3);  // The third task does not exist.
  center.grant(run);
  CHECK(consumer->await_message<v1::Tasks>(v1::TASKS).delivery_size() == 2);
  CHECK(consumer->await_message<v1::Tasks>(v1::TASKS).died(0) == 3);
  until([&] { return center.count(v1::Command::kGiveBack) == 1; });
  CHECK(center.last(v1::Command::kGiveBack).give_back().token() == 1003);

  run.set_count(UINT32_MAX);
  center.grant(run);
  until([&] { return metrics().center_connections == 2; });
  CHECK(center.count(v1::Command::kGiveBack) == 1);
}

}  // namespace
}  // namespace baton::manager
