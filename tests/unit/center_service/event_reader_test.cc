// Tests the library's event readers against real managers and a real center in simulated time.
#include <algorithm>

#include "proto/events.pb.h"

#include "client/embedded.h"
#include "common/base/features.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport.h"
#include "common/net/server.h"
#include "manager/service/event_relay.h"
#include "manager/service/manager_node.h"
#include "tests/support/catch.h"
#include "tests/unit/center_service/center_fixture.h"

namespace event_reader_test {

using namespace baton;
using namespace baton::client;
using namespace std::chrono_literals;
using center::testing::CenterWorld;

namespace {

using Lines = std::vector<std::string>;

struct Host {
  Host(CenterWorld& world, const std::string& name)
      : loop(world.scheduler, name), transport(world.network, loop, name) {}
  sim::SimLoop loop;
  sim::SimTransport transport;
};

struct Manager : Host {
  Manager(CenterWorld& world, const std::string& name, const Address& center) : Host(world, name) {
    manager::ManagerOptions options;
    options.listen = {name, 7101};
    options.centers = {center};
    options.data = "/data";
    options.name = name;
    options.disk_free_min = 1 << 20;
    node = manager::ManagerNode::open(
               {loop, worker, transport, env, world.logger, world.scheduler.random().next()},
               options, [](const Status& status) { FAIL(status.to_string()); })
               .value();
  }
  sim::SimEnv env;
  sim::SimWorker worker{loop, sim::SimWorker::Mode::kMixed};
  std::unique_ptr<manager::ManagerNode> node;
};

// Without features it looks like a 0.1.0 daemon to readers. With the feed feature it answers every
// request with one new event.
struct PlainDaemon final : ServerHandler {
  PlainDaemon(Loop& loop, Transport& transport, const Address& address) {
    ServerOptions options;
    options.listen = address;
    server = Server::open(loop, transport, logger, *this, options).value();
    hello.mutable_cluster()->set_lo(1);
  }
  Result<v1::HelloOk> on_hello(ServerConnection&, const v1::Hello&) override { return hello; }
  Status on_frame(ServerConnection& connection, const Frame& frame) override {
    v1::Follow follow;
    if (frame.type != v1::FOLLOW || !parse_metadata(frame.metadata, follow).ok()) return {};
    v1::Events events;
    events.add_run()->set_count(1);
    events.mutable_cursor()->set_index(follow.after().index() + 1);
    connection.send(v1::EVENTS, frame.request_id, events);
    return {};
  }
  void on_closed(ServerConnection&, const Status&) override {}

  center::testing::CapturingLogger logger;
  v1::HelloOk hello;
  std::unique_ptr<Server> server;
};

struct Cluster : CenterWorld {
  Cluster() {
    REQUIRE(start_center().ok());
    m1.emplace(*this, "m1", options.listen);
    m2.emplace(*this, "m2", options.listen);
    run(1s);
  }
  std::unique_ptr<Client> connect(const Lines& addresses) {
    return open_embedded({user.loop, user.transport, logger},
                         {.managers = addresses, .name = "w", .seed = scheduler.random().next()})
        .value();
  }
  void until(const std::function<bool()>& done, Duration limit = 10s) {
    REQUIRE(scheduler.run_until(done, limit));
  }
  // Produces through m2 and returns the last task's id.
  TaskId produce(std::size_t count, const std::string& type = "") {
    TaskOptions asked;
    asked.type = type;
    std::vector<TaskId> ids;
    for (std::size_t i = 0; i < count; ++i)
      producer->produce("q", "x", asked,
                        [&](const ProduceOutcome& made) { ids.push_back(made.task); });
    until([&] { return ids.size() == count; });
    return ids.back();
  }
  void kill_m1() {
    m1->loop.kill();
    network.crash("m1", sim::Death::kProcess);
    m1.reset();
  }

