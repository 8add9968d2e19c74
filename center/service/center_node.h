// CenterNode: one center. It wires together the directory, its replica of the ledger, and the server.
//
// The daemon, `baton dev` and the simulator all run this class. Destroying it stops the center at
// once, like kill -9, except that files are closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "center/service/center_metrics.h"
#include "center/service/figures/type_metrics.h"
#include "center/service/memory/memory_probe.h"
#include "center/service/peers.h"
#include "center/service/schedules/schedule_figures.h"
#include "center/service/shards/shard_counts.h"
#include "common/base/containers/histogram.h"
#include "common/base/generations.h"
#include "common/base/job_gate.h"
#include "common/base/limits.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/compat/feature_level.h"
#include "common/net/node_context.h"
#include "common/storage/log/commit_pacer.h"

namespace baton {
class DurableEnv;
struct DiskFacts;
namespace v1 {
class CenterMemory;
}  // namespace v1
}  // namespace baton

namespace baton::center {

class CenterDirectory;
class ChannelServer;
struct Effects;
class Ledger;
class LedgerFigures;
class MemoryWatch;
class ReadyTimes;
class Replica;

struct CenterOptions {
  Address listen{"127.0.0.1", kCenterPortDefault};
  std::string data;                   // The data directory; created if missing.
  std::size_t handshakes_max = 1024;  // Unfinished handshakes, in addition to connections_max.
  std::size_t connections_max = 1024;
  // With fewer free bytes, new tasks are postponed. The default depends on the disk (disk_room.h).
  std::optional<std::uint64_t> disk_free_min;
  // The default is 4 GiB or a quarter of the disk, whichever is less.
  std::optional<std::uint64_t> archive_bytes_max;
  // Near this, new tasks are refused. The default is a third of the probe's limit.
  std::optional<std::uint64_t> memory_max;
  MemoryProbe memory;
  // A snapshot is written each time the log has grown by this much.
  std::uint64_t snapshot_log_bytes = std::uint64_t{64} << 20;
  SyncMode sync_mode = SyncMode::kAdaptive;  // The simulator forces the other modes.
  Duration manager_dead_after = kConnectionDeadAfter;
  bool finalize = false;       // Raise an existing cluster to the newest feature level at once.
  Generation restored;         // Begin this generation, unless the ledger has reached it.
  bool restored_hold = false;  // That generation begins with schedules and retention on hold.
  FeatureLevel first_level = kFeatureLevelNewest;  // Of a new cluster. Tests start lower.
  std::uint32_t replicas = 1;                      // Of a new cluster's shards.
  std::string name = "center";
  Peers peers;  // Empty, or includes this center.
  Duration election_timeout = kElectionTimeoutDefault;
  bool trust_tail = false;
  std::size_t queues_max = kQueuesMaxDefault;
  // The most log that is kept for a center that lags. Tests keep less.
  std::uint64_t lag_bytes_max = std::uint64_t{256} << 20;
};

// The state of a center at one moment.
struct CenterState {
  bool serving = false;    // It leads, and takes managers.
  bool following = false;  // Another center leads, and this one keeps up.
  bool has_rivals = false;
  std::string no_quorum;  // Why it is not a part of a working majority, or "".
  Term term;
  std::size_t tolerates = 0;  // Valid only while serving.
  // What a restore has left, as in v1::CenterInfo. Valid only while serving.
  std::uint32_t missing_copies = 0;
  std::uint32_t missing_centers = 0;
  bool restore_hold = false;
  bool disk_low = false;
  const v1::CenterMemory& memory;  // Of this center.
  const Ledger& ledger;            // Empty while there is none.
  Millis since_entry{0};           // Time since the last entry. Valid only while serving.
  const Histogram& syncs;
  const TaskTimes& times;
  const ReadyTimes& ready;                            // Valid only while serving.
  const LedgerFigures* figures;                       // Not null while serving.
  ShardCounts shards{};                               // Valid only while serving.
  std::function<ScheduleFigures()> schedules{};       // Call it only while serving.
  std::function<std::vector<TypeMetrics>()> types{};  // Likewise.
};

// The fields of CenterState that are cheap to read.
struct CenterRole {
  bool serving = false;
  bool following = false;
  Term term;
  const Ledger& ledger;
};

class CenterNode {
 public:
  // Opens the data directory, listens, and starts the replay. Errors are worded for the operator.
  static Result<std::unique_ptr<CenterNode>> open(NodeContext context, CenterOptions options,
                                                  std::function<void(const Status&)> on_failed);
  ~CenterNode();

  [[nodiscard]] Address address() const;
  [[nodiscard]] CenterMetrics metrics() const;
  [[nodiscard]] CenterState state() const;
  [[nodiscard]] CenterRole role() const;
  // Hands the lead over, stops accepting, commits and answers the commands in flight, and closes.
  // Calls `done` within 10 s.
  void drain(std::function<void()> done);
  // Call it when drain() is coming. The other centers stop counting on this one, and take the lead.
  void announce_drain();

 private:
  CenterNode(NodeContext context, CenterOptions options,
             std::function<void(const Status&)> on_failed);

  Status open_directory();
  Status open_replica();
  void on_review();
  void finalize_if_asked();
  void tell_room();
  void on_entry(const Effects& effects);
  void check_memory();
  void tell_memory();
  void check_disk();
  void judge_disk(const DiskFacts& disk);
  void fail(const Status& status);

  NodeContext context_;
  const CenterOptions options_;
  const std::function<void(const Status&)> on_failed_;
  Random random_;
  const std::unique_ptr<DurableEnv> env_;
  std::unique_ptr<CenterDirectory> directory_;
  std::unique_ptr<Replica> replica_;
  std::unique_ptr<ChannelServer> channels_;
  TaskTimes times_;
  const std::unique_ptr<ReadyTimes> ready_;
  const std::unique_ptr<MemoryWatch> memory_;
  bool failed_ = false;
  std::string disk_low_;  // Why, or "".
  Loop::TimerId disk_timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
