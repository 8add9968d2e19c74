// ManagerNode: one manager, from its data directory to its port and its channel to the center.
//
// The daemon, `baton dev` and the simulator all run this class. Destroying it stops at once, as
// kill -9 would, but for files being closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/limits.h"
#include "common/base/status.h"
#include "common/net/node_context.h"
#include "common/storage/commit_pacer.h"
#include "manager/service/manager_metrics.h"

namespace baton::manager {

struct ManagerOptions {
  Address listen{"127.0.0.1", kManagerPortDefault};
  std::vector<Address> centers;
  std::string data;  // directory, created when missing
  std::string name;  // empty: the one of the data directory, or at first start its address
  std::optional<Address> advertise;  // where others reach it; none: see own_address.h
  std::size_t connections_max = 10'000;
  std::size_t handshakes_max = 1024;  // unfinished ones beside them
  std::size_t payload_bytes_max = kPayloadBytesDefaultMax;
  // Bytes; below, nothing new is stored. None: what fits the disk (disk_room.h).
  std::optional<std::uint64_t> disk_free_min;
  // The simulator forces the other modes, and makes stretches so small that short runs fill them.
  SyncMode sync_mode = SyncMode::kAdaptive;
  std::size_t stretch_bytes = std::size_t{4} << 20;
  std::size_t producers_max = 65'536;  // active at once; others get retry_later
};

// How a manager is at one moment.
struct ManagerState {
  bool has_center = false;
  bool registered = false;  // with the center that it has now, and told the rules of the queues
  bool disk_low = false;
  const Histogram& syncs;
};

class ManagerNode {
 public:
  // Opens the data directory, verifies the log's tail, listens. Every error is one clear sentence.
  // The center need not be there: it is looked for until it is found.
  static Result<std::unique_ptr<ManagerNode>> open(NodeContext context, ManagerOptions options,
                                                   std::function<void(const Status&)> on_failed);
  virtual ~ManagerNode() = default;

  [[nodiscard]] virtual Address address() const = 0;
  [[nodiscard]] virtual const ManagerMetrics& metrics() const = 0;
  [[nodiscard]] virtual ManagerState state() const = 0;
  // SIGTERM: stop accepting, end waits, tell clients to go elsewhere, flush, close. `done` comes
  // within 10 s. Open claims stay valid.
  virtual void drain(std::function<void()> done) = 0;
};

}  // namespace baton::manager
