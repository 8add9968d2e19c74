// What clients see of an owner that loses its lead without a restart. They send raw frames, because
// the client library would move to another manager.
#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "manager/service/manager_parts.h"
#include "tests/sim/copies/sim_managers.h"
#include "tests/support/catch.h"
#include "tests/support/scripted_connection.h"

namespace baton::sim::lost_lead_test {
namespace {

SimPlan plan_with_copies() {
  SimPlan plan;
  plan.copies.on = true;
  plan.sync_time_max = plan.worker_delay_max = 1ms;
  plan.stretch_bytes = 20'000;
  plan.snapshot_log_bytes = 1 << 20;
  return plan;
}

// One center and three managers, each of which leads its own shard at first.
class CopiesWorld {
 public:
  CopiesWorld() {
    centers.leader().start();
    for (SimDaemon* manager : managers.all()) manager->start();
    until([this] { return managers.all_well(); });
  }
  ~CopiesWorld() {
    for (const SimFailure& failure : world.failures) FAIL_CHECK(failure.what);
    CHECK(owner.lives() == 1);
  }

  void until(const std::function<bool()>& done) { REQUIRE(world.scheduler.run_until(done, 30s)); }

  // The owner still reaches its clients and the center.
  void cut_off_owner() {
    world.network.partition(owner.host(), peer.host());
    world.network.partition(owner.host(), managers.all().at(2)->host());
  }
  void await_keeper() {
    const ShardId shard = owner.manager()->logs.active()->shard();
    const auto keeps = [&](const SimDaemon* manager) {
      return manager != &owner && manager->manager()->logs.role(shard).is_accepted();
    };
    until([&] {
      return std::ranges::any_of(managers.all(), keeps) && !owner.manager()->may_append();
    });
  }
  void let_owner_lead_again() {
    world.network.heal();
    until([this] { return managers.all_well(); });
  }

  std::unique_ptr<ScriptedConnection> connect(const SimDaemon& manager) {
    auto client = std::make_unique<ScriptedConnection>(world.scheduler, world.network,
                                                       "client" + std::to_string(++clients_));
    client->connect(manager_address(manager.host()));
    v1::Hello hello;
    hello.set_version_min(1);
    hello.set_version_max(1);
    hello.set_role(v1::ROLE_CLIENT);
    client->say(v1::HELLO, 1, hello);
    client->hello_ok = client->await_message<v1::HelloOk>(v1::HELLO_OK);
    return client;
  }

  SimWorld world{1, plan_with_copies()};
  const BootOptions options{.stretch_bytes = world.plan.stretch_bytes,
                            .snapshot_log_bytes = world.plan.snapshot_log_bytes,
                            .replicas = kCopiesOfShard};
  SimCenters centers{world, options};
  SimManagers managers{world, centers, options};
  SimDaemon& owner = *managers.all().at(0);
  SimDaemon& peer = *managers.all().at(1);

