#include "center/service/center_node.h"

#include <algorithm>
#include <utility>

#include "center/service/center_directory.h"
#include "center/service/channel_server.h"
#include "center/service/memory/memory_watch.h"
#include "center/service/queries/type_list.h"
#include "center/service/ready_times.h"
#include "center/service/replicas/replica.h"
#include "center/storage/restore_items.h"
#include "common/base/random.h"
#include "version.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kArchiveBytesMost = std::uint64_t{4} << 30;
constexpr Millis kDiskCheckInterval = std::chrono::seconds(1);  // Also for archive and memory.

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
      ready_(std::make_unique<ReadyTimes>()),
      memory_(std::make_unique<MemoryWatch>(context.loop, context.logger, options_.name,
                                            options_.memory, options_.memory_max)) {}

// The service refers to the replica, which refers to the server but does not call it any more.
CenterNode::~CenterNode() { context_.loop.cancel(disk_timer_); }

Result<std::unique_ptr<CenterNode>> CenterNode::open(NodeContext context, CenterOptions options,
                                                     std::function<void(const Status&)> on_failed) {
  std::unique_ptr<CenterNode> node(
      new CenterNode(context, std::move(options), std::move(on_failed)));
  BATON_RETURN_IF_ERROR(node->open_directory());
  BATON_RETURN_IF_ERROR(node->open_replica());
  BATON_RETURN_IF_ERROR(node->channels_->listen(context.transport));
  node->judge_disk(node->directory_->store().disk());
  node->check_disk();
  node->check_memory();
  node->ready_->start(context.loop.now());
  node->replica_->start(node->address());
  return node;
}

Address CenterNode::address() const { return channels_->address(); }

CenterRole CenterNode::role() const {
  static const Ledger kNoLedger;
  const LedgerHost* host = replica_->host();
  const RaftGroup* group = replica_->group();
  const bool serving = channels_->service() != nullptr;
  const bool following = host != nullptr && !group->leads() && group->state() == MemberState::kUp;
  return {serving, following, group != nullptr ? group->term() : Term(),
          host != nullptr ? host->ledger() : kNoLedger};
}

CenterState CenterNode::state() const {
  const LedgerHost* host = replica_->host();
  const RaftGroup* group = replica_->group();
  const auto [serving, following, term, ledger] = role();
  const Shortfall missing =
      serving ? shortfall_of(ledger, replica_->keeper().voters()) : Shortfall();
  return {serving,
          following,
          group != nullptr && !group->is_sole_voter(),
          replica_->why_no_quorum(),
          term,
          serving && group->leads() ? replica_->keeper().tolerates() : 0,
          missing.copies,
          missing.centers,
          has_restore_hold(ledger),
          !disk_low_.empty(),
          memory_->last(),
          ledger,
          serving ? host->since_entry() : Millis(0),
          directory_->store().syncs(),
          times_,
          *ready_,
          host != nullptr ? &host->figures() : nullptr,
          serving ? channels_->service()->shards().count() : ShardCounts(),
          [this] { return channels_->service()->scheduler().figures(); },
          [this] {
            LedgerHost& leader = *replica_->host();
            const MonoTime now = context_.loop.now();
            const TypeCoverage coverage(leader.ledger(), channels_->service()->profiles(), now);
            return measure_types(leader.ledger(), leader.types(), coverage,
                                 leader.figures().type_time(now));
          }};
}

void CenterNode::announce_drain() { replica_->fellows().set_stopping(); }

void CenterNode::drain(std::function<void()> done) {
  const auto finish = [this, done = std::move(done)] {
    replica_->write_out_archive();  // So that `audit verify` finds the last second too.
    context_.worker.run([] {}, gate_.on_loop(done));
  };
  replica_->leave([this, finish] { channels_->drain(finish); });
}

