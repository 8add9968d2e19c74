// CenterNode: one center. It wires together the log, the ledger, the archive and the server.
//
// The daemon, `baton dev` and the simulator all run this class. Destroying it stops the center at
// once, like kill -9, except that files are closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "center/service/center_metrics.h"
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
class DataDir;
class DurableEnv;
class Store;
struct DiskFacts;
}  // namespace baton

namespace baton::center {

class ChannelServer;
class Ledger;
class LedgerHost;
class QueueFailures;
class ReadyTimes;

struct CenterOptions {
  Address listen{"127.0.0.1", kCenterPortDefault};
  std::string data;                   // The data directory; created if missing.
  std::size_t handshakes_max = 1024;  // Unfinished handshakes, in addition to connections_max.
  std::size_t connections_max = 1024;
  // With fewer free bytes, new tasks are postponed. The default depends on the disk (disk_room.h).
  std::optional<std::uint64_t> disk_free_min;
  // The default is 4 GiB or a quarter of the disk, whichever is less.
  std::optional<std::uint64_t> archive_bytes_max;
  // A snapshot is written each time the log has grown by this much.
  std::uint64_t snapshot_log_bytes = std::uint64_t{64} << 20;
  SyncMode sync_mode = SyncMode::kAdaptive;  // The simulator forces the other modes.
  Duration manager_dead_after = kConnectionDeadAfter;
  bool finalize = false;  // Raise an existing cluster to the newest feature level at once.
  Generation restored;    // Begin this generation, unless the ledger has reached it.
  FeatureLevel first_level = kFeatureLevelNewest;  // Of a new cluster. Tests start lower.
};

// The state of a center at one moment.
struct CenterState {
  bool serving = false;  // False while the log is being replayed.
  bool disk_low = false;
  const Ledger& ledger;
  Millis since_entry{0};  // Time since the last entry. Valid only while serving.
  const Histogram& syncs;
  const TaskTimes& times;
  const ReadyTimes& ready;  // Valid only while serving.
  const QueueFailures& failures;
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
  // Stops accepting, commits and answers the commands in flight, and closes. Calls `done` within 10
  // s.
  void drain(std::function<void()> done);

 private:
  CenterNode(NodeContext context, CenterOptions options,
             std::function<void(const Status&)> on_failed);

  Status open_directory();
  Status open_ledger();
  Status listen();
  void start();
  [[nodiscard]] Status check_cluster() const;
  void on_serving();
  Status follow_level();
  void check_disk();
  void judge_disk(const DiskFacts& disk);
  void fail(const Status& status);

  NodeContext context_;
  const CenterOptions options_;
  const std::function<void(const Status&)> on_failed_;
  Random random_;
  const std::unique_ptr<DurableEnv> env_;
  std::unique_ptr<DataDir> directory_;
  std::unique_ptr<Store> store_;
  std::unique_ptr<LedgerHost> host_;
  std::unique_ptr<ChannelServer> channels_;
  TaskTimes times_;
  const std::unique_ptr<ReadyTimes> ready_;
  bool failed_ = false;
  bool disk_low_ = false;
  Loop::TimerId disk_timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
