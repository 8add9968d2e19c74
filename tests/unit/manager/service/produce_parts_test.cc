// Tests of the parts of ProduceService: parsing, pending copies, and waiting for the ledger.
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "manager/service/produce/ledger_waits.h"
#include "manager/service/produce/pending_copies.h"
#include "manager/service/produce/produce_request.h"
#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

TEST_CASE("a reused produce request keeps nothing of the previous message") {
  const auto refuse_all = [](const TaskOptions&) { return Status(ErrorCode::kDenied, "no"); };
  v1::Produce moved = NodeWorld::produce_request(1, {"a", "b"});
  moved.set_moved(true);
  moved.add_maybe_at(9);
  ProduceRequest request;
  REQUIRE(read_produce(moved, {"a", "b"}, refuse_all, request).ok());
  CHECK(request.refused.size() == 2);
  CHECK(request.waits(0));

  REQUIRE(read_produce(NodeWorld::produce_request(3, {"c"}), {"c"}, validate_task_options, request)
              .ok());
  CHECK(request.seq_of(0) == ProducerSeq(3));
  CHECK(request.refused.empty());
  CHECK(request.maybe_at.empty());
  CHECK_FALSE(request.waits(0));
}

TEST_CASE("a request with a copy is held until the original is fetched") {
  FakeOutbox outbox;
  std::function<void(Result<StoredTask>)> fetched;
  std::vector<std::string> ready;
  PendingCopies copies([&](TaskId, Duration, auto done) { fetched = std::move(done); },
                       [&](ProduceRequest& done) {
                         ready = {std::string(done.payloads[0]), std::string(done.payloads[1])};
                       },
                       {.requests_max = 1});
  std::string frame = "plain";
  ProduceRequest request;
  request.caller.reply = {outbox, 1, 50};
  request.payloads = {frame, ""};
  request.options.resize(2);
  request.options[1].retry_of = NodeWorld::task(1);
  copies.add(request);
  frame = "other";
  CHECK(copies.is_full());
  CHECK(ready.empty());

  SECTION("and then has all its payloads") {
    fetched(StoredTask("original", TaskOptions()));
    CHECK(ready == std::vector<std::string>{"plain", "original"});
  }
  SECTION("and is dropped if its connection closes") {
    copies.on_closed(1);
    fetched(StoredTask("original", TaskOptions()));
    CHECK(ready.empty());
  }
  CHECK_FALSE(copies.is_full());
}

// Holds one request with a plain item at offset 1 and a waiting item at offset 2.
struct OneLedgerWait {
  OneLedgerWait() {
    ProduceRequest request;
    request.caller.reply = {outbox, 1, 50};
    request.timeout = std::chrono::seconds(1);
    request.options.resize(1);
    const ProduceOutcome outcomes[] = {{.count = 1, .first = NodeWorld::task(1)},
                                       {.count = 1, .first = NodeWorld::task(2), .waits = true}};
    id = waits.add(request, ShardId(NodeWorld::kShard), outcomes);
  }
  void decide() { waits.on_reported(Offset(3), {{Offset(2), NodeWorld::task(77)}}); }
  [[nodiscard]] v1::ProducedRun item(int index) const {
    REQUIRE(outbox.sent.size() == 1);
    return outbox.messages<v1::Produced>().at(0).run(index);
  }

  sim::SimScheduler scheduler{1};
  sim::SimLoop loop{scheduler, "m1"};
  LineLogger logger;
  Random random{1};
  ManagerMetrics metrics;
  std::shared_ptr<int> alive = std::make_shared<int>();
  ServiceContext context{loop, logger, random, metrics, alive};
  FakeOutbox outbox;
  ProduceAnswers answers{context};
  LedgerWaits waits{context, answers};
  LedgerWaits::Id id = 0;
};

TEST_CASE_METHOD(OneLedgerWait, "a waiting request is answered when it is decided and durable") {
  decide();
  CHECK(outbox.sent.empty());
  waits.on_durable(id);
  CHECK(item(0).first_task() == NodeWorld::task(1).value());
  CHECK(item(1).first_task() == NodeWorld::task(77).value());
}

TEST_CASE_METHOD(OneLedgerWait, "a timeout fails only undecided items, and is the only answer") {
  waits.on_durable(id);
  scheduler.run_for(std::chrono::seconds(2));
  CHECK(waits.undecided_items() == 0);
  decide();
  CHECK(item(0).code() == v1::OK);
  CHECK(item(1).code() == v1::DEADLINE_EXCEEDED);
}

TEST_CASE_METHOD(OneLedgerWait, "an abandoned request confirms no item that is not durable") {
  waits.abandon_all("stopping");
  CHECK(item(0).code() == v1::UNAVAILABLE);
  CHECK(item(1).code() == v1::UNAVAILABLE);
}

}  // namespace
}  // namespace baton::manager
