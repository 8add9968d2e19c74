// Trio runs a script against one or three simulated centers, two managers and their clients.
//
// Each step waits a limited time for its outcome, so the script continues despite faults. At the
// end all disks are healthy, every confirmed task must finish, and the checkers verify the history.
// Three centers must all be members again, with equal ledgers and archives.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/recovery/trio_clients.h"
#include "tests/recovery/trio_daemon.h"
#include "tests/sim/cluster/replica_check.h"
#include "tests/sim/cluster/sim_inspector.h"
#include "tests/sim/cluster/sim_upgrader.h"
#include "tests/sim/cluster/sim_world.h"

namespace baton::recovery {

class Trio {
 public:
  struct Scenario {
    const char* name;
    void (*script)(Trio&);
    bool first_start = false;  // also sweep the operations of the first startup
    SyncMode sync_mode = SyncMode::kInline;
    std::size_t stretch_bytes = std::size_t{1} << 20;
    std::uint64_t snapshot_log_bytes = std::uint64_t{1} << 30;
    FeatureLevel first_level = kFeatureLevelNewest;
    bool three_centers = false;  // which keep no log for one that lags
  };
  // kFirst and kSecond are the managers. kCenter founds the cluster, and leads it first.
  enum Who : std::uint8_t { kCenter, kFirst, kSecond, kCenter2, kCenter3 };

  Trio(const Scenario& scenario, std::uint64_t seed);
  ~Trio();

  [[nodiscard]] bool has_three_centers() const { return scenario_.three_centers; }
  [[nodiscard]] TrioDaemon& daemon(std::size_t who) { return *daemons_.at(who); }

  // Runs startup, the script and all checks. Throws a Violation on failure.
  void play();
  // Each daemon's operation count after startup and at the end of the script.
  [[nodiscard]] const std::vector<std::uint64_t>& up_at() const { return up_at_; }
  [[nodiscard]] const std::vector<std::uint64_t>& done_at() const { return done_at_; }
  [[nodiscard]] std::uint64_t trace_hash() const { return world_.scheduler.trace_hash(); }
  void set_trace_sink(sim::SimScheduler::TraceSink sink) {
    world_.scheduler.set_trace_sink(std::move(sink));
  }

  // ---- steps of scripts ----

  // Produces at the first manager and waits for the outcomes.
  void produce(int count, std::size_t payload_bytes = 50);
  void begin_to_produce(int count);
  // Waits until `count` claims are held.
  void claim(std::size_t count);
  void ack(int count, std::size_t result_bytes = 0);
  void nack();
  void release();
  void extend();
  void kill(Who who, Duration back_after);
  void cut_power(Who who, Duration back_after);
  void restart(Who who);
  // Raises the feature level to the newest.
  void finalize();
  // Removes a center, gives it an empty disk and adds it again.
  void replace(Who who);
  // Blocks traffic in one direction.
  void block(const std::string& from, const std::string& to);
  void unblock();
  void run_for(Duration length);

 private:
  static sim::SimPlan plan_of(const Scenario& scenario, std::uint64_t seed);
  bool run_until(const std::function<bool()>& done, Duration limit);
  [[nodiscard]] std::vector<std::uint64_t> operations() const;
  [[nodiscard]] std::vector<sim::SimReplica> replicas() const;
  void start();
  void await_voters();
  void finish();
  void check() const;

  const Scenario& scenario_;
  sim::SimWorld world_;
  std::vector<std::unique_ptr<TrioDaemon>> daemons_;
  std::unique_ptr<TrioProducer> producer_;
  std::unique_ptr<TrioWorker> worker_;
  std::unique_ptr<sim::SimInspector> inspector_;
  std::unique_ptr<sim::SimUpgrader> upgrader_;
  std::unique_ptr<TrioOperator> operator_;
  std::vector<std::uint64_t> up_at_;
  std::vector<std::uint64_t> done_at_;
};

}  // namespace baton::recovery
