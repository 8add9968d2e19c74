// DevCluster: a center and managers in this process, on loopback: for `baton dev` and for trying
// things out.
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
  std::string data;  // a folder per node below it
  std::uint16_t center_port = kCenterPortDefault;
  // Of the first; the next ones follow. 0: any free port for each.
  std::uint16_t manager_port = kManagerPortDefault;
  LogLevel log_level = LogLevel::kWarn;
  bool serves_http = true;      // at the first manager and at the center
  std::optional<Address> http;  // of that manager; none: port 8080, or the next free one
};

class DevCluster {
 public:
  // Opens the center, then the managers. Every error is one sentence that names the node.
  static Result<std::unique_ptr<DevCluster>> open(AsioLoop& loop, const DevOptions& options,
                                                  std::function<void(const Status&)> on_failed);
  ~DevCluster();

  [[nodiscard]] Address center() const { return center_->node.address; }
  [[nodiscard]] std::vector<Address> managers() const;
  [[nodiscard]] std::optional<Address> center_http() const { return center_->node.http; }
  [[nodiscard]] std::optional<Address> http() const { return managers_.front()->node.http; }
  // Managers first, so that they can tell the center what they still have to.
  void drain(std::function<void()> done);

 private:
  // What a node needs beside the loop, and the node. A part of its own for each, as in a process of
  // its own.
  struct Part {
    Part(AsioLoop& loop, const std::string& name, LogLevel level);
    StderrLogger logger;
    AsioWorker worker;
    AsioTransport transport;
    RunningNode node;
  };

  DevCluster(AsioLoop& loop, const FileBudget& files) : loop_(loop), files_(files) {}
  std::unique_ptr<Part> make_part(const std::string& name, LogLevel level);
  Status open_center(const DevOptions& options,
                     const std::function<void(const Status&)>& on_failed);
  Status open_manager(const DevOptions& options, std::size_t number,
                      const std::function<void(const Status&)>& on_failed);
  // With so many eighths of what the process has for doors.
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
