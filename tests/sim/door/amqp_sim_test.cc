// Publishers and consumers that speak only AMQP, each at any manager, while daemons are killed.
#include <map>
#include <set>
#include <string>

#include "center/service/center_node.h"
#include "manager/service/manager_parts.h"
#include "tests/sim/door/door_cluster.h"
#include "tests/support/amqp_caller.h"
#include "tests/support/catch.h"
#include "tests/support/draw.h"
#include "tests/support/environment.h"

namespace baton::sim::amqp_sim_test {
namespace {

using namespace baton::amqp;
using testing::amqp_methods;

// Each message goes to `work`, where it is acked or rejected, and to `brief`, where it expires. The
// dead letters of both go to `grave`. Each client also has a temporary queue that gets a copy.
class AmqpRun {
 public:
  explicit AmqpRun(std::uint64_t seed) : world_(seed, SimPlan::draw(seed)) {}

  void run() {
    for (int i = 0; i < 6; ++i)
      world_.scheduler.after(below(random_, kFaultPhase), [this] { strike(); });
    tick();
    REQUIRE(world_.scheduler.run_until([this] { return is_finished(); }, 5min));
    world_.scheduler.run_for(20s);  // shows what comes twice
    for (Client& client : clients_) client.caller->break_off();
    over_ = true;
    world_.scheduler.run_for(15s);

    for (const auto& [way, tasks] : tasks_) CHECK(tasks.size() == 1);
    CHECK(temporary_queues() == 0);
    for (const SimFailure& failure : world_.failures) FAIL_CHECK(failure.what);
  }

  std::set<std::string> seen;  // Events that a set of runs must cover.

 private:
  static constexpr std::size_t kMessages = 30;
  static constexpr Duration kFaultPhase = 10s;

  struct Client {
    std::unique_ptr<testing::AmqpCaller> caller;
    std::weak_ptr<Door> door;
    std::map<std::uint64_t, std::string> unconfirmed;
    std::uint64_t published = 0;
    bool is_ready = false;
  };

  [[nodiscard]] bool has_faults() const { return world_.scheduler.now() < kFaultPhase; }
  [[nodiscard]] bool is_finished() const {
    return !has_faults() && confirmed_.size() == kMessages && ended_.size() == 2 * kMessages;
  }
  std::size_t temporary_queues() {
    const auto& entries = cluster_.manager(0).manager()->catalog.entries();
    return static_cast<std::size_t>(std::ranges::count_if(
        entries, [](const auto& entry) { return entry.first.starts_with("queue/amq.gen-"); }));
  }

  void strike() {
    SimDaemon& daemon = random_.one_in(4) ? cluster_.center()
                                          : cluster_.manager(random_.below(DoorCluster::kManagers));
    const Duration away = below(random_, 6s);
    if (random_.one_in(4)) return daemon.restart(away);
    random_.one_in(3) ? daemon.cut_power(away) : daemon.kill(away);
  }

  void tick() {
    if (over_) return;
    for (Client& client : clients_) {
      if (client.caller && has_faults() && random_.one_in(60)) client.caller->break_off();
      if (client.caller && !client.door.expired()) listen(client);
      if (!client.caller || client.caller->closed() || client.door.expired()) connect(client);
      if (client.is_ready && random_.one_in(3)) publish(client);
    }
    world_.scheduler.after(100ms, [this] { tick(); });
  }

  void connect(Client& client) {
    client = {{}, cluster_.amqp_door(random_.below(DoorCluster::kManagers)), {}};
    const std::shared_ptr<Door> door = client.door.lock();
    if (!door) return;
    client.caller = std::make_unique<testing::AmqpCaller>();
    door->accept(client.caller->stream());
    const Table dying{{{"x-dead-letter-exchange", Value::of_text("")},
                       {"x-dead-letter-routing-key", Value::of_text("grave")}}};
    Table brief = dying;
    brief.set("x-message-ttl", Value::of_integer(300));
    client.caller->send(
        testing::amqp_opening() +
        amqp_methods(
            QueueDeclare{.queue = "grave"}, QueueDeclare{.queue = "work", .arguments = dying},
            QueueDeclare{.queue = "brief", .arguments = brief}, QueueBind{"work", "amq.fanout"},
            QueueBind{"brief", "amq.fanout"}, QueueDeclare{.exclusive = true},
            QueueBind{"", "amq.fanout"}, BasicConsume{.consumer_tag = "own", .no_ack = true},
            BasicQos{0, 3, random_.one_in(2)}, BasicConsume{"work", "work"},
            BasicConsume{"grave", "grave"}, ConfirmSelect()));
  }

