// SessionService and Courier without a server, a center or frames. The test answers for the ledger.
#include "manager/service/consume/session_service.h"

#include "common/base/wire/wire_ledger.h"
#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

// One attached session, on a manager with one empty shard.
class SessionServiceTest {
 public:
  static constexpr ConnectionId kClient = 7;

  SessionServiceTest() {
    REQUIRE(logs->open_shard(task.shard()).ok());
    room.look();
    service.channel_up();
    v1::Attach attach;
    to_wire(AttachSession{session, ConnEpoch(1), {}, "test"}, &attach);
    REQUIRE(service.on_attach(attach, {outbox, kClient, 1}).ok());
    relay.attach_answered(1, {Status(), ConnEpoch(1)});
    settle();
    REQUIRE(outbox.messages<v1::Attached>().size() == 1);
  }
  ~SessionServiceTest() { loop.kill(); }

  void settle() {
    service.changed();
    scheduler.run_for(std::chrono::seconds(1));
  }
  // `payload` belongs to the first operation.
  void submit(const std::vector<Operation>& operations, std::string_view payload = {}) {
    v1::Operations message;
    for (const Operation& operation : operations) to_wire(operation, message.add_operation());
    message.mutable_operation(0)->set_length(static_cast<std::uint32_t>(payload.size()));
    REQUIRE(service.on_operations(message, payload, {outbox, kClient, ++last_request}).ok());
  }
  // The attach is command 1.
  const std::vector<Operation>& forwarded(CommandId id) const {
    return std::get<SessionOperations>(relay.command(id)).operations;
  }

  const SessionId session{Uuid{5, 6}};
  const TaskId task{ShardId(5), Offset(1)};
  std::uint64_t last_request = 1;

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};
  sim::SimEnv env;
  LineLogger logger;
  sim::SimLoop loop{scheduler, "m1"};
  sim::SimWorker worker{loop, sim::SimWorker::Mode::kDelayed};
  sim::SimTransport transport{network, loop, "m1"};
  Random random{1};
  ManagerMetrics metrics;
  std::shared_ptr<int> alive = std::make_shared<int>();
  ServiceContext context{loop, logger, random, metrics, alive};
  std::unique_ptr<ShardLogs> logs =
      ShardLogs::open({loop, worker, transport, env, logger}, "/data", random, {}).value();
  CenterLink link{context, transport, *logs, {{"center", 10000}}, 1, {}};  // Never started.
  Members members;
  PeerLinks peers{context, transport, *logs, members, [] {}};
  RecordSource records{context, *logs, peers};

  FakeOutbox outbox;
  SessionRelay relay;
  ResultWatch results;
  Courier courier{
      context, outbox, *logs, records, relay, kFrameBytesHardMax, [this] { service.changed(); }};
  DiskWatch room{context, *logs, "/data", std::nullopt};
  SessionService service{
      context, outbox, *logs, link, relay, results, courier, room, [] { return true; }};
};

TEST_CASE_METHOD(SessionServiceTest, "an ack waits until the checkpoint before it is durable") {
  submit({{.seq = OpSeq(1), .kind = OperationKind::kSave, .task = task, .checkpoint = true}},
         "state");
  submit({{.seq = OpSeq(2), .task = task}});
  CHECK(relay.unanswered() == 0);
  CHECK_FALSE(service.idle());
  settle();
  REQUIRE(relay.unanswered() == 2);
  CHECK(forwarded(2).at(0).result.bytes == 5);
  CHECK(results.in_doubt(result_key_of(forwarded(2).at(0))));
  CHECK(forwarded(3).at(0).seq == OpSeq(2));
}

TEST_CASE_METHOD(SessionServiceTest, "no checkpoint overtakes one that a full disk has postponed") {
  const auto save = [this](std::uint64_t seq) {
    submit({{.seq = OpSeq(seq), .kind = OperationKind::kSave, .task = task, .checkpoint = true}},
           "state");
    settle();
  };
  env.set_capacity(env.disk().used_bytes() + (1U << 20));
  room.look();
  save(1);
  CHECK(outbox.messages<v1::OperationsDone>().at(0).outcome(0).code() == v1::RETRY_LATER);

  env.set_capacity(std::uint64_t{1} << 40);
  room.look();
  save(2);
  CHECK(relay.unanswered() == 0);
  save(1);
  save(2);
  CHECK(relay.unanswered() == 2);
}

TEST_CASE_METHOD(SessionServiceTest, "local refusals and the ledger's outcomes share one answer") {
  submit({{.seq = OpSeq(1), .task = TaskId()}, {.seq = OpSeq(2), .task = task}});
  REQUIRE(forwarded(2).size() == 1);
  relay.operations_answered(2, {{.seq = OpSeq(2)}});
  settle();
  const auto answers = outbox.messages<v1::OperationsDone>();
  REQUIRE(answers.size() == 1);
  REQUIRE(answers[0].outcome_size() == 2);
  CHECK(answers[0].outcome(0).code() == v1::OK);
  CHECK(answers[0].outcome(1).code() == v1::INVALID_ARGUMENT);
  CHECK(outbox.sent.back().request == last_request);
}

TEST_CASE_METHOD(SessionServiceTest, "options of another kind of operation are not forwarded") {
  submit({{.seq = OpSeq(1), .task = task, .delay = Millis(5), .dead = true, .percent = 200}});
  const Operation& ack = forwarded(2).at(0);
  CHECK_FALSE(ack.delay);
  CHECK_FALSE(ack.dead);
  CHECK_FALSE(ack.percent);
}

TEST_CASE_METHOD(SessionServiceTest, "a delivery waits while its connection is behind") {
  TaskAttributes attributes;
  attributes.queue = "mail";
  const std::string_view payload = "hello";
  logs->active()->append_tasks(attributes, {&payload, 1});
  settle();
  outbox.behind.insert(kClient);
  v1::ChannelGrants grants;
  to_wire(Grant{session, {}, ConnEpoch(1), GrantNumber(1), LineId(1), task, Token(9)},
          grants.add_grant());
  service.on_grants(grants);
  settle();
  CHECK(outbox.messages<v1::Tasks>().empty());

  SECTION("and is sent when the client catches up") {
    outbox.behind.clear();
    courier.go_on(kClient);
    settle();
    CHECK(outbox.sent.back().payload == payload);
  }
  SECTION("and is given back when the connection closes") {
    outbox.close(kClient, Status());
    courier.go_on(kClient);
    settle();
    CHECK(std::get<GiveBack>(relay.command(2)).token == Token(9));
  }
  CHECK(courier.idle());
}

}  // namespace
}  // namespace baton::manager
