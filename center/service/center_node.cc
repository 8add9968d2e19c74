#include "center/service/center_node.h"

#include <algorithm>
#include <utility>

#include "center/service/channel_server.h"
#include "center/service/ledger_host.h"
#include "center/service/ready_times.h"
#include "common/base/random.h"
#include "common/log/local_log.h"
#include "common/storage/data_dir.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/segments/log_segments.h"
#include "version.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kArchiveBytesMost = std::uint64_t{4} << 30;
constexpr Millis kDiskCheckInterval = std::chrono::seconds(1);  // Also flushes the archive.

// Limits for a manager's unread output. They are high so that a burst of grants does not get a
// healthy manager disconnected.
constexpr std::size_t kQueueBytesSoft = std::size_t{16} << 20;
constexpr std::size_t kQueueBytesHard = std::size_t{64} << 20;

}  // namespace

CenterNode::CenterNode(NodeContext context, CenterOptions options,
                       std::function<void(const Status&)> on_failed)
    : context_(context),
      options_(std::move(options)),
      on_failed_(std::move(on_failed)),
      random_(context.seed),
      env_(std::make_unique<DurableEnv>(context.env)),
      ready_(std::make_unique<ReadyTimes>()) {}

CenterNode::~CenterNode() { context_.loop.cancel(disk_timer_); }

Result<std::unique_ptr<CenterNode>> CenterNode::open(NodeContext context, CenterOptions options,
                                                     std::function<void(const Status&)> on_failed) {
  std::unique_ptr<CenterNode> node(
      new CenterNode(context, std::move(options), std::move(on_failed)));
  BATON_RETURN_IF_ERROR(node->open_directory());
  BATON_RETURN_IF_ERROR(node->open_ledger());
  BATON_RETURN_IF_ERROR(node->listen());
  node->start();
  return node;
}

Address CenterNode::address() const { return channels_->address(); }

CenterState CenterNode::state() const {
  return {host_->serving(), disk_low_, host_->ledger(), host_->since_entry(),
          store_->syncs(),  times_,    *ready_,         host_->failures()};
}

void CenterNode::drain(std::function<void()> done) { channels_->drain(std::move(done)); }

// The first start of a center creates the cluster. Its id is then stored in the data directory.
Status CenterNode::open_directory() {
  BATON_ASSIGN_OR_RETURN(directory_,
                         DataDir::open(*env_, options_.data, StoreKind::kCenter, random_));
  if (!directory_->identity().cluster) {
    Identity identity = directory_->identity();
    identity.cluster = ClusterId(random_.uuid());
    identity.level = options_.first_level;
    BATON_RETURN_IF_ERROR(directory_->save(identity));
    context_.logger.info("new cluster", {kv("cluster", identity.cluster)});
  }
  BATON_ASSIGN_OR_RETURN(store_, directory_->open_store());
  store_->dropped().warn(context_.logger);
  if (options_.disk_free_min) store_->segments().set_floor(*options_.disk_free_min);
  return Status();
}

Status CenterNode::open_ledger() {
  LocalLog::Options log_options;
  log_options.snapshot_directory = directory_->path() + "/snapshots";
  log_options.replaced_directory = directory_->path() + "/archive";
  log_options.sync_mode = options_.sync_mode;
  // A snapshot frees only whole segments.
  log_options.segment_bytes =
      std::min<std::size_t>(log_options.segment_bytes, options_.snapshot_log_bytes);
  log_options.workers = context_.log_workers;
  BATON_ASSIGN_OR_RETURN(std::unique_ptr<LocalLog> log,
                         LocalLog::open(context_.loop, context_.worker, *env_, *store_, random_,
                                        std::move(log_options)));
  LedgerHost::Options options;
  options.archive.directory = directory_->path() + "/archive";
  options.archive.bytes_max =
      options_.archive_bytes_max.value_or(std::min(kArchiveBytesMost, store_->disk().total / 4));
  options.snapshot_log_bytes = options_.snapshot_log_bytes;
  options.cluster = directory_->identity().cluster;
  options.boot = context_.boot;
  options.first_level = options_.first_level;
  options.restored = options_.restored;
  if (options_.finalize) options.level_min = kFeatureLevelNewest;
  BATON_ASSIGN_OR_RETURN(host_,
                         LedgerHost::open(context_.loop, context_.worker, *env_, context_.logger,
                                          std::move(log), std::move(options)));
  return check_cluster();
}

