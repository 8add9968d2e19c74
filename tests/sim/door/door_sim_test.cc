// Producers and workers that speak only HTTP, each request to any manager, while daemons are killed.
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/sim/door/http_callers.h"
#include "tests/support/catch.h"
#include "tests/support/draw.h"
#include "tests/support/environment.h"

namespace baton::sim {
namespace {

using nlohmann::json;

class DoorRun {
 public:
  explicit DoorRun(std::uint64_t seed) : world_(seed, SimPlan::draw(seed)) {}

  void run() {
    for (std::size_t i = 0; i < kTasks; ++i) soon(kFaultPhase, [this, i] { produce(i); });
    for (int i = 0; i < 4; ++i) poll_for_tasks("worker" + std::to_string(i % 3));
    for (int i = 0; i < 6; ++i) soon(kFaultPhase, [this] { strike(); });
    // This includes abandoned tasks, which would never return if their door renewed them.
    REQUIRE(run_until([this] {
      return now() > kFaultPhase && confirmed_ == kTasks && completed_ == kTasks && working_ == 0;
    }));
    CHECK(tasks_.size() == kTasks);
    for (const auto& [id, task] : tasks_) inspect(id);
    REQUIRE(run_until([this] { return inspected_ == 2 * tasks_.size(); }));
    for (const SimFailure& failure : world_.failures) FAIL_CHECK(failure.what);
  }

  [[nodiscard]] std::uint64_t trace_hash() const { return world_.scheduler.trace_hash(); }
  std::set<std::string> seen;  // Events that a set of runs must cover.

 private:
  static constexpr std::size_t kTasks = 24;
  static constexpr Duration kFaultPhase = 10s;
  static constexpr Duration kLease = 3s;

  struct Task {
    std::string payload;
    std::uint64_t newest = 0;     // of the tokens that workers got
    std::uint64_t completed = 0;  // the token whose completion was accepted
    std::uint64_t saved = 0;      // the newest token whose checkpoint was accepted
  };
  struct Held {
    std::string task;
    std::uint64_t token;
    std::size_t manager;  // that handed it out
    std::weak_ptr<http::Door> door;
    SimTime asked_at;  // its lease began no earlier
  };

  [[nodiscard]] SimTime now() const { return world_.scheduler.now(); }
  void soon(Duration within, Closure closure) {
    world_.scheduler.after(below(random_, within), std::move(closure));
  }
  bool run_until(const std::function<bool()>& done) {
    return world_.scheduler.run_until(
        [&] {
          http_.poll();
          return done();
        },
        3min);
  }

  void strike() {
    SimDaemon& daemon = random_.one_in(4) ? cluster_.center()
                                          : cluster_.manager(random_.below(DoorCluster::kManagers));
    const Duration away = below(random_, 3s);
    if (random_.one_in(4)) return daemon.restart(away);
    if (random_.one_in(3)) return daemon.cut_power(away);
    daemon.kill(away);
  }

  Task& note(const std::string& id, const std::string& payload) {
    Task& task = tasks_.try_emplace(id, Task{payload}).first->second;
    CHECK(task.payload == payload);
    return task;
  }

  void produce(std::size_t number) {
    const std::string text = "task " + std::to_string(number);
    const json body{{"queue", "jobs"}, {"payload", text}, {"taskName", text}, {"requestId", text}};
    http_.ask({"/tasks", body}, [this, text](const HttpReply& reply) {
      CAPTURE(reply.body.dump());
      REQUIRE(reply.status / 100 == 2);
      note(reply.body.at("taskId"), text);
      ++confirmed_;
    });
  }

  void poll_for_tasks(const std::string& worker) {
    const std::size_t most = 1 + random_.below(3);
    const std::string path = "/queues/jobs/claims?lease=3&worker=" + worker +
                             "&max=" + std::to_string(most) +
                             "&wait=" + std::to_string(random_.below(3));
    const Duration patience = random_.one_in(5) ? below(random_, 500ms) : Duration(30s);
    http_.ask_once({path, json::object()}, patience,
                   [this, worker, most, asked_at = now()](const HttpReply& reply) {
                     soon(500ms, [this, worker] { poll_for_tasks(worker); });
                     if (reply.open()) return;
                     CAPTURE(reply.body.dump());
                     REQUIRE(reply.status == 200);
                     CHECK(reply.body.at("claims").size() <= most);
                     for (const json& claim : reply.body.at("claims"))
                       begin(claim, reply.manager, asked_at);
                   });
  }

  void begin(const json& claim, std::size_t manager, SimTime asked_at) {
    const Held held{claim.at("taskId"), std::stoull(claim.at("token").get<std::string>()), manager,
                    cluster_.door(manager), asked_at};
    Task& task = note(held.task, claim.at("payload"));
    CHECK(claim.value("taskName", "") == task.payload);
    CHECK(tokens_.insert(held.token).second);
    if (task.completed != 0) CHECK(held.token < task.completed);
    if (task.saved != 0 && task.saved < held.token) {
      CHECK(std::stoull(claim.value("checkpoint", "0")) >= task.saved);
      seen.insert("checkpoint handed on");
    }
    task.newest = std::max(task.newest, held.token);
    ++working_;
    soon(1s, [this, held] { work(held); });
  }

