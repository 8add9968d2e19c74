#include "common/daemon/file_budget.h"

#include <algorithm>

#include <sys/resource.h>

#include "common/storage/files/durable_env.h"

namespace baton {
namespace {

// Reserved for the standard streams, the loop, timers, signals and name lookups.
constexpr std::size_t kFilesOfProcess = 24;
// Reserved for a node's files other than tables: locks, logs, the manifest, files being written,
// directories being synced, the archive, snapshots, log segments and the listener.
constexpr std::size_t kFilesOfNode = 19;
constexpr std::size_t kLinksOfNode = 8;  // Connections to the center and to peers.
constexpr std::size_t kTablesMax = 500;  // Per node; the size of a store's table cache.
constexpr std::size_t kHandshakesMin = 4;
constexpr std::size_t kHandshakesMax = 1024;
constexpr std::size_t kFilesOfDoor = 4;  // Listeners, and files read for metrics.
constexpr std::size_t kRefusedAtDoor = 64;
constexpr std::size_t kUnlimited = std::size_t{1} << 24;

std::size_t less(std::size_t from, std::size_t what) { return from - std::min(from, what); }

// Takes the door's share out of budget.sockets.
void share_with_door(FileBudget& budget, std::size_t nodes, std::size_t connections_wanted,
                     std::size_t door_wanted) {
  const std::size_t sockets = less(budget.sockets * nodes, kFilesOfDoor);
  const std::size_t unused =
      less(sockets, nodes * (connections_wanted + kLinksOfNode + 2 * kHandshakesMax));
  const std::size_t room = std::max({sockets / (2 * nodes + 1), unused, std::size_t{2}});
  const std::size_t refused = std::clamp<std::size_t>(room / 8, 1, kRefusedAtDoor);
  budget.door_connections = std::min(door_wanted, room - refused);
  budget.door_sockets = budget.door_connections + refused;
  budget.sockets = less(sockets, budget.door_sockets) / nodes;
}

}  // namespace

FileBudget share_files(std::size_t files_max, std::size_t nodes, std::size_t connections_wanted,
                       std::size_t door_wanted) {
  FileBudget budget;
  budget.files_max = std::min(files_max, kUnlimited);
  budget.tables = std::min(budget.files_max / 8, kTablesMax * nodes);
  budget.sockets =
      less(budget.files_max, kFilesOfProcess + kFilesOfNode * nodes + budget.tables) / nodes;
  if (door_wanted > 0) share_with_door(budget, nodes, connections_wanted, door_wanted);
  // Reserve as many sockets for closing as for handshakes, so that refused clients can read the
  // error.
  const std::size_t for_clients = less(budget.sockets, kLinksOfNode);
  const std::size_t least = std::clamp(for_clients / 16, kHandshakesMin, kHandshakesMax);
  budget.connections =
      std::min(connections_wanted, std::max<std::size_t>(1, less(for_clients, 2 * least)));
  budget.handshakes =
      std::clamp(less(for_clients, budget.connections) / 2, kHandshakesMin, kHandshakesMax);
  return budget;
}

FileBudget claim_files(std::size_t nodes, std::size_t connections_wanted, std::size_t door_wanted) {
  rlimit limit{};
  std::size_t files_max = kUnlimited;
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    const rlimit raised{limit.rlim_max, limit.rlim_max};
    const bool may_rise = limit.rlim_cur < limit.rlim_max;
    if (may_rise && ::setrlimit(RLIMIT_NOFILE, &raised) == 0) limit = raised;
    files_max = std::min<std::size_t>(limit.rlim_cur, kUnlimited);
  }
  const FileBudget budget = share_files(files_max, nodes, connections_wanted, door_wanted);
  keep_tables_open(budget.tables);
  return budget;
}

void warn_of_few_files(const FileBudget& budget, std::size_t connections_wanted, Logger& logger) {
  logger.warn(
      "the file limit is below the connection limit",
      {kv("files_max", budget.files_max), kv("connections_max", connections_wanted),
       kv("lowered_to", budget.connections),
       kv("hint", "raise the hard limit (ulimit -Hn, LimitNOFILE=) or lower --connections-max")});
}

}  // namespace baton
