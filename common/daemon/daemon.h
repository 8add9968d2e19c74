// run_daemon: what the main() of every daemon shares.
//
// Flags, config file, log, files that may be open, loop, transport, signals, exit code. Start-up
// errors are one line on stderr and a non-zero exit (2 for wrong usage, 1 otherwise). SIGTERM or
// SIGINT drains, a second one stops at once.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/logger.h"
#include "common/base/status.h"
#include "common/net/node_context.h"

namespace CLI {
class App;
}  // namespace CLI

namespace baton {

class AsioLoop;

// The HTTP port of a node.
struct DoorFlags {
  Address listen;
  bool or_next_port = false;  // when that one is taken
  std::vector<std::string> names;
  std::vector<std::string> origins;
  std::size_t connections_max = 4096;
  std::size_t sockets_max = 0;  // FileBudget::door_sockets
  AsioLoop* loop = nullptr;     // the node's own: sockets need the real one
};

// The flags that every daemon has.
struct DaemonFlags {
  Address listen;
  std::string data;
  std::size_t connections_max = 0;  // as many as the files of the process allow, too
  std::size_t handshakes_max = 0;   // unfinished ones beside them
  std::optional<DoorFlags> door;    // none without --http
};

// A node that runs. `node` owns it; dropping it stops it at once.
struct RunningNode {
  std::shared_ptr<void> node;
  Address address;
  std::function<void(std::function<void()> done)> drain;
  // What the last log line tells of its life. May be empty.
  std::function<std::vector<LogField>()> counts = {};
  std::optional<Address> http = {};
  // Tells load balancers that drain() is coming. May be empty.
  std::function<void()> announce_drain = {};
};

struct DaemonSpec {
  std::string name;         // "baton-center"
  std::string description;  // for --help and the manual page
  std::string examples;     // lines that begin with two spaces
  Address listen_default;
  std::size_t connections_default = 10'000;
  std::string http_serves = "health and metrics";  // for --help
  // Adds the daemon's own flags. May be empty.
  std::function<void(CLI::App&)> add_flags;
  // Starts the node. Not ok: the daemon says so and exits (invalid_argument: 2, else 1).
  // `on_failed` is for later: a node that cannot go on (a failed write) calls it once, and the
  // daemon ends with code 1.
  std::function<Result<RunningNode>(NodeContext, const DaemonFlags&,
                                    std::function<void(const Status&)> on_failed)>
      open;
};

// Returns the exit code of the process.
int run_daemon(int argc, char** argv, const DaemonSpec& spec);

}  // namespace baton