 private:
  int clients_ = 0;
};

// Sends the producer's number 1.
void send_produce(ScriptedConnection& client, std::uint64_t producer, std::string_view payload) {
  v1::Produce produce;
  produce.mutable_producer()->set_lo(producer);
  produce.set_seq(1);
  produce.set_resolved_below(1);
  produce.set_queue("mail");
  produce.add_length(static_cast<std::uint32_t>(payload.size()));
  client.say(v1::PRODUCE, 2, produce, std::array{payload});
}

std::uint64_t confirmed_task(ScriptedConnection& client, std::uint64_t producer,
                             std::string_view payload) {
  send_produce(client, producer, payload);
  const auto produced = client.await_message<v1::Produced>(v1::PRODUCED);
  REQUIRE(produced.run_size() == 1);
  REQUIRE(produced.run(0).code() == v1::OK);
  return produced.run(0).first_task();
}

std::string payload_of(ScriptedConnection& client, std::uint64_t task) {
  v1::Query query;
  query.mutable_task_payload()->set_task(task);
  client.say(v1::QUERY, 3, query);
  return client.await(v1::ANSWER).payload;
}

int count_ready_tasks(ScriptedConnection& client) {
  v1::Query query;
  query.mutable_task_list()->set_queue("mail");
  query.mutable_task_list()->set_state(v1::READY);
  query.mutable_task_list()->set_limit(10);
  client.say(v1::QUERY, 4, query);
  return client.await_message<v1::Answer>(v1::ANSWER).tasks().task_size();
}

v1::Delivery claim(ScriptedConnection& client) {
  v1::Attach attach;
  attach.mutable_session()->set_lo(1);
  attach.set_conn_epoch(1);
  client.say(v1::ATTACH, 5, attach);
  REQUIRE(client.await_message<v1::Attached>(v1::ATTACHED).code() == v1::OK);
  v1::Demand demand;
  demand.set_line(1);
  demand.set_queue("mail");
  demand.set_total(1);
  client.say(v1::DEMAND, 6, demand);
  const auto tasks = client.await_message<v1::Tasks>(v1::TASKS);
  REQUIRE(tasks.delivery_size() == 1);
  return tasks.delivery(0);
}

void send_ack(ScriptedConnection& client, const v1::Delivery& delivery, std::string_view result) {
  v1::Operations operations;
  v1::Operation& ack = *operations.add_operation();
  ack.set_seq(1);
  ack.set_kind(v1::ACK);
  ack.set_task(delivery.task());
  ack.set_token(delivery.token());
  ack.set_length(static_cast<std::uint32_t>(result.size()));
  client.say(v1::OPERATIONS, 7, operations, std::array{result});
}

TEST_CASE("an owner that leads again stores a repeated produce whose entry was cut",
          "[lost_lead]") {
  CopiesWorld w;
  const auto before = w.connect(w.owner);
  w.cut_off_owner();
  send_produce(*before, 1, "repeated");
  w.await_keeper();
  REQUIRE(before->await_close());
  REQUIRE_FALSE(before->has(v1::PRODUCED));
  w.let_owner_lead_again();
  const auto after = w.connect(w.owner);
  // Another producer's task gets the offset that was cut.
  const std::uint64_t other = confirmed_task(*after, 2, "other");
  REQUIRE(TaskId(other).offset() == Offset(1));

  const std::uint64_t repeated = confirmed_task(*after, 1, "repeated");

  CHECK(payload_of(*after, repeated) == "repeated");
  CHECK(payload_of(*after, other) == "other");
  CHECK(confirmed_task(*after, 1, "repeated") == repeated);
  CHECK(count_ready_tasks(*after) == 2);
}

TEST_CASE("a consumer that came before the lead is disconnected if its result cannot commit",
          "[lost_lead]") {
  CopiesWorld w;
  w.cut_off_owner();
  w.await_keeper();
  const auto consumer = w.connect(w.owner);
  REQUIRE(consumer->hello_ok.shard() == 0);
  w.let_owner_lead_again();
  // At another manager, so that the result alone makes use of the owner's lead.
  confirmed_task(*w.connect(w.peer), 1, "work");
  const v1::Delivery delivery = claim(*consumer);

  w.cut_off_owner();
  send_ack(*consumer, delivery, "result");
  w.await_keeper();

  CHECK(consumer->await_close());
  CHECK_FALSE(consumer->has(v1::OPERATIONS_DONE));
}

TEST_CASE("an owner gets its lead back though a keeper has forgotten its connection",
          "[lost_lead]") {
  CopiesWorld w;
  // The connections are drawn at random, and most are pinged.
  for (int round = 0; round < 30; ++round) {
    for (int i = 0; i < 5; ++i) w.world.network.half_open_one();
    w.cut_off_owner();
    w.await_keeper();

    w.world.network.heal();

    REQUIRE(w.world.scheduler.run_until([&] { return w.managers.all_well(); }, 10s));
  }
}

TEST_CASE("an owner knows its shard's end only until the center names a keeper", "[lost_lead]") {
  CopiesWorld w;
  const auto& owner = *w.owner.manager();
  const auto& log = *owner.logs.active();
  // Only in some rounds does it hear of the keeper before it steps down.
  for (int round = 0; round < 30; ++round) {
    w.until([&] { return log.knows_end(); });
    w.cut_off_owner();

    w.until(
        [&] { return !owner.members.served_by(owner.logs.identity().name).contains(log.shard()); });

    REQUIRE_FALSE(log.knows_end());
    w.await_keeper();
    w.let_owner_lead_again();
  }
}

TEST_CASE("a fetch that waits for a dead owner follows its shard to the keeper", "[lost_lead]") {
  CopiesWorld w;
  // One of the two becomes the keeper.
  SimDaemon& other = *w.managers.all().at(GENERATE(1U, 2U));
  const std::uint64_t task = confirmed_task(*w.connect(w.owner), 1, "work");
  const auto consumer = w.connect(other);
  REQUIRE(count_ready_tasks(*consumer) == 1);
  w.owner.kill(1h);
  const SimTime killed = w.world.scheduler.now();

  CHECK(claim(*consumer).task() == task);

  CHECK(w.world.scheduler.now() - killed < kConnectionDeadAfter / 2);
}

}  // namespace
}  // namespace baton::sim::lost_lead_test