// Without other peers, the first start of a center creates the cluster. Its id is then stored in the
// data directory.
Status CenterNode::open_directory() {
  BATON_ASSIGN_OR_RETURN(directory_, CenterDirectory::open(*env_, options_.data, random_));
  if (!directory_->identity().cluster && options_.peers.size() < 2) {
    BATON_RETURN_IF_ERROR(directory_->found_alone(ClusterId(random_.uuid()), options_.first_level));
    context_.logger.info("new cluster", {kv("cluster", directory_->identity().cluster)});
  }
  env_->log_corrections_to(context_.logger);
  BATON_RETURN_IF_ERROR(directory_->open_store());
  Store& store = directory_->store();
  store.dropped().log_to(context_.logger);
  if (options_.disk_free_min) store.segments().set_floor(*options_.disk_free_min);
  return Status();
}

Status CenterNode::open_replica() {
  Replica::Options options;
  options.fellows = {options_.name, options_.peers, options_.election_timeout};
  options.log.sync_mode = options_.sync_mode;
  // A snapshot frees only whole segments.
  options.log.segment_bytes =
      std::min<std::size_t>(options.log.segment_bytes, options_.snapshot_log_bytes);
  options.log.group.trust_tail = options_.trust_tail;
  options.log.group.store.lag_bytes_max = options_.lag_bytes_max;
  options.host.archive.bytes_max = options_.archive_bytes_max.value_or(
      std::min(kArchiveBytesMost, directory_->store().disk().total / 4));
  options.host.snapshot_log_bytes = options_.snapshot_log_bytes;
  // Recent events must leave most of a small memory to the tasks.
  if (const std::uint64_t max = memory_->last().max_bytes(); max != 0)
    options.host.feed_bytes = std::min<std::size_t>(options.host.feed_bytes, max / 12);
  options.host.first_level = options_.first_level;
  options.host.replicas = options_.replicas;
  options.host.restored = options_.restored;
  options.host.restored_hold = options_.restored_hold;
  if (options_.finalize) options.host.level_min = kFeatureLevelNewest;
  Replica::Events events{
      .on_review = [this] { on_review(); },
      .on_stopped =
          [this] { channels_->stop(Status(ErrorCode::kNotLeader, "this center no longer leads")); },
      .on_applied =
          [this](const Effects& effects) {
            if (channels_->service() == nullptr) return;
            times_.add(effects.waited, effects.ran);
            channels_->service()->on_applied(effects);
          },
      .on_entry = [this](const Effects& effects) { on_entry(effects); },
      .on_host_ends =
          [this] {
            channels_->forget_host();
            ready_->start(context_.loop.now());
          },
      .on_failed = [this](const Status& status) { fail(status); }};
  replica_ = std::make_unique<Replica>(context_, *env_, *directory_, random_, std::move(options),
                                       std::move(events));

  ServerOptions server;
  server.listen = options_.listen;
  server.software = std::string("baton ") + kVersion;
  server.connections_max = options_.connections_max;
  server.handshakes_max = options_.handshakes_max;
  server.frame_bytes_max = kChannelFrameBytesMax;
  server.queue_bytes_soft = kQueueBytesSoft;
  server.queue_bytes_hard = kQueueBytesHard;
  channels_ = std::make_unique<ChannelServer>(context_, std::move(server), *replica_, [this] {
    const RaftGroup* group = replica_->group();
    v1::CenterPage page;
    if (group != nullptr && !group->leads()) replica_->keeper().list(page);
    return ChannelServer::Whereabouts{
        directory_->identity().cluster,
        group == nullptr || group->leads() ? "" : group->leader_name(),
        replica_->fellows().addresses(),
        group == nullptr ? 0 : group->configuration().voters().size(), std::move(page)};
  });
  return replica_->open(channels_->outbox());
}

void CenterNode::on_review() {
  if (failed_) return;
  if (replica_->may_serve() && channels_->service() == nullptr) {
    LedgerHost& host = *replica_->host();
    if (host.level() < kFeatureLevelNewest) {
      context_.logger.warn("upgrade is not final", {kv("feature_level", level_number(host.level())),
                                                    kv("hint", kFinalizeAdvice)});
    }
    channels_->start(host, replica_->keeper(),
                     {directory_->identity().cluster, options_.manager_dead_after,
                      options_.queues_max, &replica_->sender()});
  }
  if (ChannelService* service = channels_->service())
    service->tell_centers(replica_->fellows().addresses());
  finalize_if_asked();
  tell_room();
  channels_->review();
}