  // Any client may send any message that has no confirm yet, so its key must make it one task.
  void publish(Client& client) {
    const std::string body = std::to_string(random_.below(kMessages));
    if (confirmed_.contains(body) || client.unconfirmed.size() > 2) return;
    Message message{.exchange = "amq.fanout", .body = body};
    message.table().set("x-baton-key", Value::of_text(body));
    client.unconfirmed[++client.published] = body;
    client.caller->send(testing::amqp_publish(message));
  }

  void listen(Client& client) {
    const auto settle = [&](std::uint64_t tag, bool is_stored) {
      for (auto at = client.unconfirmed.begin(); at != client.unconfirmed.upper_bound(tag);) {
        if (is_stored) confirmed_.insert(at->second);
        at = client.unconfirmed.erase(at);
      }
    };
    REQUIRE(client.caller->listen(testing::AnyOf{
        [&](const ConfirmSelectOk&) { client.is_ready = true; },
        [&](const BasicAck& ack) { settle(ack.delivery_tag, true); },
        [&](const BasicNack& nack) { settle(nack.delivery_tag, false); },
        [&](const BasicDeliver& deliver, Message message) { work(client, deliver, message); },
        [&](const ChannelClose& close) {
          // The others have taken its manager for dead, and deleted its temporary queue.
          REQUIRE(close.reply_text.find("amq.gen-") != std::string::npos);
          client.caller->break_off();
        },
        [&](const ConnectionClose& close) {
          CAPTURE(close.reply_text);
          REQUIRE(close.reply_code == 320);
          client.caller->stop_sending();
        }}));
  }

  void work(Client& client, const BasicDeliver& deliver, Message& message) {
    if (deliver.consumer_tag == "own") return void(seen.insert("temporary queue"));
    const Table& headers = message.table();
    const std::string from(headers.text("x-first-death-queue").value_or("none"));
    tasks_[{from, message.body}].emplace(headers.text("x-baton-task").value_or(""));
    CHECK(tokens_.insert(headers.find("x-baton-token")->bytes).second);
    if (deliver.redelivered) seen.insert("redelivered");
    if (has_faults() && random_.one_in(4))
      return client.caller->send(amqp_methods(BasicReject{deliver.delivery_tag, true}));
    if (from == "none" && std::stoi(message.body) % 3 == 0)
      return client.caller->send(amqp_methods(BasicReject{deliver.delivery_tag, false}));
    ended_.insert({from == "brief", message.body});
    client.caller->send(amqp_methods(BasicAck{deliver.delivery_tag}));
  }

