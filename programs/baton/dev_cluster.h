// DevCluster: the center and managers of `baton dev`, running in this process on loopback.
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
#include "common/daemon/stderr_logger.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport.h"

namespace baton::commands {

struct DevOptions {
  std::size_t managers = 3;
  std::string data;  // Contains one folder per node.
  std::uint16_t center_port = kCenterPortDefault;
  // The first manager's port; the others use the following ones. 0 picks free ports.
  std::uint16_t manager_port = kManagerPortDefault;
  LogLevel log_level = LogLevel::kWarn;
  bool serves_http = true;  // On the first manager and the center.
  // The manager's HTTP address. Defaults to the first free port from 8080.
  std::optional<Address> http;
};

class DevCluster {
 public:
  // Opens the center, then the managers. An error names the node that failed.
  static Result<std::unique_ptr<DevCluster>> open(AsioLoop& loop, const DevOptions& options,
                                                  std::function<void(const Status&)> on_failed);
  ~DevCluster();

  [[nodiscard]] Address center() const { return center_->node.address; }
  [[nodiscard]] std::vector<Address> managers() const;
  [[nodiscard]] std::optional<Address> center_http() const { return center_->node.http; }
  [[nodiscard]] std::optional<Address> http() const { return managers_.front()->node.http; }
  // Drains the managers first, so that they can still report to the center.
  void drain(std::function<void()> done);

 private:
  // A node with its own logger, worker and transport, as if it ran in a separate process.
  struct Part {
    Part(AsioLoop& loop, const std::string& name, LogLevel level);
    StderrLogger logger;
    AsioWorker worker;
    AsioWorker commits;
    AsioWorker upkeep;
    AsioTransport transport;
    RunningNode node;
  };

  DevCluster(AsioLoop& loop, const FileBudget& files) : loop_(loop), files_(files) {}
  std::unique_ptr<Part> make_part(const std::string& name, LogLevel level);
  Status open_center(const DevOptions& options,
                     const std::function<void(const Status&)>& on_failed);
  Status open_manager(const DevOptions& options, std::size_t number,
                      const std::function<void(const Status&)>& on_failed);
  // Returns flags for a door that gets `eighths`/8 of the process's HTTP connections.
  [[nodiscard]] DoorFlags door_at(const Address& address, bool or_next_port,
                                  std::size_t eighths) const;
  NodeContext context_of(Part& part);
  void drain_manager(std::size_t at, std::function<void()> done);

  AsioLoop& loop_;
  const FileBudget files_;
  std::unique_ptr<Part> center_;
  std::vector<std::unique_ptr<Part>> managers_;
};

}  // namespace baton::commands
