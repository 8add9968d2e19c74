// run_daemon: the shared main() of all daemons.
//
// Sets up flags, config file, log, file limits, loop, transport, TLS and signals. A start-up
// error prints one line to stderr and exits with 2 for wrong usage, otherwise 1. SIGTERM or SIGINT drains
// the node; a second signal stops it immediately.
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
#include "common/net/tls/principal.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace baton {

class AsioLoop;
class Tls;

// The HTTP port of a node.
struct DoorFlags {
  Address listen;
  bool or_next_port = false;  // Try the following ports if this one is taken.
  std::vector<std::string> names;
  std::vector<std::string> origins;
  std::size_t connections_max = 4096;
  std::size_t sockets_max = 0;  // See FileBudget::door_sockets.
  AsioLoop* loop = nullptr;     // The node's loop; sockets need the concrete type.
  std::shared_ptr<Tls> tls;     // Null without --tls-dir.
  std::string anonymous;        // As in DaemonFlags.
};

// The AMQP port of a manager.
struct AmqpFlags {
  Address listen;
  std::vector<std::string> vhosts;
  std::size_t connections_max = 4096;
  std::size_t sockets_max = 0;  // These three are as in DoorFlags.
  AsioLoop* loop = nullptr;
  std::shared_ptr<Tls> tls;
};
// Adds --amqp and --amqp-vhost. Returns the first.
CLI::Option* add_amqp_flags(CLI::App& app, AmqpFlags& flags);

// The flags that every daemon has.
struct DaemonFlags {
  Address listen;
  std::string data;
  std::size_t connections_max = 0;  // Already lowered to fit the file limit.
  std::size_t handshakes_max = 0;   // Additional connections that are still in their handshake.
  std::optional<DoorFlags> door;    // Unset without --http.
  std::optional<AmqpFlags> amqp;    // Unset without --amqp.
  // The name in the daemon's certificate. A --name that was given is the same.
  std::optional<std::string> certified_name;
  std::string anonymous;  // Empty without --anonymous.
};

// A running node. Releasing `node` stops it immediately.
struct RunningNode {
  std::shared_ptr<void> node;
  Address address;
  std::function<void(std::function<void()> done)> drain;
  // Returns counters for the final log line. May be empty.
  std::function<std::vector<LogField>()> counts = {};
  std::optional<Address> http = {};
  // Tells load balancers that drain() is coming. May be empty.
  std::function<void()> announce_drain = {};
  // Returns true while a manager is registered and leads its shard. Empty for a center.
  std::function<bool()> can_store = {};
  std::optional<Address> amqp = {};
  // Returns "ready: " and the node's role, or "not ready: " and the first check that fails.
  std::function<std::string()> status = {};
};

struct DaemonSpec {
  std::string name;                                  // "baton-center"
  std::string description;                           // Shown in --help and the manual page.
  std::string examples;                              // Each line starts with two spaces.
  Principal::Role role = Principal::Role::kManager;  // What its certificate must say.
  Address listen_default;
  std::size_t connections_default = 10'000;
  std::string http_serves = "health and metrics";  // Shown in the help of --http.
  // Adds the daemon's own flags. May be empty.
  std::function<void(CLI::App&)> add_flags;
  // Takes the flags in and checks them, without touching a port or the data. May be empty.
  std::function<Status(const DaemonFlags&)> prepare;
  // Starts the node. On error the daemon prints it and exits with 2 for invalid_argument or denied,
  // otherwise 1. A node that later cannot continue (after a failed write, say) calls `on_failed`
  // once, and the daemon exits with 1.
  std::function<Result<RunningNode>(NodeContext, const DaemonFlags&,
                                    std::function<void(const Status&)> on_failed)>
      open;
};

// Returns the exit code of the process.
int run_daemon(int argc, char** argv, const DaemonSpec& spec);

}  // namespace baton
