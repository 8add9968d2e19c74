// Tests of single services, driven by typed requests without a ManagerNode or a port.
#include <memory>
#include <string>

#include "proto/events.pb.h"

#include "manager/service/event_relay.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/query_service.h"
#include "tests/support/catch.h"
#include "tests/support/fake_outbox.h"
#include "tests/unit/manager/service/node_world.h"

namespace baton::manager {
namespace {

// What the services depend on: a log, and an open link to a scripted center.
struct ServiceBench {
  ServiceBench() {
    center.has_event_feed = true;
    center.start();
    link.start();
    settle();
    REQUIRE(link.is_open());
  }
  ~ServiceBench() { loop.kill(); }

  void settle() { scheduler.run_for(Millis(300)); }

  sim::SimScheduler scheduler{1};
  sim::SimNetwork network{scheduler};
  LineLogger logger;
  sim::SimEnv env;
  FakeCenter center{scheduler, network, logger};
  sim::SimLoop loop{scheduler, "m1"};
  sim::SimWorker worker{loop, sim::SimWorker::Mode::kDelayed};
  sim::SimTransport transport{network, loop, "m1"};
  Random random{1};
  ManagerMetrics metrics;
  std::shared_ptr<int> alive = std::make_shared<int>();
  ServiceContext context{loop, logger, random, metrics, alive};
  std::unique_ptr<ShardLogs> logs =
      ShardLogs::open({loop, worker, transport, env, logger, 7}, "/data", random, {}).value();
  LogStore& log = *logs->open_shard(ShardId(NodeWorld::kShard)).value();
  CenterLink link{context, transport, *logs, {{"center", 10000}}, 1, {[] {}, [] {}, {}, {}, {}}};
  FakeOutbox outbox;
};

TEST_CASE_METHOD(ServiceBench, "the produce service") {
  CreatedSender sender(context, link, {});
  QueueRules rules(context, link);
  DiskWatch disk(context, *logs, "/data", 0);
  ProduceService service(context, sender, rules, {}, disk, [] { return true; }, {});
  sender.open(log);
  rules.registered();
  disk.look();
  REQUIRE(service.open(log).ok());
  settle();
  v1::Produce produce = NodeWorld::produce_request(1, {"a", "bc"});

  SECTION("confirms tasks once they are durable") {
    REQUIRE(service.on_produce(produce, "abc", {outbox, 3, 50}).ok());
    CHECK(outbox.sent.empty());
    settle();
    CHECK(outbox.messages<v1::Produced>().at(0).run(0).first_task() == NodeWorld::task(1).value());
    CHECK(outbox.sent[0].connection == 3);
    CHECK(outbox.sent[0].request == 50);
  }
  SECTION("refuses at once while much has waited long for the disk, and only then") {
    ProduceService strict(context, sender, rules, {}, disk, [] { return true; },
                          {.overload_bytes = 10, .overload_wait = Duration(0)});
    REQUIRE(strict.open(log).ok());
    const v1::Produce next = NodeWorld::produce_request(3, {"d"});
    REQUIRE(strict.on_produce(produce, "abc", {outbox, 3, 50}).ok());
    REQUIRE(strict.on_produce(next, "d", {outbox, 3, 51}).ok());
    CHECK(outbox.messages<v1::Produced>().at(0).run(0).code() == v1::RETRY_LATER);
    settle();
    REQUIRE(strict.on_produce(next, "d", {outbox, 3, 52}).ok());
    settle();
    CHECK(outbox.messages<v1::Produced>().at(2).run(0).first_task() == NodeWorld::task(3).value());
  }
  SECTION("confirms a surplus late while consumers are crowded, and refuses a larger one") {
    ConsumerLoad load{.claims = {.ending = 1}};
    ProduceService paced(context, sender, rules, {}, disk, [] { return true; },
                         {.surplus = {.allowance = 1}, .consumer_load = [&load] { return load; }});
    REQUIRE(paced.open(log).ok());
    std::uint64_t seq = 1;
    const auto offer = [&](std::size_t tasks) {
      const auto request = NodeWorld::produce_request(seq, std::vector<std::string>(tasks, "a"));
      REQUIRE(paced.on_produce(request, std::string(tasks, 'a'), {outbox, 3, seq}).ok());
      seq += tasks;
    };
    const auto codes = [this] {
      std::vector<v1::ErrorCode> all;
      for (const auto& answer : outbox.messages<v1::Produced>())
        all.push_back(answer.run(0).code());
      return all;
    };
    offer(1);
    settle();
    load.handed_out = 300;  // 1,000 a second
    offer(190);             // 100 were saved, so the next has to wait for 90
    offer(100);
    offer(1);
    CHECK(codes() == std::vector{v1::OK, v1::RETRY_LATER});
    scheduler.run_for(Millis(80));
    CHECK(log.durable_end() == Offset(292));
    CHECK(codes().size() == 3);
    CHECK_FALSE(paced.idle());
    SECTION("until its time has come") { scheduler.run_for(Millis(20)); }
    SECTION("until the shard changes") { REQUIRE(paced.open(log).ok()); }
    SECTION("until the manager stops") { paced.drain(); }
    CHECK(codes() == std::vector{v1::OK, v1::RETRY_LATER, v1::OK, v1::OK});
    CHECK(metrics.tasks_paced == 100);
    CHECK(logger.count("overloaded, producers are paced") == 1);
    CHECK(paced.idle());
  }
  SECTION("leaves a malformed request to the server") {
    CHECK_FALSE(service.on_produce(produce, "too long", {outbox, 3, 50}).ok());
    CHECK(outbox.sent.empty());
  }
  SECTION("answers an invalid request itself") {
    produce.clear_queue();
    CHECK(service.on_produce(produce, "abc", {outbox, 3, 50}).ok());
    CHECK(outbox.messages<v1::Error>().at(0).code() == v1::INVALID_ARGUMENT);
  }
}

TEST_CASE_METHOD(ServiceBench, "the peer service defers payloads that do not fit into the frame") {
  TaskAttributes attributes;
  attributes.queue = "mail";
  const std::string_view payloads[] = {"first", "second"};
  log.when_durable(log.append_tasks(attributes, payloads).lsn, [](const Status&) {});
  settle();
  const Members members;
  PeerService service(context, *logs, members, kFrameMetadataBytesMax + 8);
  v1::PeerFetch fetch;
  fetch.add_task(NodeWorld::task(1).value());
  fetch.add_task(NodeWorld::task(2).value());
  REQUIRE(service.on_fetch(fetch, {outbox, 1, 50}).ok());
  settle();
  CHECK(outbox.messages<v1::PeerFetched>().at(0).item(1).code() == v1::RETRY_LATER);
  CHECK(outbox.sent[0].payload == "first");
}

TEST_CASE("the cluster's time goes back only when the center says so for a second") {
  using namespace std::chrono_literals;
  Members members;
  const auto told = [&members](std::int64_t ms, Duration at) {
    v1::MembersAnswer answer;
    answer.set_calendar_ms(ms);
    members.update(answer, "m", MonoTime{at});
    return members.calendar(MonoTime{at}).value_or(WallTime()).ms;
  };
  CHECK(told(100'000, 100s) == 100'000);
  CHECK(told(101'000, 160s) == 160'000);  // This answer has waited while the manager was stopped.
  CHECK(told(160'900, 161s) == 160'900);

  CHECK(told(50'000, 162s) == 161'900);
  CHECK(told(50'100, 162'100ms) == 162'000);
  CHECK(told(51'000, 163s) == 51'000);
  CHECK(told(900'000, 164s) == 900'000);
}

TEST_CASE_METHOD(ServiceBench, "the query service limits open queries per connection") {
  const Members members;
  PeerLinks peers(context, transport, *logs, members, [] {});
  RecordSource records(context, *logs, peers);
  QueryService service(context, *logs, link, records, members, /*search=*/nullptr);
  v1::Query query;
  query.mutable_queue_show()->set_queue("mail");
  for (std::uint64_t id = 1; id <= QueryService::kOpenPerConnectionMax + 1; ++id) {
    REQUIRE(service.on_query(query, {outbox, 1, id}).ok());
  }
  REQUIRE(service.on_query(query, {outbox, 2, 1}).ok());
  REQUIRE(outbox.sent.size() == 1);
  CHECK(outbox.sent[0].connection == 1);
  CHECK(outbox.messages<v1::Answer>().at(0).code() == v1::RETRY_LATER);
}

TEST_CASE_METHOD(ServiceBench, "the event relay holds an answer while its connection is behind") {
  EventRelay relay(link);
  outbox.behind.insert(1);
  REQUIRE(relay.on_follow(v1::Follow(), {outbox, 1, 50}).ok());
  settle();
  CHECK(outbox.sent.empty());

  SECTION("and sends it when the connection has caught up") {
    outbox.behind.clear();
    relay.on_drained(1);
    CHECK(outbox.messages<v1::Events>().size() == 1);
  }
  SECTION("and fails it when the manager stops") {
    relay.drain();
    CHECK(outbox.messages<v1::Error>().at(0).code() == v1::UNAVAILABLE);
  }
}

}  // namespace
}  // namespace baton::manager
