// Secrets come and go while callers use them, daemons are killed and managers are cut off.
#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "center/core/ledger.h"
#include "center/service/center_node.h"
#include "manager/service/manager_parts.h"
#include "tests/sim/door/http_callers.h"
#include "tests/support/catch.h"
#include "tests/support/draw.h"
#include "tests/support/environment.h"
#include "tests/support/with_auth.h"

namespace baton::sim::users_sim_test {
namespace {

class UsersRun {
 public:
  explicit UsersRun(std::uint64_t seed) : world_(seed, SimPlan::draw(seed)) {}

  void run() {
    for (const char* user : {"ann", "bob"}) {
      ++open_;
      operator_.change(v1::USER_ADD, user, std::string("produce:") + user, closing());
    }
    settle();
    for (std::size_t i = 0; i < secrets_.size(); ++i)
      soon(kPhase / 2, [this, i] { add_secret(i); });
    for (int i = 0; i < 150; ++i) soon(kPhase, [this] { produce(); });
    for (int i = 0; i < 6; ++i) soon(kPhase, [this] { strike(); });
    settle();
    for (const auto& [task, user] : tasks_) check_creator(task, user);
    settle();
    REQUIRE(world_.scheduler.run_until([this] { return copies_agree(); }, 1min));
    for (const SimFailure& failure : world_.failures) FAIL_CHECK(failure.what);
  }

  std::set<std::string> seen;  // What a set of runs must cover.

 private:
  static constexpr Duration kPhase = 20s;
  // A write is answered after a second at most, and a silent link counts as lost after less.
  static constexpr Duration kSpread = 1s;

  struct Secret {
    std::optional<SimTime> added;
    bool doomed = false;
    std::optional<SimTime> removed;
  };

  static std::string user_of(std::size_t secret) { return secret % 2 == 0 ? "ann" : "bob"; }
  static std::string text_of(std::size_t secret) { return "secret" + std::to_string(secret); }
  [[nodiscard]] SimTime now() const { return world_.scheduler.now(); }
  [[nodiscard]] bool has_spread(const std::optional<SimTime>& at) const {
    return at && now() > *at + kSpread;
  }

  void soon(Duration within, Closure closure) {
    ++open_;
    world_.scheduler.after(below(random_, within), [this, closure = std::move(closure)] {
      closure();
      --open_;
    });
  }
  std::function<void(const Status&)> closing(Closure then = [] {}) {
    return [this, then = std::move(then)](const Status& status) {
      CHECK(status.to_string() == Status().to_string());
      then();
      --open_;
    };
  }
  void settle() {
    REQUIRE(world_.scheduler.run_until([this] { return http_.poll(), open_ == 0; }, 5min));
  }

  void add_secret(std::size_t i) {
    ++open_;
    operator_.change(v1::USER_ADD_SECRET, user_of(i), text_of(i), closing([this, i] {
                       secrets_[i].added = now();
                       if (i % 3 != 0) soon(kPhase / 2, [this, i] { remove_secret(i); });
                     }));
  }
  void remove_secret(std::size_t i) {
    ++open_;
    secrets_[i].doomed = true;
    operator_.change(v1::USER_REMOVE_SECRET, user_of(i), text_of(i),
                     closing([this, i] { secrets_[i].removed = now(); }));
  }

  void produce() {
    const std::size_t i = random_.below(secrets_.size());
    const std::string queue = user_of(i + (random_.one_in(4) ? 1 : 0));
    std::array<bool, DoorCluster::kManagers> follows{};
    for (std::size_t m = 0; m < follows.size(); ++m) {
      const manager::ManagerParts* parts = cluster_.manager(m).manager();
      follows.at(m) = parts != nullptr && parts->catalog.follows();
    }
    const bool known = has_spread(secrets_[i].added);
    const bool gone = has_spread(secrets_[i].removed);
    ++open_;
    http_.ask_once(
        {"/tasks", {{"queue", queue}}, text_of(i)}, 30s, [=, this](const HttpReply& reply) {
          --open_;
          if (reply.open()) return;
          CAPTURE(i, queue, reply.body.dump());
          const bool current = follows.at(reply.manager);
          if (current && gone) CHECK(reply.status == 401);
          if (current && known && !secrets_[i].doomed) CHECK(reply.status != 401);
          if (reply.status != 401) CHECK(reply.status == (queue == user_of(i) ? 201 : 403));
          if (reply.status == 201) tasks_.emplace_back(reply.body.at("taskId"), user_of(i));
          seen.insert(std::to_string(reply.status) + (current ? "" : " without the center"));
        });
  }

  void strike() {
    const std::size_t m = random_.below(DoorCluster::kManagers);
    const Duration away = below(random_, 4s);
    if (random_.one_in(3)) {
      world_.network.partition(DoorCluster::host(m), "center");
      return soon(away + 1s, [this] { world_.network.heal(); });
    }
    SimDaemon& daemon = random_.one_in(3) ? cluster_.center() : cluster_.manager(m);
    random_.one_in(2) ? daemon.cut_power(away) : daemon.kill(away);
  }

