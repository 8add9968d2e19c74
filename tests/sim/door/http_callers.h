// HttpCallers: HTTP requests to the doors of a simulated cluster, each on a connection of its own.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include <nlohmann/json.hpp>

#include "tests/sim/door/door_cluster.h"
#include "tests/support/memory_stream.h"

namespace baton::sim {

struct HttpReply {
  int status = 0;  // 0 if no response arrived.
  nlohmann::json body = {};
  std::size_t manager = 0;

  // Returns true if the request was neither completed nor finally refused.
  [[nodiscard]] bool open() const { return status == 0 || status == 429 || status > 501; }
};

class HttpCallers {
 public:
  using Replied = std::function<void(const HttpReply&)>;

  HttpCallers(SimWorld& world, DoorCluster& cluster)
      : world_(world), cluster_(cluster), random_(world.scheduler.random().fork()) {}

  // `path` is below /api/v1. With a body it is a POST, without one a GET.
  struct Request {
    std::string path;
    nlohmann::json body = {};
    std::string secret = {};
    std::optional<std::size_t> manager = {};
  };
  // Asks the request's manager, or a random one, and disconnects after `patience`.
  void ask_once(const Request& request, Duration patience, Replied replied);
  // Asks one manager after the other until the reply is not open.
  void ask(const Request& request, Replied replied);
  // Reads pending responses. Call it between simulation events.
  void poll();

 private:
  struct Call {
    std::size_t manager;
    std::weak_ptr<http::Door> door;
    SimTime hang_up_at;
    Replied replied;
    testing::MemoryCaller caller = {};
    std::string bytes = {};
  };

  SimWorld& world_;
  DoorCluster& cluster_;
  Random random_;
  std::list<Call> calls_;
};

}  // namespace baton::sim