  std::optional<Manager> m1;
  std::optional<Manager> m2;
  Host user{*this, "user"};
  std::unique_ptr<Client> client = connect({"m1:7101", "m2:7101"});
  std::unique_ptr<Client> of_m2 = connect({"m2:7101"});
  std::unique_ptr<Producer> producer = of_m2->make_producer();
};

// A reader that records what it receives.
struct Witness {
  explicit Witness(Cluster& cluster, const EventOptions& options = {}, Client* through = nullptr) {
    EventHandlers handlers;
    handlers.on_events = [this, &cluster](const EventBatch& batch) {
      batches.push_back(batch);
      events.insert(events.end(), batch.events.begin(), batch.events.end());
      times.resize(events.size(), cluster.user.loop.now());
      for (const auto& [state, count] : batch.skipped) skipped += count;
    };
    handlers.on_link = [this](const Status& status) { links.push_back(status.code()); };
    handlers.on_refused = [this](const Status& status) { refused = status; };
    reader = (through ? *through : *cluster.client).read_events(options, handlers).value();
    cluster.run(100ms);
  }
  Lines lines(bool with_cursors = false) const {
    Lines all;
    for (const Event& event : events) {
      all.push_back(event.cause + " " + event.queue + "/" + event.type + " " + event.consumer +
                    "@" + event.manager);
      if (with_cursors)
        all.back() += " " + to_string(event.cursor) + " " + std::to_string(event.time.ms);
    }
    return all;
  }

