// Restores a real center, alone or with its managers, under load and with crashes in the middle.
//
// BATON_SEED repeats one run; BATON_RESTORE_RUNS sets the number of runs.
#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "client/embedded.h"
#include "manager/service/manager_node.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"
#include "tests/unit/center_service/center_fixture.h"

namespace restore_sim_test {

using namespace baton;
using namespace std::chrono_literals;
using center::testing::CenterWorld;

namespace {

class Machine {
 public:
  Machine(CenterWorld& world, std::string name) : world_(world), name_(std::move(name)) {}

  void start() {
    life_ = std::make_unique<Life>(world_, name_);
    manager::ManagerOptions options;
    options.listen = {name_, 7101};
    options.centers = {world_.options.listen};
    options.data = "/data";
    options.name = name_;
    options.disk_free_min = 1 << 20;
    options.stretch_bytes = 2000;
    const NodeContext context{life_->loop, life_->worker, life_->transport,
                              env,         world_.logger, world_.scheduler.random().next()};
    const auto on_failed = [this](const Status& status) { world_.failures.push_back(status); };
    life_->node = manager::ManagerNode::open(context, options, on_failed).value();
  }
  void kill() {
    life_->loop.kill();
    world_.network.crash(name_, sim::Death::kProcess);
    env.stop();
    life_.reset();
    env.restart_after_kill();
  }

  [[nodiscard]] std::uint64_t collected() const {
    return life_->node->metrics().stretches_collected;
  }

  sim::SimEnv env;
  std::optional<sim::SimDisk> backup;

 private:
  struct Life {
    Life(CenterWorld& world, const std::string& name)
        : loop(world.scheduler, name), transport(world.network, loop, name) {}
    sim::SimLoop loop;
    sim::SimTransport transport;
    sim::SimWorker worker{loop, sim::SimWorker::Mode::kMixed};
    std::unique_ptr<manager::ManagerNode> node;
  };

  CenterWorld& world_;
  const std::string name_;
  std::unique_ptr<Life> life_;
};

class RestoreWorld : public CenterWorld {
 public:
  explicit RestoreWorld(std::uint64_t seed) : CenterWorld(seed), random_(seed) {
    options.snapshot_log_bytes = 20'000;
    REQUIRE(start_center().ok());
    add_machine("m1");
    add_machine("m2");
    // The payloads of finished tasks must become garbage, although the tasks have results.
    users_[0].client->admin().set_queue("q", {.keep_payload_bytes = 0}, 5s,
                                        [](const Status& status) { REQUIRE(status.ok()); });
    consume("q");
    const auto on_events = [this](const client::EventBatch& batch) { read(batch); };
    const auto on_refused = [this](const Status& status) { failures.push_back(status); };
    reader_ = users_[0]
                  .client
                  ->read_events({.after = client::EventCursor()},
                                {.on_events = on_events, .on_refused = on_refused})
                  .value();
  }

  void add_machine(const std::string& name) {
    machines_.try_emplace(name, *this, name).first->second.start();
    User& user = users_.emplace_back();
    user.client =
        client::open_embedded({loop_, transport_, logger},
                              {.managers = {name + ":7101", name == "m1" ? "m2:7101" : "m1:7101"},
                               .seed = random_.next() | 1})
            .value();
    user.producer = user.client->make_producer();
  }
  void consume(const std::string& queue) {
    const auto on_task = [this](const client::Claim& claim) {
      const client::Delivery& task = claim.delivery();
      if (!tokens_.insert(task.token).second) problems.push_back("a token came twice");
      see(task.task, task.payload);
      delivered_.insert(task.payload);
      loop_.call_after(Millis(random_.one_in(10) ? 300 : 0), [claim] { claim.ack("result"); });
    };
    consumers_.push_back(
        users_[1]
            .client->make_consumer({.queues = {queue}, .concurrency = 16}, {.on_task = on_task})
            .value());
  }
  // The tasks of the queue "later" outlive their stretches.
  void work(Duration length, Duration pause = 10ms) {
    for (; length > 0ms; length -= pause) {
      const std::string payload = std::to_string(++sent_);
      TaskOptions asked;
      if (random_.one_in(4)) asked.key = payload;
      const auto done = [this, payload, number = sent_](const client::ProduceOutcome& made) {
        if (!made.confirmed()) return;
        see(made.task, payload);
        if (number > lost_through_) owed_.insert(payload);
      };
      users_[random_.below(users_.size())].producer->produce(random_.one_in(12) ? "later" : "q",
                                                             payload, asked, done);
      run(pause);
    }
  }

