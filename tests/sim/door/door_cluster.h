// DoorCluster: a center and three managers in a simulated world, each manager with its doors.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "gateway/amqp/door.h"
#include "gateway/http/door.h"
#include "tests/sim/cluster/sim_daemon.h"
#include "tests/sim/cluster/sim_world.h"

namespace baton::sim {

class DoorCluster {
 public:
  static constexpr std::size_t kManagers = 3;

  // Starts all daemons. With `auth`, a caller who shows no secret is admin.
  explicit DoorCluster(SimWorld& world, bool auth = false);

  [[nodiscard]] static std::string host(std::size_t i) { return "manager" + std::to_string(i + 1); }
  [[nodiscard]] SimDaemon& center() { return *center_; }
  [[nodiscard]] SimDaemon& manager(std::size_t i) { return *managers_.at(i); }
  // The pointer expires when the manager's current life ends.
  [[nodiscard]] std::weak_ptr<http::Door> door(std::size_t i) const { return doors_.at(i); }
  [[nodiscard]] std::weak_ptr<amqp::Door> amqp_door(std::size_t i) const {
    return amqp_doors_.at(i);
  }

 private:
  Boot with_door(std::size_t i, Boot boot, bool auth);

  std::array<std::weak_ptr<http::Door>, kManagers> doors_;
  std::array<std::weak_ptr<amqp::Door>, kManagers> amqp_doors_;
  std::unique_ptr<SimDaemon> center_;
  std::array<std::unique_ptr<SimDaemon>, kManagers> managers_;
};

}  // namespace baton::sim
