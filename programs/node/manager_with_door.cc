#include "programs/node/manager_with_door.h"

#include <memory>
#include <utility>

#include <malloc.h>

#include "common/base/job_gate.h"
#include "common/net/asio_loop.h"
#include "common/net/local_transport.h"
#include "gateway/amqp/door.h"
#include "gateway/asio_port.h"
#include "programs/node/node_door.h"
#include "programs/node/process_metrics.h"
#include "version.h"

namespace baton::node {
namespace {

// Each part uses those above it.
struct ManagerParts {
  explicit ManagerParts(NodeContext context) : transport(context.loop, context.transport) {}

  LocalTransport transport;
  std::unique_ptr<Transport> wrapped;  // Null without chaos.
  std::unique_ptr<manager::ManagerNode> node;
  std::unique_ptr<amqp::Door> amqp;
  std::unique_ptr<Listener> amqp_port;
  std::unique_ptr<NodeDoor> door;
  JobGate gate;
};

// By itself, malloc keeps most of what a burst of work has freed. Trimming holds its locks, so a busy
// manager does it only at every third turn.
void trim_heap_regularly(Loop& loop, Worker& background, const ManagerParts& parts,
                         int skipped = 0) {
  constexpr std::uint64_t kIdleSyncsMax = 1000;
  constexpr int kSkippedMax = 2;
  const auto trim = [&, skipped, syncs = parts.node->state().syncs.count()] {
    const bool is_idle = parts.node->state().syncs.count() - syncs < kIdleSyncsMax;
    const bool trims = is_idle || skipped == kSkippedMax;
    if (trims) background.run([] { ::malloc_trim(0); }, [] {});
    trim_heap_regularly(loop, background, parts, trims ? 0 : skipped + 1);
  };
  loop.call_after(std::chrono::seconds(10), parts.gate.on_loop(trim));
}

NodeContext with_transport(NodeContext context, Transport& transport) {
  return {context.loop, context.worker,     transport,    context.env,        context.logger,
          context.seed, context.background, context.boot, context.log_workers};
}

std::vector<http::ReadyCheck> checks_of(const manager::ManagerState& state) {
  const bool changes = state.changes_shard;
  std::vector<http::ReadyCheck> checks{
      {"center", state.has_center || changes ? "" : "no center can be reached"},
      {"registered",
       state.registered || changes ? "" : "this manager is not registered with the center"},
      {"shard",
       state.leads_shard || changes || state.draining
           ? ""
           : "this manager does not lead its shard, or that waits for three managers; "
             "its disk may be full or slow, or was within the last minute: see `baton manager ls`"},
      {"disk", state.disk_low ? kDiskIsLow : ""}};
  if (state.draining)
    checks.push_back({"draining", "this manager is draining or drained: see `baton manager ls`"});
  return checks;
}

void add_topic_metrics(MetricList& list, const manager::LedTopic& topic) {
  const MetricList::Labels::value_type name{"topic", topic.name};
  list.gauge("baton_topic_first_offset", "Retention has dropped the events below this offset.",
             topic.first, {name});
  list.gauge("baton_topic_end_offset", "The offset of the topic's next event.", topic.end, {name});
  list.gauge("baton_topic_bytes", "About how much of each copy's disk the topic takes.",
             topic.bytes, {name});
  list.gauge("baton_topic_sealed", "1 if the topic has lost events, and takes no more.",
             topic.sealed, {name});
  for (const manager::LedTopic::Subscription& subscription : topic.subscriptions) {
    const MetricList::Labels both{name, {"queue", subscription.queue}};
    list.gauge("baton_subscription_position", "The next offset to become a task.",
               subscription.position, both);
    list.gauge("baton_subscription_lag_events", "Offsets between the position and the topic's end.",
               subscription.lag, both);
    list.gauge("baton_subscription_lost_events",
               "Events that were gone before the subscription reached them, since its last seek.",
               subscription.lost, both);
  }
}

void add_manager_metrics(MetricList& list, const manager::ManagerNode& node) {
  const manager::ManagerMetrics& counts = node.metrics();
  list.counter("baton_produce_confirmed_total",
               "Tasks that this manager confirmed, including repeated ones.",
               counts.tasks_confirmed);
  list.counter("baton_produce_refused_total",
               "Tasks that this manager refused, temporarily or permanently.",
               counts.tasks_refused);
  list.counter("baton_produce_paced_total",
               "Tasks that this manager confirmed late, to leave time for its consumers.",
               counts.tasks_paced);
  list.histogram("baton_produce_confirm_seconds", "Time from a task's arrival to its confirmation.",
                 counts.confirm);
  list.counter("baton_deliveries_total", "Claims that this manager delivered to workers.",
               counts.claims_delivered);
  for (const auto& [reason, claims] : {std::pair("undelivered", counts.given_back_undelivered),
                                       std::pair("unreachable", counts.given_back_unreachable),
                                       std::pair("damaged", counts.given_back_damaged)}) {
    list.counter("baton_deliveries_failed_total", "Claims that this manager could not deliver.",
                 claims, {{"reason", reason}});
  }
  list.counter("baton_center_connections_total", "Connections opened to the center.",
               counts.center_connections);
  list.counter("baton_user_changes_total",
               "Changes of users and secrets made through this manager.", counts.user_changes);
  list.histogram("baton_sync_seconds", "Time to write and sync one batch.", node.state().syncs);
  list.counter("baton_events_published_total",
               "Events appended to the topics that this manager leads.", counts.events_published);
  for (const manager::LedTopic& topic : node.led_topics()) add_topic_metrics(list, topic);
}

void add_amqp_metrics(MetricList& list, const amqp::DoorCounts& counts) {
  list.gauge("baton_amqp_connections", "Open AMQP connections.", counts.connections);
  list.gauge("baton_amqp_channels", "Open AMQP channels.", counts.channels);
  list.gauge("baton_amqp_consumers", "AMQP consumers.", counts.consumers);
  for (const auto& [outcome, count] :
       {std::pair("stored", counts.published), std::pair("unroutable", counts.unroutable),
        std::pair("failed", counts.failed)}) {
    list.counter("baton_amqp_published_total", "Messages that AMQP clients published here.", count,
                 {{"outcome", outcome}});
  }
  for (std::size_t i = 0; i < counts.dropped.size(); ++i) {
    list.counter("baton_amqp_dropped_total", "AMQP messages that ended without an ack.",
                 counts.dropped[i], {{"reason", std::string(amqp::kDropReasons[i])}});
  }
  list.counter("baton_amqp_delivered_total", "Messages handed to AMQP clients.", counts.delivered);
  list.counter("baton_amqp_late_acks_total", "AMQP acks that arrived after their lease had ended.",
               counts.late_acks);
  list.counter("baton_amqp_dead_letters_total", "Dead tasks passed to a dead-letter exchange.",
               counts.dead_letters);
  list.counter("baton_amqp_errors_total", "Channels and connections closed for an error.",
               counts.errors);
}

OwnManager own_manager(ManagerParts& parts, const manager::ManagerOptions& options) {
  return {
      .transport = parts.transport,
      .address = parts.node->address(),
      .seed = system_seed() | 1,
      .payload_bytes_max = options.payload_bytes_max,
      .name = [&parts] { return parts.node->name(); },
      .center_away_for = [&parts] { return parts.node->center_away_for(); },
      .lacks_shard = [&parts] { return parts.node->state().refuses_tasks; },
      .refuses_tasks =
          [&parts] {
            const manager::ManagerState state = parts.node->state();
            if (state.forwards || state.changes_shard) return false;
            return state.refuses_tasks || state.disk_low || state.centers_full ||
                   (!state.has_center && !state.leads_shard);
          },
      .others_up = [&parts] { return parts.node->others_up(); },
      .dropped_writes = [data = options.data] { return count_dropped_writes(data).value_or(0); }};
}

Status open_amqp_port(ManagerParts& parts, Logger& logger, const AmqpFlags& flags) {
  auto port = open_port(*flags.loop, logger, flags.listen, flags.sockets_max, flags.tls,
                        std::bind_front(&amqp::Door::accept, parts.amqp.get()));
  if (!port.ok()) return port.status().with_prefix("--amqp: ");
  parts.amqp_port = std::move(port).value();
  return {};
}

}  // namespace

Result<RunningNode> open_manager(NodeContext context, const manager::ManagerOptions& options,
                                 const std::optional<DoorFlags>& door,
                                 const std::optional<AmqpFlags>& amqp,
                                 std::function<void(const Status&)> on_failed,
                                 const ChaosLayer& chaos) {
  const auto owner = std::make_shared<ManagerParts>(context);
  ManagerParts& parts = *owner;
  if (chaos.wrap) parts.wrapped = chaos.wrap(parts.transport);
  Transport& transport = parts.wrapped ? *parts.wrapped : parts.transport;
  BATON_ASSIGN_OR_RETURN(parts.node, manager::ManagerNode::open(with_transport(context, transport),
                                                                options, std::move(on_failed)));
  // malloc would raise both limits after a large payload, and no trim frees that at a worker thread.
  ::mallopt(M_MMAP_THRESHOLD, 4 << 20);
  ::mallopt(M_TRIM_THRESHOLD, 4 << 20);
  if (context.background != nullptr) trim_heap_regularly(context.loop, *context.background, parts);
  const AmqpFlags amqp_flags = amqp.value_or(AmqpFlags());
  parts.amqp = std::make_unique<amqp::Door>(
      context.loop, context.logger,
      amqp::DoorOptions{own_manager(parts, options), parts.node->gate(), parts.node->catalog(),
                        amqp_flags.vhosts, amqp_flags.connections_max, options.connections_max / 2,
                        kVersion});
  // The door is a client of its node, and needs it for its last answers.
  const auto drain = [&parts](const Closure& done) {
    parts.amqp_port.reset();
    parts.amqp->close([&parts, done] { parts.node->drain(done); });
  };
  RunningNode running{
      .node = owner, .address = parts.node->address(), .drain = drain, .counts = [&parts] {
        return log_fields(parts.node->metrics());
      }};
  running.announce_drain = [&parts] { parts.node->announce_drain(); };
  running.can_store = [&parts] {
    const manager::ManagerState state = parts.node->state();
    return state.registered && (state.leads_shard || state.draining);
  };
  running.status = [&parts] {
    return status_of("manager " + parts.node->name(), checks_of(parts.node->state()));
  };
  if (amqp) {
    BATON_RETURN_IF_ERROR(open_amqp_port(parts, context.logger, *amqp));
    running.amqp = parts.amqp_port->address();
  }
  if (!door) return running;
  NodeBehind behind{.role = "manager",
                    .data = options.data,
                    .checks = [&parts] { return checks_of(parts.node->state()); },
                    .add_metrics =
                        [&parts](MetricList& list) {
                          add_manager_metrics(list, *parts.node);
                          add_amqp_metrics(list, parts.amqp->counts());
                        },
                    .gate = parts.node->gate(),
                    .refusals = [&parts] { return parts.node->metrics().access; },
                    .manager = own_manager(parts, options)};
  behind.manager->chaos = chaos.text;
  BATON_ASSIGN_OR_RETURN(parts.door,
                         NodeDoor::open(context.logger, *door, std::move(behind), running));
  if (running.http) parts.node->set_page(*running.http);
  return running;
}

}  // namespace baton::node