  void back_up() {
    backup_ = env.disk().copy();
    for (auto& [name, machine] : machines_) machine.backup = machine.env.disk().copy();
    owed_at_backup_ = owed_;
  }
  void restore(Generation generation) {
    kill_center();
    env.disk() = backup_->copy();
    if (random_.one_in(3)) {
      for (const char* name : {"m1", "m2"}) {
        Machine& machine = machines_.at(name);
        machine.kill();
        machine.env.disk() = machine.backup->copy();
        machine.start();
      }
      owed_ = owed_at_backup_;
      lost_through_ = sent_;
    }
    options.restored = generation;
    REQUIRE(start_center().ok());
    for (std::uint64_t crashes = random_.below(3); crashes > 0; --crashes) {
      work(Millis(random_.below(120)), 1ms);
      if (random_.one_in(2)) {
        kill_center(sim::Death::kMachine);
        REQUIRE(start_center().ok());
      } else {
        machines_.at("m2").kill();
        machines_.at("m2").start();
      }
    }
    work(150ms, 1ms);  // Some tasks are stored while their shard is being sealed.
  }

  // Each of these tasks fills a stretch.
  void produce_large(int count) {
    for (int i = 0; i < count; ++i) {
      users_[0].producer->produce("q", std::string(2000, 'x'), {},
                                  [](const client::ProduceOutcome&) {});
      run(20ms);
    }
  }
  [[nodiscard]] const Machine& machine(const std::string& name) const { return machines_.at(name); }

  [[nodiscard]] bool is_settled() const {
    return gaps > 0 && generation_of(*tokens_.rbegin()) == options.restored &&
           cursor_.index > public_index(options.restored, Lsn()) &&
           std::ranges::includes(delivered_, owed_);
  }

  std::vector<std::string> problems;
  int gaps = 0;
  int collected = 0;  // Tasks that were reported again although their records were gone.

 private:
  struct User {
    std::unique_ptr<client::Client> client;
    std::unique_ptr<client::Producer> producer;
  };

  void see(TaskId task, const std::string& payload) {
    if (payloads_.try_emplace(task, payload).first->second != payload)
      problems.push_back("two tasks have the id " + to_string(task));
  }
  void read(const client::EventBatch& batch) {
    gaps += batch.kept_from != 0 ? 1 : 0;
    if (batch.kept_from == 0 && batch.cursor.index >> kIndexBits != cursor_.index >> kIndexBits)
      problems.emplace_back("a restore was passed without a gap");
    for (const client::Event& event : batch.events) {
      collected += event.cause == "created" && event.to == client::TaskState::kVoid ? 1 : 0;
      if (event.cursor <= std::exchange(cursor_, event.cursor))
        problems.emplace_back("a cursor went back");
    }
    cursor_ = batch.cursor;
  }

  Random random_;
  std::optional<sim::SimDisk> backup_;
  std::map<std::string, Machine> machines_;
  std::uint64_t sent_ = 0;
  std::uint64_t lost_through_ = 0;  // These were sent before the managers were last restored.
  std::set<std::string> owed_;      // The payloads that must be delivered.
  std::set<std::string> owed_at_backup_;
  std::set<std::string> delivered_;
  std::map<TaskId, std::string> payloads_;
  std::set<Token> tokens_;
  client::EventCursor cursor_;
  sim::SimLoop loop_{scheduler, "user"};
  sim::SimTransport transport_{network, loop_, "user"};
  std::vector<User> users_;
  std::vector<std::unique_ptr<client::Consumer>> consumers_;
  std::unique_ptr<client::EventReader> reader_;
};

}  // namespace

TEST_CASE("restores repeat no token or id, and lose no task that a manager still has") {
  const std::uint64_t only = baton::testing::number_from_environment("BATON_SEED", 0);
  const std::uint64_t runs = baton::testing::number_from_environment("BATON_RESTORE_RUNS", 2);
  int collected = 0;
  for (std::uint64_t seed = std::max<std::uint64_t>(1, only); seed <= (only != 0 ? only : runs);
       ++seed) {
    INFO("BATON_SEED=" << seed);
    RestoreWorld world(seed);
    world.work(500ms);
    world.back_up();
    world.add_machine("m3");
    for (const std::uint32_t generation : {2U, 4U}) {
      world.work(2s);
      world.restore(Generation(generation));
    }
    world.consume("later");
    for (int i = 0; i < 400 && !world.is_settled(); ++i) world.run(100ms);
    CHECK(world.is_settled());
    collected += world.collected;
    CHECK(world.problems == std::vector<std::string>());
    for (const Status& failure : world.failures) FAIL_CHECK(failure.to_string());
    CHECK(world.center->metrics().audit_violations == 0);
    CHECK_FALSE(world.logger.contains("not reported"));
    CHECK_FALSE(world.logger.contains("gone back"));
  }
  CHECK((only != 0 || collected > 0));
}

TEST_CASE("a manager that runs through a restore collects what it stored meanwhile") {
  RestoreWorld world(1);
  world.run(1s);
  world.kill_center();
  world.produce_large(10);
  world.options.restored = Generation(2);
  REQUIRE(world.start_center().ok());
  world.run(70s);
  CHECK(world.machine("m1").collected() + world.machine("m2").collected() >= 8);
}

}  // namespace restore_sim_test