Status CenterNode::listen() {
  ServerOptions options;
  options.listen = options_.listen;
  options.software = std::string("baton ") + kVersion;
  options.connections_max = options_.connections_max;
  options.handshakes_max = options_.handshakes_max;
  options.frame_bytes_max = kChannelFrameBytesMax;
  options.queue_bytes_soft = kQueueBytesSoft;
  options.queue_bytes_hard = kQueueBytesHard;
  const ChannelService::Options service{directory_->identity().cluster,
                                        options_.manager_dead_after};
  channels_ = std::make_unique<ChannelServer>(context_, *host_, std::move(options), service);
  return channels_->listen(context_.transport);
}

void CenterNode::start() {
  judge_disk(store_->disk());
  check_disk();
  host_->start({
      .on_serving = [this] { on_serving(); },
      .on_stopped =
          [this] { channels_->stop(Status(ErrorCode::kNotLeader, "this center no longer leads")); },
      .on_applied =
          [this](const Effects& effects) {
            if (const Status level = follow_level(); !level.ok()) return fail(level);
            times_.add(effects.waited, effects.ran);
            ready_->add(effects.transitions, context_.loop.now());
            channels_->service().on_applied(effects);
          },
      .on_failed = [this](const Status& status) { fail(status); },
  });
}

void CenterNode::on_serving() {
  if (const Status cluster = check_cluster(); !cluster.ok()) return fail(cluster);
  if (const Status level = follow_level(); !level.ok()) return fail(level);
  if (host_->level() < kFeatureLevelNewest) {
    context_.logger.warn("upgrade is not final", {kv("feature_level", level_number(host_->level())),
                                                  kv("hint", kFinalizeAdvice)});
  }
  ready_->start(context_.loop.now());
  channels_->start();
}

// The ledger decides and the directory follows, so the next start completes what a crash cut short.
Status CenterNode::follow_level() {
  const FeatureLevel level = host_->ledger().rules();
  if (level <= directory_->identity().level) return {};
  BATON_RETURN_IF_ERROR(directory_->raise_level(*store_, level));
  if (level == kFeatureLevelNewest)
    context_.logger.info("upgrade is final", {kv("feature_level", level_number(level))});
  return {};
}

Status CenterNode::check_cluster() const {
  const ClusterId ledger = host_->ledger().cluster();
  if (!ledger || ledger == directory_->identity().cluster) return Status();
  return Status(ErrorCode::kConflict, "data directory " + directory_->path() +
                                          " belongs to cluster " +
                                          to_string(directory_->identity().cluster) +
                                          ", but its ledger to cluster " + to_string(ledger));
}

// Queries the file system on the worker, because that can block.
void CenterNode::check_disk() {
  disk_timer_ = context_.loop.call_after(kDiskCheckInterval, gate_.on_loop([this] {
    host_->write_out_archive();
    const auto disk = std::make_shared<DiskFacts>();
    context_.worker.run(gate_.job([this, disk] { *disk = store_->disk(); }),
                        gate_.on_loop([this, disk] {
                          judge_disk(*disk);
                          check_disk();
                        }));
  }));
}

void CenterNode::judge_disk(const DiskFacts& disk) {
  const std::uint64_t floor = options_.disk_free_min.value_or(disk_floor(disk.total));
  const bool low = is_disk_low(disk, floor, disk_low_);
  if (low != disk_low_) {
    context_.logger.warn(low ? "disk almost full, new tasks are postponed" : "disk has room again",
                         {kv("folder", directory_->path()), kv("free_bytes", disk.free),
                          kv("floor_bytes", floor), kv("hint", low ? kDiskAdvice : "none needed")});
  }
  disk_low_ = low;
  channels_->service().set_disk_low(
      low ? "the disk of the center is nearly full: " + disk_text(directory_->path(), disk, floor) +
                "; " + kDiskAdvice
          : "");
}

void CenterNode::fail(const Status& status) {
  if (std::exchange(failed_, true)) return;
  channels_->stop(Status(ErrorCode::kUnavailable, "this center has failed"));
  // Post the callback so that it may destroy the node.
  context_.loop.post(gate_.on_loop([this, status] {
    if (on_failed_) on_failed_(status);
  }));
}

CenterMetrics CenterNode::metrics() const {
  CenterMetrics metrics = channels_->metrics();
  metrics.entries = host_->entries();
  metrics.snapshots = host_->snapshots();
  metrics.audit_violations = host_->auditor().violations();
  return metrics;
}

}  // namespace baton::center
