// CenterNode: one center, from its data directory to its port.
//
// Wires log, ledger, archive and channel server together; the daemon, `baton dev` and the simulator
// all run this class. Destroying it stops at once, as kill -9 would, but for files being closed.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "center/service/center_metrics.h"
#include "common/base/histogram.h"
#include "common/base/limits.h"
#include "common/base/random.h"
#include "common/base/status.h"
#include "common/net/node_context.h"
#include "common/storage/commit_pacer.h"
#include "common/storage/job_gate.h"

namespace baton {
class DataDir;
class DurableEnv;
class KvStore;
struct DiskFacts;
}  // namespace baton

namespace baton::center {

class ChannelServer;
class Ledger;
class LedgerHost;

struct CenterOptions {
  Address listen{"127.0.0.1", kCenterPortDefault};
  std::string data;                   // directory, created when missing
  std::size_t handshakes_max = 1024;  // connections that are not finished yet, beside the others
  std::size_t connections_max = 1024;
  // Bytes; below, only what frees room is accepted. None: what fits the disk (disk_room.h).
  std::optional<std::uint64_t> disk_free_min;
  // None: 4 GiB, or a quarter of a smaller disk.
  std::optional<std::uint64_t> archive_bytes_max;
  // Log bytes after which a snapshot is written.
  std::uint64_t snapshot_log_bytes = std::uint64_t{64} << 20;
  SyncMode sync_mode = SyncMode::kAdaptive;  // the simulator forces the others
  Duration manager_dead_after = kPeerDeadAfter;
};

// How a center is at one moment.
struct CenterState {
  bool serving = false;  // false: the ledger is still behind its log
  bool disk_low = false;
  const Ledger& ledger;
  Millis since_entry{0};  // while serving: how old the ledger's times are
  const Histogram& syncs;
  const TaskTimes& times;
};

class CenterNode {
 public:
  // Opens the data directory, replays the log, listens. Every error is one clear sentence.
  static Result<std::unique_ptr<CenterNode>> open(NodeContext context, CenterOptions options,
                                                  std::function<void(const Status&)> on_failed);
  ~CenterNode();

  [[nodiscard]] Address address() const;
  [[nodiscard]] CenterMetrics metrics() const;
  [[nodiscard]] CenterState state() const;
  // SIGTERM: stop accepting, commit what is in flight, answer it, close. `done` comes within 10 s.
  void drain(std::function<void()> done);

 private:
  CenterNode(NodeContext context, CenterOptions options,
             std::function<void(const Status&)> on_failed);

  Status open_directory();
  Status open_ledger();
  Status listen();
  void start();
  [[nodiscard]] Status check_cluster() const;
  void check_disk();
  void judge_disk(const DiskFacts& disk);
  void fail(const Status& status);

  NodeContext context_;
  const CenterOptions options_;
  const std::function<void(const Status&)> on_failed_;
  Random random_;
  const std::unique_ptr<DurableEnv> env_;
  std::unique_ptr<DataDir> directory_;
  std::unique_ptr<KvStore> store_;
  std::unique_ptr<LedgerHost> host_;
  std::unique_ptr<ChannelServer> channels_;
  TaskTimes times_;
  bool failed_ = false;
  bool disk_low_ = false;
  Loop::TimerId disk_timer_ = 0;
  JobGate gate_;  // last: closes before anything above goes
};

}  // namespace baton::center
