#include "manager/service/manager_node.h"

#include <algorithm>
#include <utility>

#include "manager/service/manager_parts.h"
#include "manager/service/own_address.h"

namespace baton::manager {
namespace {

constexpr std::uint64_t kTicksPerMembers = 5;  // How often the member list is refreshed.
constexpr std::uint64_t kTicksPerScrub = std::chrono::seconds(1) / kPingInterval;
constexpr std::uint64_t kTicksPerTrim = std::chrono::seconds(10) / kPingInterval;
constexpr Duration kPeerMayComeBack = std::chrono::seconds(60);
// A stop may take 10 s. Requests in flight get this much; closing connections has its own limit.
constexpr Duration kDrainMax = std::chrono::seconds(6);
constexpr Duration kHandOverAtLatest = std::chrono::seconds(1);
constexpr Duration kDrainStep = std::chrono::milliseconds(10);

}  // namespace

Status check_manager_options(const ManagerOptions& options) {
  if (options.centers.empty()) {
    return Status(ErrorCode::kInvalidArgument, "the address of the center is missing");
  }
  if (options.payload_bytes_max == 0 || options.payload_bytes_max > kPayloadBytesHardMax) {
    return Status(ErrorCode::kInvalidArgument, "the payload limit must be 1 byte to 16 MiB");
  }
  if (options.advertise) BATON_RETURN_IF_ERROR(check_advertise(*options.advertise));
  if (!options.zone.empty()) BATON_RETURN_IF_ERROR(validate_zone_name(options.zone));
  return {};
}

Result<std::unique_ptr<ManagerNode>> ManagerNode::open(
    NodeContext context, const ManagerOptions& options,
    std::function<void(const Status&)> on_failed) {
  BATON_RETURN_IF_ERROR(check_manager_options(options));
  std::unique_ptr<ManagerNode> node(new ManagerNode(context, std::move(on_failed)));
  BATON_RETURN_IF_ERROR(node->start(context, options));
  return node;
}

ManagerNode::ManagerNode(const NodeContext& context, std::function<void(const Status&)> on_failed)
    : on_failed_(std::move(on_failed)),
      random_(context.seed),
      context_{context.loop, context.logger, random_, metrics_, alive_, context.boot} {}

ManagerNode::~ManagerNode() = default;

Status ManagerNode::start(const NodeContext& context, const ManagerOptions& options) {
  PayloadLog::Options log_options;
  log_options.sync_mode = options.sync_mode;
  log_options.stretch_bytes = options.stretch_bytes;
  log_options.is_held = [this] { return context_.holds_for_backup(); };
  BATON_ASSIGN_OR_RETURN(logs_,
                         ShardLogs::open(context, options.data, random_, std::move(log_options)));
  const auto fail = [this](const Status& status) {
    // A service manager starts the manager again, which would then give up what only it has.
    if (status.cause() == ErrorCause::kHistoryDiffers)
      static_cast<void>(logs_->condemn(status.message()));
    if (const auto on_failed = std::exchange(on_failed_, nullptr)) on_failed(status);
  };
  logs_->set_on_failed(fail);
  parts_ = std::make_unique<ManagerParts>(context_, context.transport, *logs_, options, fail);
  BATON_RETURN_IF_ERROR(parts_->start(context.transport));
  tick();
  return {};
}

Address ManagerNode::address() const { return parts_->dispatcher.server().address(); }

const std::string& ManagerNode::name() const { return logs_->identity().name; }

std::optional<Duration> ManagerNode::center_away_for() const { return parts_->link.away_for(); }

std::vector<std::string> ManagerNode::others_up() const {
  std::vector<std::string> names;
  for (const Members::Peer& peer : parts_->members.peers()) names.push_back(peer.name);
  return names;
}

void ManagerNode::set_page(const Address& page) { parts_->link.set_page(page); }

Gate& ManagerNode::gate() { return parts_->gate; }

CatalogAccess& ManagerNode::catalog() { return parts_->catalog; }

std::vector<LedTopic> ManagerNode::led_topics() const {
  std::vector<LedTopic> topics;
  for (const v1::TopicInfo& info : parts_->held_topics.led()) {
    topics.push_back({info.name(), info.first(), info.end(), info.bytes(), info.sealed()});
    for (const v1::SubscriptionInfo& one : info.subscription())
      topics.back().subscriptions.push_back({one.queue(), one.position(), one.lag(), one.lost()});
  }
  return topics;
}

ManagerState ManagerNode::state() const {
  return {parts_->link.is_open(),
          parts_->registrar.registered() && parts_->rules.known() && parts_->catalog.version(),
          parts_->disk.is_low(),
          logs_->syncs(),
          parts_->may_append(),
          parts_->refuses_tasks(),
          parts_->members.is_draining(),
          parts_->forwarder.has_targets(),
          parts_->forwarder.changes_shard(),
          !parts_->produce.check_memory().ok()};
}

void ManagerNode::tick() {
  if (const Status present = logs_->check_present(); !present.ok()) {
    if (const auto on_failed = std::exchange(on_failed_, nullptr)) on_failed(present);
    return;
  }
  ++ticks_;
  parts_->callers.check_expiries();
  parts_->dispatcher.release_held();
  parts_->disk.look();
  parts_->disk.set_room_elsewhere(room_elsewhere());
  parts_->review_clients();
  parts_->forwarder.tick();
  parts_->review_copies();
  if (parts_->registrar.registered()) {
    parts_->duties.beat();
    parts_->rules.tick();
    parts_->scheduled_runs.ask();
    parts_->damage.tick();
    parts_->collector.tick(parts_->disk.pressure());
    parts_->audit.tick();
    if (ticks_ % kTicksPerMembers == 0) parts_->duties.refresh_members();
  }
  parts_->tell_peers();
  if (ticks_ % kTicksPerScrub == 0) logs_->scrub();
  if (ticks_ % kTicksPerTrim == 0) logs_->trim_caches();
  context_.loop.call_with_slack(context_.loop.now() + kPingInterval,
                                context_.guarded([this] { tick(); }));
}

// Returns true if another manager may have room. That includes one that went offline recently, and
// is assumed until the center has listed the members.
bool ManagerNode::room_elsewhere() const {
  const MonoTime now = context_.loop.now();
  const auto& others = parts_->members.others();
  return !parts_->members.known() ||
         std::any_of(others.begin(), others.end(), [&](const auto& other) {
           const auto& [name, online_at] = other;
           return now - online_at < kPeerMayComeBack && !parts_->peers.is_full(name);
         });
}

void ManagerNode::announce_drain() {
  parts_->shard_copies.announce_stop();
  if (parts_->registrar.registered() && !parts_->members.places().empty()) parts_->duties.beat();
}

void ManagerNode::drain(std::function<void()> done) {
  drained_ = std::move(done);
  drain_deadline_ = context_.loop.now() + kDrainMax;
  parts_->dispatcher.server().say_goodbye("the manager is stopping");
  parts_->produce.drain();
  parts_->sessions.drain();
  parts_->queries.drain();
  parts_->acts.drain();
  parts_->events.drain();
  parts_->topics.drain();
  parts_->draining = true;
  parts_->dispatcher.release_held();
  drain_step();
}

void ManagerNode::drain_step() {
  // Without a center, the commands of sessions cannot finish, so do not wait for them.
  const bool center_is_there = parts_->registrar.registered();
  const bool served = parts_->produce.idle() && parts_->courier.idle() && parts_->topics.idle() &&
                      (parts_->sessions.idle() || !center_is_there);
  // The others keep their connections for two seconds after the goodbye.
  if (served || context_.loop.now() >= drain_deadline_ - kDrainMax + kHandOverAtLatest) {
    parts_->shard_copies.shut_down();
    parts_->tell_peers();
  }
  const bool idle = served && parts_->shard_copies.has_handed_over() && parts_->forwarder.idle();
  if (!idle && context_.loop.now() < drain_deadline_) {
    context_.call_after(kDrainStep, [this] { drain_step(); });
    return;
  }
  parts_->dispatcher.server().drain(context_.guarded([this] {
    parts_->shard_copies.stop();
    parts_->link.stop();
    parts_->peer_links.stop();
    parts_->topic_router.stop();
    parts_->backups.channels().stop();
    parts_->searches.channels().stop();
    drained_();
  }));
}

}  // namespace baton::manager