void CenterNode::finalize_if_asked() {
  ChannelService* service = channels_->service();
  if (options_.finalize && !failed_ && service != nullptr && replica_->may_serve())
    service->finalizer().finalize_if_centers_upgraded();
}

// Queries the file system on the worker, because that can block.
void CenterNode::check_disk() {
  disk_timer_ = context_.loop.call_after(kDiskCheckInterval, gate_.on_loop([this] {
    replica_->write_out_archive();
    check_memory();
    finalize_if_asked();  // The last older manager may have been upgraded.
    const auto disk = std::make_shared<DiskFacts>();
    context_.worker.run(gate_.job([this, disk] { *disk = directory_->store().disk(); }),
                        gate_.on_loop([this, disk] {
                          judge_disk(*disk);
                          check_disk();
                        }));
  }));
}

void CenterNode::judge_disk(const DiskFacts& disk) {
  if (const Status present = directory_->check_present(disk); !present.ok()) return fail(present);
  directory_->keep_ballast(disk);
  const std::uint64_t floor = options_.disk_free_min.value_or(disk_floor(disk.total));
  const bool low = is_disk_low(disk, floor, !disk_low_.empty());
  if (low == disk_low_.empty()) {
    context_.logger.warn(
        low ? "disk almost full, new tasks are postponed" : "disk has room again",
        {kv("folder", directory_->path()), kv("free_bytes", disk.free), kv("floor_bytes", floor),
         kv("hint",
            low ? std::string(kDiskAdvice) + "; see docs/runbooks/disk-full.md" : "none needed")});
  }
  disk_low_ =
      low ? "the disk of the center is nearly full: " + disk_text(directory_->path(), disk, floor) +
                "; " + kDiskAdvice
          : "";
  replica_->fellows().set_disk_low(low);
  tell_room();
}

void CenterNode::on_entry(const Effects& effects) {
  ready_->add(effects.transitions, context_.loop.now());
  if (memory_->on_entry(replica_->host()->ledger())) tell_memory();
}

// A catch-up holds two ledgers for a moment, which is what the room above the maximum is for.
void CenterNode::check_memory() {
  if (replica_->host() == nullptr) return;
  if (!replica_->is_catching_up()) memory_->tick(replica_->host()->ledger());
  tell_memory();
}

// It is posted, because managers must get the outcomes of an entry before anything with its index.
void CenterNode::tell_memory() {
  if (memory_->last().max_bytes() == 0) return;
  context_.loop.post(gate_.on_loop([this] {
    if (failed_) return;
    // A ledger that is about to be replaced says nothing about the cluster's backlog.
    replica_->fellows().set_memory(replica_->is_catching_up() ? v1::CenterMemory()
                                                              : memory_->last());
    tell_room();
  }));
}

void CenterNode::tell_room() {
  if (channels_->service() == nullptr) return;
  channels_->service()->set_memory(replica_->fellows().tightest_memory());
  const std::string others = replica_->fellows().voters_without_room();
  channels_->service()->set_disk_low(!disk_low_.empty() || others.empty()
                                         ? disk_low_
                                         : "the disks of the centers " + others +
                                               " are nearly full; " + kDiskAdvice);
}

void CenterNode::fail(const Status& status) {
  if (std::exchange(failed_, true)) return;
  replica_->stop(status);
  channels_->stop(Status(ErrorCode::kUnavailable, "this center has failed"));
  // Post the callback so that it may destroy the node.
  context_.loop.post(gate_.on_loop([this, status] {
    if (on_failed_) on_failed_(status);
  }));
}

CenterMetrics CenterNode::metrics() const {
  CenterMetrics metrics = channels_->metrics();
  replica_->count(metrics);
  return metrics;
}

}  // namespace baton::center