  std::vector<EventBatch> batches;
  std::vector<Event> events;
  std::vector<MonoTime> times;
  std::uint64_t skipped = 0;
  std::vector<ErrorCode> links;
  Status refused;
  std::unique_ptr<EventReader> reader;
};

}  // namespace

TEST_CASE("a reader sees a task's transitions and its consumer; its history leaves the start out") {
  Cluster cluster;
  Witness witness(cluster);
  REQUIRE(witness.batches.size() == 1);
  cluster.run(30s);  // The idle ledger's calendar does not advance.
  const WallTime made = cluster.user.loop.wall_now();
  const TaskId task = cluster.produce(1, "mail");
  cluster.run(100ms);
  const auto work = [](const Claim& claim) {
    claim.report_start([claim](const OperationResult&) { claim.ack(); });
  };
  auto consumer = cluster.client->make_consumer({.queues = {"q"}}, {.on_task = work}).value();
  cluster.run(1s);
  consumer.reset();
  cluster.run(1s);

  REQUIRE(witness.lines() == Lines{"created q/mail @m2", "up / w@m1", "granted q/mail w@m1",
                                   "started q/mail w@m1", "ack q/mail w@m1", "down / w@m1"});
  CHECK(std::abs(witness.events[0].time.ms - made.ms) < 100);
  CHECK(witness.events[1].kind == EventKind::kConsumer);
  CHECK(witness.events[4].task == task);
  CHECK(witness.events[4].to == TaskState::kDone);
  CHECK(witness.events[4].token == witness.events[2].token);
  CHECK(Witness(cluster, {.since = {made.ms - 1000}}).lines(true) == witness.lines(true));
  Lines history;
  cluster.client->admin().task_history(task, 10, "", 5s, [&](const Result<HistoryPage>& page) {
    for (const HistoryEvent& event : page.value().events) history.push_back(event.cause);
  });
  cluster.run(1s);
  CHECK(history == Lines{"created", "granted", "ack"});
}

TEST_CASE("a reader that looks back gets one batch from memory and archive, and where to go on") {
  Cluster cluster;
  cluster.produce(5, "old");
  cluster.run(100ms);
  const Witness forwards(cluster);  // From now on the center keeps events in memory.
  cluster.produce(2, "new");
  cluster.run(100ms);

  const Witness latest(cluster, {.queue = "q", .last = 3});
  const std::string old = "created q/old @m2";
  CHECK(latest.lines() == Lines{old, "created q/new @m2", "created q/new @m2"});
  cluster.produce(1, "next");
  cluster.run(100ms);
  REQUIRE(latest.batches.size() == 1);
  const EventBatch& batch = latest.batches.front();
  CHECK(Witness(cluster, {.after = batch.cursor}).lines() == Lines{"created q/next @m2"});
  REQUIRE(batch.before.has_value());
  const Witness older(cluster, {.after = batch.before, .queue = "q", .last = 100});
  CHECK(older.lines() == Lines(4, old));
  CHECK_FALSE(older.batches.at(0).before.has_value());
}

TEST_CASE("a reader goes on through the death of its manager and a power cut of the center") {
  Cluster cluster;
  Witness witness(cluster, {.after = EventCursor()});
  cluster.produce(10);
  cluster.kill_m1();
  cluster.produce(10);
  cluster.run(2s);
  CHECK(witness.links.empty());

  cluster.kill_center(sim::Death::kMachine);
  cluster.until([&] { return !witness.links.empty(); }, 2s);
  cluster.produce(10);
  REQUIRE(cluster.start_center().ok());
  cluster.run(8s);

  CHECK(witness.links == std::vector{ErrorCode::kUnavailable, ErrorCode::kOk});
  CHECK(std::ranges::count(witness.lines(), "created q/ @m2") == 30);
  CHECK(std::ranges::count(witness.lines(), "down / @m1") == 1);
  CHECK(std::ranges::count(witness.events, EventKind::kCenter, &Event::kind) == 2);
  CHECK(Witness(cluster, {.after = EventCursor()}).lines(true) == witness.lines(true));
}

TEST_CASE("a paused reader gets one more batch, and later is told where it fell behind") {
  Cluster cluster;
  Witness witness(cluster);
  witness.reader->pause();
  cluster.produce(1);
  cluster.run(61s);
  cluster.produce(5);
  cluster.run(1s);
  REQUIRE(witness.batches.size() == 2);

  witness.reader->resume();
  cluster.run(1s);
  CHECK(witness.batches.at(2).fell_behind == witness.batches[1].cursor);
  CHECK(witness.events.size() == 6);
}

TEST_CASE("a reader with a rate misses nothing at low traffic, and no second has more") {
  Cluster cluster;
  Witness witness(cluster, {.rate_max = 20});
  const auto traffic = [&](int rounds, std::size_t tasks, Duration pause) {
    for (int i = 0; i < rounds; ++i) {
      cluster.produce(tasks);
      cluster.run(pause);
    }
    cluster.run(2s);
  };
  traffic(2, 18, 1100ms);
  traffic(10, 3, 200ms);
  CHECK(witness.events.size() == 66);
  traffic(50, 40, 100ms);
  CHECK(witness.events.size() + witness.skipped == 2066);
  CHECK(witness.events.size() >= 66 + 90);
  const std::uint64_t skipped = witness.skipped;
  traffic(1, 20, 0s);

  CHECK(witness.skipped == skipped);
  for (std::size_t i = 20; i < witness.times.size(); ++i)
    REQUIRE(witness.times[i] - witness.times[i - 20] >= 1s);
}

TEST_CASE("readers share a connection, a manager limits them, and closing one frees a slot") {
  Cluster cluster;
  const TaskId first = cluster.produce(1);
  cluster.run(100ms);
  std::map<TaskId, std::unique_ptr<EventReader>> readers;
  for (std::uint64_t i = 1; i <= manager::EventRelay::kQuestionsMax; ++i) {
    const TaskId task(first.value() + i);
    const auto leave_when_told = [&readers, task](const EventBatch& batch) {
      if (batch.events.size() == 1 && batch.events[0].task == task) readers.erase(task);
    };
    readers[task] = cluster.client->read_events({.task = task}, {leave_when_told}).value();
  }
  cluster.run(1s);
  Witness late(cluster);
  cluster.run(1s);
  CHECK(late.links == std::vector{ErrorCode::kRetryLater});

  readers.erase(std::prev(readers.end()));
  cluster.run(1s);
  cluster.produce(1000);
  cluster.run(1s);
  CHECK(late.events.size() == 1000);
  CHECK(readers.size() == manager::EventRelay::kQuestionsMax - 1001);
  CHECK(cluster.client->metrics().connections_opened == 1);
}

TEST_CASE("full pages for more readers than a stalled connection holds do not get it cut off") {
  Cluster cluster;
  const Witness first(cluster);
  for (int i = 0; i < 130; ++i) cluster.produce(1, std::string(190, 't') + std::to_string(i));
  cluster.run(100ms);
  std::size_t told = 0;
  const auto count = [&](const EventBatch& batch) { told += batch.events.size(); };
  std::vector<std::unique_ptr<EventReader>> readers(500);  // 30 KB each

  cluster.network.block("m1", "user");
  for (auto& reader : readers)
    reader = cluster.client->read_events({.after = first.batches[0].cursor}, {count}).value();
  cluster.run(300ms);
  cluster.network.heal();

  cluster.until([&] { return told == readers.size() * 130; });
  CHECK(cluster.client->metrics().connections_lost == 0);
}

TEST_CASE("readers are refused for wrong options, a foreign cursor and another cluster") {
  Cluster cluster;
  for (const EventOptions& wrong :
       {EventOptions{.queue = "no name"}, EventOptions{.type = "\xff"},
        EventOptions{.task = TaskId(1)}, EventOptions{.after = EventCursor(), .since = {1}},
        EventOptions{.since = {1}, .last = 1}, EventOptions{.rate_max = 1, .last = 1},
        EventOptions{.last = 1025}}) {
    CHECK(cluster.client->read_events(wrong, {}).status().code() == ErrorCode::kInvalidArgument);
  }
  CHECK_THAT(Witness(cluster, {.after = EventCursor{999, 1}}).refused.message(),
             Catch::Contains("999.1 is beyond this ledger"));

  Host host(cluster, "other");
  PlainDaemon other(host.loop, host.transport, {"other", 7101});
  other.hello.add_feature(std::string(kEventFeed));
  const auto client = cluster.connect({"m1:7101", "other:7101"});
  Witness witness(cluster, {}, client.get());
  cluster.kill_m1();
  cluster.run(1s);
  CHECK(witness.refused.code() == ErrorCode::kConflict);
  CHECK(witness.events.empty());
}

TEST_CASE("a manager or center without the feed is named, and a newer manager is used") {
  Cluster cluster;
  Host host(cluster, "old");
  const PlainDaemon old(host.loop, host.transport, {"old", 7101});
  const Manager of_old_center(cluster, "m3", {"old", 7101});
  const auto refusal = [&](const Lines& managers) {
    const auto client = cluster.connect(managers);
    const Witness witness(cluster, {}, client.get());
    cluster.until([&] { return !witness.refused.ok() || !witness.batches.empty(); });
    return witness.refused.to_string();
  };

  CHECK_THAT(refusal({"old:7101"}),
             Catch::StartsWith("unsupported_version: the manager at old:7101"));
  CHECK_THAT(refusal({"m3:7101"}), Catch::StartsWith("unsupported_version: the center"));
  CHECK(refusal({"old:7101", "m1:7101"}) == "ok");
}

TEST_CASE("a daemon that would ignore `last` or `stream` is named") {
  Cluster cluster;
  Host host(cluster, "old");
  PlainDaemon old(host.loop, host.transport, {"old", 7101});
  old.hello.add_feature(std::string(kEventFeed));
  const Manager of_old_center(cluster, "m3", {"old", 7101});
  for (const char* manager : {"old:7101", "m3:7101"}) {
    for (const EventOptions& options :
         {EventOptions{.last = 1}, EventOptions{.stream = EventStream::kStatus}}) {
      const auto client = cluster.connect({manager});
      const Witness witness(cluster, options, client.get());
      cluster.until([&] { return !witness.refused.ok(); });
      CHECK_THAT(witness.refused.message(), Catch::Contains("events backwards or by stream"));
    }
  }
}

TEST_CASE("a reader of a client with its own thread is paused and ended from another one") {
  AsioLoop loop;
  center::testing::CapturingLogger logger;
  AsioTransport transport(loop, logger);
  PlainDaemon daemon(loop, transport, {"127.0.0.1", 0});
  daemon.hello.add_feature(std::string(kEventFeed));
  std::vector<std::uint64_t> seen;
  const auto client = Client::open({.managers = {daemon.server->address().to_string()}}).value();
  const auto note = [&](const EventBatch& batch) {
    loop.post([&seen, index = batch.cursor.index] { seen.push_back(index); });
  };
  auto reader = client->read_events({}, {note}).value();

  REQUIRE(loop.run_until([&] { return seen.size() >= 10; }, 60s));
  reader->pause();
  reader->resume();
  const std::size_t wanted = seen.size() + 10;
  REQUIRE(loop.run_until([&] { return seen.size() >= wanted; }, 60s));
  reader.reset();
  CHECK(seen.back() == seen.size());
}

TEST_CASE("a cursor of events is INDEX.N or INDEX") {
  CHECK(to_string(parse_event_cursor("12.4096").value()) == "12.4096");
  CHECK(to_string(parse_event_cursor("12").value()) == "12.0");
  for (const char* wrong : {"", ".", "1.", ".1", "1.2.3", "-1", "1 ", "1.4294967296", "5s"})
    CHECK_FALSE(parse_event_cursor(wrong).ok());
}

}  // namespace event_reader_test
