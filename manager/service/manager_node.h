// ManagerNode: one complete manager, with its data directory, its port and its channel to the
// center.
//
// The daemon, `baton dev` and the simulator all run this class. Destroying it stops the manager at
// once, like kill -9, except that files are closed.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/access/catalog_access.h"
#include "common/base/status.h"
#include "common/net/node_context.h"
#include "manager/service/manager_metrics.h"
#include "manager/service/manager_options.h"
#include "manager/service/service_context.h"

namespace baton::manager {

// Returns invalid_argument for options that ManagerNode::open() would refuse.
Status check_manager_options(const ManagerOptions& options);

// The current health of a manager.
struct ManagerState {
  bool has_center = false;
  bool registered = false;  // Registered on the current channel, and rules and users are known.
  bool disk_low = false;
  const Histogram& syncs;
  bool leads_shard = true;     // It may append to its own shard.
  bool refuses_tasks = false;  // Its copies have kept it from that for some seconds.
  bool draining = false;       // An operator has it emptied.
  bool forwards = false;       // Other managers store the tasks of its clients.
  bool changes_shard = false;  // It is about to get its next shard, which clients do not notice.
  bool centers_full = false;   // The centers have no memory for new tasks.
};

// What the leader of a topic knows of it. The fields are those of TopicInfo in proto/topics.proto.
struct LedTopic {
  struct Subscription {
    std::string queue;
    std::uint64_t position = 0;
    std::uint64_t lag = 0;
    std::uint64_t lost = 0;
  };

  std::string name;
  std::uint64_t first = 0;
  std::uint64_t end = 0;
  std::uint64_t bytes = 0;
  bool sealed = false;
  std::vector<Subscription> subscriptions = {};  // those whose position the ledger has told
};

struct ManagerParts;
class ShardLogs;

class ManagerNode {
 public:
  // Opens the data directory, verifies the log's tail and starts listening. The center need not be
  // up: the manager keeps trying to connect. `on_failed` is called at most once, with an error
  // after which the process must exit.
  static Result<std::unique_ptr<ManagerNode>> open(NodeContext context,
                                                   const ManagerOptions& options,
                                                   std::function<void(const Status&)> on_failed);
  ~ManagerNode();

  [[nodiscard]] Address address() const;
  // Empty until the first start has settled it (node_identity.h).
  [[nodiscard]] const std::string& name() const;
  // Returns how long this manager has not reached the center, or nothing while it does.
  [[nodiscard]] std::optional<Duration> center_away_for() const;
  // Returns the names of the other managers that the center has last listed as up.
  [[nodiscard]] std::vector<std::string> others_up() const;
  // Names the manager's HTTP door to the center. Call it before the loop's next turn.
  void set_page(const Address& page);
  [[nodiscard]] const ManagerMetrics& metrics() const { return metrics_; }
  [[nodiscard]] ManagerState state() const;
  [[nodiscard]] std::vector<LedTopic> led_topics() const;
  // For its doors.
  [[nodiscard]] Gate& gate();
  [[nodiscard]] CatalogAccess& catalog();
  // For the simulation, which compares the copies of shards.
  [[nodiscard]] const ManagerParts& parts() const { return *parts_; }
  void announce_drain();
  // Stops in an orderly way: stops accepting, ends waits, sends clients elsewhere, flushes and
  // closes. Calls `done` within 10 s. Open claims stay valid.
  void drain(std::function<void()> done);

 private:
  ManagerNode(const NodeContext& context, std::function<void(const Status&)> on_failed);

  Status start(const NodeContext& context, const ManagerOptions& options);
  void tick();
  [[nodiscard]] bool room_elsewhere() const;
  void drain_step();

  std::function<void(const Status&)> on_failed_;
  Random random_;
  ManagerMetrics metrics_;
  std::shared_ptr<const void> alive_ = std::make_shared<int>(0);
  ServiceContext context_;
  std::unique_ptr<ShardLogs> logs_;
  std::unique_ptr<ManagerParts> parts_;

  std::uint64_t ticks_ = 0;
  std::function<void()> drained_;
  MonoTime drain_deadline_{};
};

}  // namespace baton::manager
