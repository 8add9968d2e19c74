// DevCluster: the centers and managers of `baton dev`, running in this process on loopback.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/daemon/daemon.h"
#include "common/daemon/file_budget.h"
#include "common/daemon/log_threads.h"
#include "common/daemon/stderr_logger.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport.h"
#include "programs/node/manager_with_door.h"

namespace baton::commands {

struct DevOptions {
  std::size_t centers = 1;
  std::size_t managers = 3;
  std::uint32_t replicas = 1;  // Counts only for a new cluster.
  std::string data;            // Contains one folder per node.
  // The first center's port. The others use the following ones, or those after the managers'.
  std::uint16_t center_port = kCenterPortDefault;
  // The first manager's port; the others use the following ones. 0 picks free ports.
  std::uint16_t manager_port = kManagerPortDefault;
  std::uint64_t payload_bytes_max = manager::ManagerOptions().payload_bytes_max;
  std::uint64_t memory_max = 0;  // Of the whole process. With 0, the centers' default applies.
  LogLevel log_level = LogLevel::kWarn;
  bool serves_http = true;  // On the first manager and the centers.
  // The manager's HTTP address. Defaults to the first free port from 8080.
  std::optional<Address> http;
  AmqpFlags amqp;  // On the first manager, if it has an address.
  node::ChaosLayer chaos;
};

class DevCluster {
 public:
  // Opens the centers, then the managers. An error names the node that failed.
  static Result<std::unique_ptr<DevCluster>> open(
      AsioLoop& loop, const DevOptions& options,
      const std::function<void(const Status&)>& on_failed);
  ~DevCluster();

  [[nodiscard]] std::vector<Address> centers() const;
  [[nodiscard]] std::vector<Address> managers() const;
  [[nodiscard]] std::vector<Address> center_doors() const;
  [[nodiscard]] std::optional<Address> http() const { return managers_.front()->node.http; }
  [[nodiscard]] std::optional<Address> amqp() const { return managers_.front()->node.amqp; }
  // Returns the managers that cannot store tasks yet.
  [[nodiscard]] std::vector<Address> unready_managers() const;
  // Drains the managers first, so that they can still report to the center.
  void drain(std::function<void()> done);

 private:
  // A node with its own logger, worker and transport, as if it ran in a separate process.
  struct Part {
    Part(AsioLoop& loop, const std::string& name, LogLevel level);
    StderrLogger logger;
    AsioWorker worker;
    LogThreads log_threads;
    AsioTransport transport;
    RunningNode node;
  };

  DevCluster(AsioLoop& loop, const FileBudget& files) : loop_(loop), files_(files) {}
  std::unique_ptr<Part> make_part(const std::string& name, LogLevel level);
  Status open_centers(const DevOptions& options,
                      const std::function<void(const Status&)>& on_failed);
  Status open_manager(const DevOptions& options, std::size_t number,
                      const std::function<void(const Status&)>& on_failed);
  // Returns flags for a door that gets `eighths`/8 of the process's HTTP connections.
  [[nodiscard]] DoorFlags door_at(const Address& address, bool or_next_port,
                                  std::size_t eighths) const;
  NodeContext context_of(Part& part);
  void drain_from(std::size_t at, std::function<void()> done);

  AsioLoop& loop_;
  const FileBudget files_;
  std::vector<std::unique_ptr<Part>> centers_;
  std::vector<std::unique_ptr<Part>> managers_;
};

}  // namespace baton::commands