  void check_creator(const std::string& task, const std::string& user) {
    ++open_;
    http_.ask({"/tasks/" + task + "/history"}, [this, user](const HttpReply& reply) {
      CHECK(reply.body.at("events").at(0).value("user", "") == user);
      --open_;
    });
  }

  bool copies_agree() {
    const center::CenterNode* center = cluster_.center().center();
    if (center == nullptr || !center->state().serving) return false;
    const std::vector<CatalogItem> wanted = center->state().ledger.list_catalog("", SIZE_MAX).items;
    for (std::size_t m = 0; m < DoorCluster::kManagers; ++m) {
      const manager::ManagerParts* parts = cluster_.manager(m).manager();
      if (parts == nullptr) return false;
      std::vector<CatalogItem> copied;
      for (const auto& [name, entry] : parts->catalog.entries())
        copied.push_back({name, entry.version, entry.value});
      if (copied != wanted) return false;
    }
    return wanted.size() == 2 + secrets_.size() / 3;
  }

  SimWorld world_;
  Random random_ = world_.scheduler.random().fork();
  DoorCluster cluster_{world_, /*auth=*/true};
  HttpCallers http_{world_, cluster_};
  SimLife life_{world_, "operator", SimClock()};
  testing::UserOperator operator_{
      {life_.loop,
       life_.transport,
       life_.logger,
       {manager_address(DoorCluster::host(0)), manager_address(DoorCluster::host(1)),
        manager_address(DoorCluster::host(2))},
       "operator",
       2s,
       3s,
       random_.fork(),
       {}}};
  std::array<Secret, 9> secrets_;
  std::vector<std::pair<std::string, std::string>> tasks_;  // with their users
  int open_ = 0;
};

TEST_CASE(
    "a secret counts at every manager that reaches the center, from its addition to its removal") {
  constexpr std::uint64_t kRuns = 6;
  const std::uint64_t first = testing::number_from_environment("BATON_SIM_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment("BATON_SIM_RUNS", kRuns);
  std::set<std::string> seen;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    CAPTURE(seed);
    UsersRun run(seed);
    run.run();
    seen.merge(run.seen);
  }
  if (runs < kRuns) return;
  CHECK(seen == std::set<std::string>{"201", "401", "403", "201 without the center",
                                      "401 without the center", "403 without the center"});
}

TEST_CASE("a change of users is answered once each manager that is up has it") {
  const Duration paused = GENERATE(0ms, 300ms, 5000ms);
  CAPTURE(paused / 1ms);
  SimWorld world(1, SimPlan::draw(1));
  DoorCluster cluster(world, /*auth=*/true);
  SimLife life(world, "operator", SimClock());
  testing::UserOperator admin({life.loop,
                               life.transport,
                               life.logger,
                               {manager_address(DoorCluster::host(0))},
                               "operator",
                               2s,
                               3s,
                               world.scheduler.random().fork(),
                               {}});
  const auto add = [&](const std::string& user) {
    const SimTime began = world.scheduler.now();
    std::optional<Status> answer;
    admin.change(v1::USER_ADD, user, "look:*", [&](const Status& status) { answer = status; });
    REQUIRE(world.scheduler.run_until([&] { return answer.has_value(); }, 1min));
    REQUIRE(answer == Status());
    return world.scheduler.now() - began;
  };
  world.scheduler.run_for(20s);
  add("ann");

  if (paused > 0ms) cluster.manager(2).pause(paused);
  const Duration took = add("bob");

  std::vector<std::size_t> users(DoorCluster::kManagers);
  for (std::size_t m = 0; m < users.size(); ++m)
    users[m] = cluster.manager(m).manager()->catalog.entries().size();
  CHECK(users == std::vector<std::size_t>{2, 2, paused < 1s ? 2U : 1U});
  const Duration wanted = std::min<Duration>(paused, 600ms);  // Then a silent one is down.
  CHECK(took / 1ms >= wanted / 1ms);
  CHECK(took / 1ms < (wanted + 300ms) / 1ms);
}

TEST_CASE("a door closes the clients of a caller who has been idle for a minute") {
  SimWorld world(1, SimPlan::draw(1));
  DoorCluster cluster(world, /*auth=*/true);
  HttpCallers http(world, cluster);
  const auto links = [&] {
    std::uint64_t open = 0;
    for (std::size_t m = 0; m < DoorCluster::kManagers; ++m)
      open += cluster.manager(m).manager()->dispatcher.server().counters().open;
    return open;
  };
  world.scheduler.run_for(20s);
  const std::uint64_t at_rest = links();
  bool answered = false;
  http.ask({"/queues"}, [&](const HttpReply& reply) { answered = reply.status == 200; });
  REQUIRE(world.scheduler.run_until([&] { return http.poll(), answered; }, 1min));
  world.scheduler.run_for(50s);
  CHECK(links() > at_rest);
  world.scheduler.run_for(20s);
  CHECK(links() == at_rest);
}

}  // namespace
}  // namespace baton::sim::users_sim_test