  void work(const Held& held) {
    switch (now() < kFaultPhase ? random_.below(9) : 8) {
      case 0:
        return world_.scheduler.after(kLease / 2, [this, held] { abandon(held); });
      case 1:  // often past the grace that leases have after a start of the center
        return world_.scheduler.after(2 * kLease + below(random_, kGraceAfterTermStart),
                                      [this, held] { work(held); });
      case 2:
        renewed_.insert(held.token);
        return operate(held, "heartbeat", json::object());
      case 3:
      case 4:
        renewed_.insert(held.token);  // a save reports the start, too
        return operate(held, "checkpoint", {{"checkpoint", std::to_string(held.token)}});
      case 5:
        return operate(held, "release", json::object());
      default:
        return operate(held, "complete", {{"result", "by " + std::to_string(held.token)}});
    }
  }

  // A renewal would show as a start.
  void abandon(const Held& held) {
    http_.ask({"/tasks/" + held.task}, [this, held](const HttpReply& reply) {
      --working_;
      const bool current = reply.body.at("state") == "claimed" &&
                           reply.body.at("token") == std::to_string(held.token);
      if (!current) return;
      const bool renewed = renewed_.contains(held.token);
      CHECK(reply.body.value("status", "") == (renewed ? "RUNNING" : "DISPATCHED"));
      seen.insert(renewed ? "renewed by its worker" : "abandoned");
    });
  }

  void operate(const Held& held, const std::string& verb, const json& body) {
    const bool late = tasks_.at(held.task).newest > held.token;
    const std::string path =
        "/tasks/" + held.task + "/claims/" + std::to_string(held.token) + "/" + verb;
    http_.ask({path, body}, [this, held, verb, path, late](const HttpReply& reply) {
      CAPTURE(path, reply.body.dump());
      if (reply.status == 200) {
        CHECK_FALSE(late);
        return accepted(held, verb, reply.manager);
      }
      --working_;
      CHECK(reply.status == 409);
      CHECK(reply.body.value("code", "") == "claim_superseded");
      // A retried release may find that its first attempt ended the claim.
      if (verb != "release") CHECK(now() - held.asked_at > kLease * 9 / 10);
      if (late) seen.insert("late token refused");
    });
  }

  void accepted(const Held& held, const std::string& verb, std::size_t manager) {
    Task& task = tasks_.at(held.task);
    if (verb == "checkpoint") task.saved = std::max(task.saved, held.token);
    if (verb == "checkpoint" || verb == "heartbeat") return soon(1s, [this, held] { work(held); });
    --working_;
    if (verb != "complete") return;
    CHECK(task.completed == 0);
    CHECK(task.newest == held.token);
    task.completed = held.token;
    ++completed_;
    if (manager != held.manager && held.door.expired()) seen.insert("outlived its door");
  }

  void inspect(const std::string& id) {
    http_.ask({"/tasks/" + id}, [this, id](const HttpReply& reply) {
      CAPTURE(reply.body.dump());
      CHECK(reply.body.value("state", "") == "done");
      CHECK(reply.body.value("result", "") == "by " + std::to_string(tasks_.at(id).completed));
      ++inspected_;
    });
    http_.ask({"/tasks/" + id + "/history"}, [this](const HttpReply& reply) {
      CAPTURE(reply.body.dump());
      int acks = 0;
      for (const json& event : reply.body.at("events")) {
        acks += event.at("cause") == "ack" ? 1 : 0;
      }
      CHECK(acks == 1);
      ++inspected_;
    });
  }

  SimWorld world_;
  DoorCluster cluster_{world_};
  HttpCallers http_{world_, cluster_};
  Random random_ = world_.scheduler.random().fork();
  std::map<std::string, Task> tasks_;
  std::set<std::uint64_t> tokens_;
  std::set<std::uint64_t> renewed_;  // tokens whose workers have asked for that
  std::size_t confirmed_ = 0;
  std::size_t completed_ = 0;
  std::size_t working_ = 0;
  std::size_t inspected_ = 0;
};

// BATON_SIM_SEED sets the first seed and BATON_SIM_RUNS the number of runs.
TEST_CASE("over HTTP every confirmed task is completed once, whichever daemons die") {
  constexpr std::uint64_t kRuns = 8;
  const std::uint64_t first = testing::number_from_environment("BATON_SIM_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment("BATON_SIM_RUNS", kRuns);
  std::set<std::string> seen;
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    CAPTURE(seed);
    DoorRun run(seed);
    run.run();
    seen.merge(run.seen);
  }
  if (runs < kRuns) return;
  CHECK(seen == std::set<std::string>{"abandoned", "checkpoint handed on", "late token refused",
                                      "outlived its door", "renewed by its worker"});
}

TEST_CASE("one seed gives one run with doors") {
  const auto hash_of_run = [] {
    DoorRun run(11);
    run.run();
    return run.trace_hash();
  };
  CHECK(hash_of_run() == hash_of_run());
}

}  // namespace
}  // namespace baton::sim
