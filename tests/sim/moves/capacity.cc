#include "tests/sim/moves/capacity.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "tests/sim/cluster/sim_cluster.h"
#include "tests/sim/moves/sim_moves.h"

namespace baton::sim {
namespace {

constexpr std::uint64_t kTasksPerDisk = 512;
constexpr std::uint64_t kStretchesPerDisk = 256;
constexpr Duration kFullAfter = 20s;  // without a confirmation or a move

// Produces one task after the other, for ever.
class SimFiller final : public SimClient {
 public:
  SimFiller(SimWorld& world, std::string host)
      : SimClient(world, std::move(host), {manager_address("manager1").to_string()}),
        payload_(world.plan.moves.room_bytes / kTasksPerDisk, '\0') {
    for (char& byte : payload_) byte = static_cast<char>(random_.next());
  }
  ~SimFiller() override { shut_down(); }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  void on_start() override {
    producer_ =
        client().make_producer({.timeout = 5s, .backpressure = client::Backpressure::kRefuse});
    produce();
  }
  void on_gone() override { producer_.reset(); }
  void produce() {
    producer_->produce("q0", payload_, {}, [this](const client::ProduceOutcome& outcome) {
      if (outcome.confirmed()) bytes_ += payload_.size();
      loop().call_after(100ms, [this] { produce(); });
    });
  }

  std::string payload_;
  std::unique_ptr<client::Producer> producer_;
  std::uint64_t bytes_ = 0;
};

SimPlan plan_to_fill(std::uint64_t seed, CapacitySetup setup, SimShape shape) {
  SimPlan plan = SimPlan::draw_quiet(seed, shape);
  plan.managers = setup.managers;
  plan.producers = plan.consumers = 0;
  plan.moves = {.on = true,
                .calm = true,
                .late = setup.managers - setup.first_managers,
                .room_bytes = setup.room_bytes};
  plan.disk_free_min = setup.room_bytes / 8;
  plan.stretch_bytes = setup.room_bytes / kStretchesPerDisk;
  return plan;
}

}  // namespace

Capacity measure_capacity(std::uint64_t seed, CapacitySetup setup, const SimRunOptions& options) {
  SimWorld world(seed, plan_to_fill(seed, setup, options.shape));
  world.scheduler.set_trace_sink(options.trace);
  SimCluster cluster(world);
  SimFiller first(world, "filler1");
  SimFiller second(world, "filler2");
  const MoveCheck& check = cluster.moves().check();
  const auto progress = [&] { return std::pair(first.bytes() + second.bytes(), check.moves()); };
  const auto fill = [&] {
    const SimTime end = world.scheduler.now() + 15min;
    for (auto seen = progress(); world.scheduler.now() < end; seen = progress()) {
      if (!cluster.run_until([&] { return progress() != seen; }, kFullAfter)) return;
    }
    world.fail("M3 a full cluster does not come to rest");
  };
  cluster.start();
  cluster.run_for(5s);
  first.start();
  second.start();
  fill();
  cluster.moves().grow();
  if (setup.managers > setup.first_managers) fill();

  const auto room = static_cast<double>(setup.room_bytes);
  std::vector<double> used;
  for (const SimDaemon* manager : cluster.managers().all())
    used.push_back(static_cast<double>(manager->disk().used_bytes()) / room);
  Capacity found;
  found.bytes = progress().first;
  found.of_ideal = static_cast<double>(found.bytes * options.shape.replicas) /
                   (room * static_cast<double>(setup.managers));
  found.emptiest = std::ranges::min(used);
  found.fullest = std::ranges::max(used);
  found.moves = check.moves();
  for (const SimFailure& failure : world.failures) found.violations.push_back(failure.what);
  return found;
}

}  // namespace baton::sim