  SimWorld world_;
  DoorCluster cluster_{world_};
  Random random_ = world_.scheduler.random().fork();
  std::array<Client, 3> clients_;
  bool over_ = false;
  std::set<std::string> confirmed_;
  std::set<std::pair<bool, std::string>> ended_;  // by whether it came through `brief`
  std::map<std::pair<std::string, std::string>, std::set<std::string>> tasks_;  // by death and body
  std::set<std::string> tokens_;
};

TEST_CASE("over AMQP no confirmed message and no dead letter is lost or doubled, whoever dies") {
  constexpr std::uint64_t kRuns = 4;
  const std::uint64_t first = testing::number_from_environment("BATON_SIM_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment("BATON_SIM_RUNS", kRuns);
  std::set<std::string> seen;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    CAPTURE(seed);
    AmqpRun run(seed);
    run.run();
    seen.merge(run.seen);
  }
  if (runs >= kRuns) CHECK(seen == std::set<std::string>{"redelivered", "temporary queue"});
}

TEST_CASE("a consumer has its turn at messages that are published right after its consume-ok") {
  const std::uint64_t seed = GENERATE(range(1U, 9U));
  CAPTURE(seed);
  SimWorld world(seed, SimPlan::draw(seed));
  DoorCluster cluster(world);
  world.scheduler.run_for(5s);
  std::array<testing::AmqpCaller, 2> callers;
  const auto consume = [&](testing::AmqpCaller& caller) {
    cluster.amqp_door(0).lock()->accept(caller.stream());
    caller.send(testing::amqp_opening() +
                amqp_methods(QueueDeclare{.queue = "q"}, BasicQos{0, 10}, BasicConsume{"q", "c"}));
    bool is_ok = false;
    const auto hear = [&](const BasicConsumeOk&) { is_ok = true; };
    REQUIRE(world.scheduler.run_until([&] { return caller.listen(hear) && is_ok; }, 4s));
  };
  const std::string message = testing::amqp_publish({.routing_key = "q", .body = "m"});
  const auto deliveries = [&](testing::AmqpCaller& caller) {
    world.scheduler.run_for(2s);
    int count = 0;
    REQUIRE(caller.listen([&](const BasicDeliver&) { ++count; }));
    return count;
  };
  consume(callers[0]);
  callers[0].send(message);  // Later messages find the door's producer connected, and are quicker.
  REQUIRE(deliveries(callers[0]) == 1);

  consume(callers[1]);
  callers[0].send(message + message + message + message);

  for (testing::AmqpCaller& caller : callers) CHECK(deliveries(caller) == 2);
}

TEST_CASE("an unchanged queue is counted less often, and still loses its surplus within a second") {
  SimPlan plan;
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = plan.snapshot_log_bytes = 1 << 20;
  SimWorld world(1, plan);
  DoorCluster cluster(world);
  world.scheduler.run_for(5s);
  const auto queries_in_10s = [&] {
    world.scheduler.run_for(3s);
    const std::uint64_t before = cluster.center().center()->metrics().queries;
    world.scheduler.run_for(10s);
    return cluster.center().center()->metrics().queries - before;
  };
  testing::AmqpCaller caller;
  cluster.amqp_door(1).lock()->accept(caller.stream());
  caller.send(testing::amqp_opening() +
              amqp_methods(QueueDeclare{.queue = "grave"}, BasicConsume{"grave", "c"}));
  const std::uint64_t unwatched = queries_in_10s();
  const Table short_queue{{{"x-dead-letter-exchange", Value::of_text("")},
                           {"x-dead-letter-routing-key", Value::of_text("grave")},
                           {"x-max-length", Value::of_integer(1)}}};
  caller.send(amqp_methods(QueueDeclare{.queue = "q", .arguments = short_queue}));
  CHECK(queries_in_10s() <= unwatched + 25);  // Counting at every tick would add 40.

  const std::string message = testing::amqp_publish({.routing_key = "q", .body = "m"});
  caller.send(message);
  for (int phase = 0; phase < 8; ++phase) {
    world.scheduler.run_for(1s + phase * 100ms);
    caller.send(message);
    world.scheduler.run_for(1s);
    int dead_letters = 0;
    REQUIRE(caller.listen([&](const BasicDeliver&) { ++dead_letters; }));
    CHECK(dead_letters == 1);
  }
}

TEST_CASE("a publisher is blocked while the disk is full, and then its message is confirmed") {
  SimWorld world(1, SimPlan::draw(1));
  DoorCluster cluster(world);
  world.scheduler.run_for(5s);
  testing::AmqpCaller caller;
  cluster.amqp_door(0).lock()->accept(caller.stream());
  std::string heard;
  const auto run_for = [&](Duration length) {
    world.scheduler.run_for(length);
    REQUIRE(caller.listen(testing::AnyOf{[&](const ConnectionBlocked&) { heard += "blocked "; },
                                         [&](const ConnectionUnblocked&) { heard += "unblocked "; },
                                         [&](const BasicAck&) { heard += "confirmed"; }}));
  };
  const Table can{{{"connection.blocked", Value::of_bool(true)}}};
  caller.send(testing::amqp_opening({{{"capabilities", Value::of_table(can)}}}) +
              amqp_methods(QueueDeclare{.queue = "q"}, ConfirmSelect()));
  run_for(2s);
  cluster.manager(0).fill_disk(20'000, 10s);
  run_for(3s);
  CHECK(heard.empty());  // Only a connection that publishes is held up.

  caller.send(testing::amqp_publish({.routing_key = "q", .body = "m"}));
  run_for(3s);
  CHECK(heard == "blocked ");
  run_for(10s);
  CHECK(heard == "blocked unblocked confirmed");
}

}  // namespace
}  // namespace baton::sim::amqp_sim_test
