#include "manager/service/manager_parts.h"

#include <utility>
#include <vector>

#include "common/base/features.h"
#include "common/base/limits.h"
#include "common/base/schedule_values.h"
#include "common/net/removal.h"

namespace baton::manager {
namespace {

// Longer than it takes to hand a lead back.
constexpr Duration kSendAwayAfter = std::chrono::seconds(1);
constexpr Duration kRefuseAfter = std::chrono::seconds(3);
constexpr Duration kMeasureShardsEvery = std::chrono::milliseconds(500);
// The answer to `baton manager remove` may still have to pass through this manager.
constexpr Duration kStopAfterRemoval = std::chrono::milliseconds(500);
// Clients that fill a manager must not keep its fellows out, each of which has four connections.
constexpr std::size_t kPeersBeyondMax = 64;

ServerOptions server_options(const ManagerOptions& manager) {
  ServerOptions options;
  options.listen = manager.listen;
  options.connections_max = manager.connections_max;
  options.peers_beyond_max = kPeersBeyondMax;
  options.handshakes_max = manager.handshakes_max;
  options.payload_bytes_max = manager.payload_bytes_max;
  options.headers_bytes_max = kHeadersBytesMax;
  // Frames are filled to the lower limit. Only a single task with large headers can exceed that.
  options.frame_bytes_max = frame_bytes_max_of(manager.payload_bytes_max) + kHeadersBytesMax;
  return options;
}

ProduceService::Options produce_options(const ManagerOptions& manager,
                                        const ManagerMetrics& metrics, const SessionRelay& relay) {
  ProduceService::Options options;
  options.payload_bytes_max = manager.payload_bytes_max;
  options.dedup.producers_max = manager.producers_max;
  options.surplus = manager.surplus;
  options.consumer_load = [&metrics, &relay] {
    return ConsumerLoad{metrics.weight_handed_out, relay.claims(), relay.is_up()};
  };
  return options;
}

const std::string& name_of(const ManagerOptions& options, const ShardLogs& logs) {
  return options.name.empty() && logs.identity().name.empty() ? options.name_default : options.name;
}

// The channel is kept until the ledger has ended the closed sessions, and has their last grants back.
// A bearer's grant that is lost with the channel would stay claimed until its lease ends.
void ask_for_next_shard(ManagerParts& parts, ShardId closed, int looks_left = 10) {
  constexpr Duration kLookEvery = std::chrono::milliseconds(100);
  parts.context.call_after(kLookEvery, [&parts, closed, looks_left] {
    if (!parts.registrar.registered() || parts.logs.active()->shard() != closed) return;
    const bool is_quiet =
        parts.relay.sessions() == 0 && parts.sessions.idle() && parts.courier.idle();
    if (!is_quiet && looks_left > 1) return ask_for_next_shard(parts, closed, looks_left - 1);
    parts.link.register_again("this manager needs a new shard");
  });
}

}  // namespace

ManagerParts::ManagerParts(ServiceContext& shared, Transport& transport, ShardLogs& shard_logs,
                           const ManagerOptions& options,
                           std::function<void(const Status&)> on_failed)
    : context(shared),
      logs(shard_logs),
      fail(std::move(on_failed)),
      identity(context.logger, logs, members, name_of(options, logs), options.advertise),
      dispatcher(context, server_options(options), services()),
      link(context, transport, logs, options.centers, context.random.next(), link_events()),
      registrar(context, link, logs, registrar_events()),
      duties(context, logs, link, members, duties_hooks()),
      catalog(context, link, [this] { on_catalog_changed(); }),
      gate(context.loop, context.logger, context.metrics.access,
           {[this] { return catalog.version(); }, std::bind_front(&CatalogCopy::value, &catalog)},
           {transport.protection().auth, options.anonymous}),
      callers(context.loop, gate, dispatcher.server()),
      users(context, link, catalog),
      exchanges(context, link, catalog),
      sender(context, link, sender_events()),
      sealed(context, logs, link),
      damage(context, logs, sealed, link),
      rules(context, link),
      peer_links(context, transport, logs, members, [this] { duties.refresh_members(); }),
      records(context, logs, peer_links),
      task_copies(context, logs, link, records),
      disk(context, logs, options.data, options.disk_free_min),
      produce(
          context, sender, rules, std::bind_front(&TaskCopies::fetch, &task_copies), disk,
          [this] { return offer_shard(); }, produce_options(options, context.metrics, relay)),
      links(context, link, produce),
      peers(context, logs, members, frame_bytes_max_of(options.payload_bytes_max)),
      forwarder(context, transport, dispatcher.server(), logs, members,
                [this](const std::string& name) {
                  return name == logs.identity().name ? disk.is_low() : peers.is_low(name);
                }),
      courier(context, dispatcher.server(), logs, records, relay,
              frame_bytes_max_of(options.payload_bytes_max), [this] { sessions.changed(); }),
      sessions(context, dispatcher.server(), logs, link, relay, results, courier, disk,
               [this] { return offer_shard(); }),
      searcher(context, logs),
      searches(context, transport, logs, link, members, duties, searcher),
      queries(context, logs, link, records, members,
              std::bind_front(&SearchService::list, &searches)),
      acts(context, logs, peer_links, link, [this] { return registrar.registered(); }),
      events(link),
      collector(context, logs, link, results,
                [this](ShardId shard, Lsn first) {
                  if (logs.stored(shard) != nullptr && logs.role(shard).leads())
                    peer_links.note_collected(shard, first);
                }),
      audit(context, logs, link, [this] { return collector.busy(); }),
      shard_copies(lead_context(), transport, dispatcher.server(), logs, options, copies_events()),
      held_topics({context, logs, link, members, disk, produce,
                   [this] { return registrar.registered() && catalog.follows(); },
                   options.payload_bytes_max, options.tombstone_life}),
      topic_router(context, transport, logs, members, held_topics),
      topics(context, link, catalog, members, held_topics, topic_router),
      backups(context, transport, logs, link, members, shard_copies, disk),
      scheduled_runs(context, link, produce, [this] { return takes_scheduled_runs(); }),
      statuses(context, status_sources(link, topics, [this] { return own_facts(); })) {
  disk.set_sources([this] { return collector.use(); },
                   [this](const std::string& name) { return peers.disk_use(name); });
  storage_.set_zone(options.zone);
  storage_.set_stretch_bytes(options.stretch_bytes);
  context.caller_of = [this](ConnectionId id) -> const Caller& { return callers.of(id); };
}

Status ManagerParts::start(Transport& transport) {
  BATON_RETURN_IF_ERROR(dispatcher.server().listen(transport));
  BATON_RETURN_IF_ERROR(identity.on_listening(dispatcher.server().address()));
  if (logs.active() != nullptr && !is_replicated())
    BATON_RETURN_IF_ERROR(on_shard_opened(*logs.active()));
  BATON_RETURN_IF_ERROR(shard_copies.start());
  link.start();
  return {};
}

bool ManagerParts::may_append() const {
  if (logs.active() == nullptr) return false;
  const ShardId own = logs.active()->shard();
  return logs.role(own).may_append(shard_copies.facts_of(own));
}

bool ManagerParts::is_replicated() const {
  return logs.active() != nullptr && logs.role(logs.active()->shard()).is_replicated();
}

bool ManagerParts::refuses_tasks() const {
  const bool needs_copies = registrar.awaits_copies() || is_replicated();
  if (forwarder.has_targets() || forwarder.changes_shard()) return false;
  return needs_copies && !may_append() && context.loop.now() - appended_at_ >= kRefuseAfter;
}

bool ManagerParts::takes_scheduled_runs() const {
  const auto first = catalog.entries().lower_bound(kScheduleItems);
  const bool has_schedules =
      first != catalog.entries().end() && first->first.starts_with(kScheduleItems);
  return has_schedules && registrar.registered() && !draining && may_append() && !disk.is_low();
}

warnings::OwnFacts ManagerParts::own_facts() const {
  const bool passes_on = forwarder.has_targets() || forwarder.changes_shard();
  const bool cannot_store = refuses_tasks() || disk.is_low() || !produce.check_memory().ok() ||
                            (!link.is_open() && !may_append());
  return {logs.identity().name, cannot_store && !passes_on, logs.dropped_writes()};
}

bool ManagerParts::offer_shard() {
  const bool takes_records = may_append();
  offered_shard_ |= takes_records;
  return takes_records;
}

void ManagerParts::review_copies() {
  shard_copies.set_disk(disk.is_low(), disk.has_room_for_copies());
  shard_copies.tick();
  held_topics.review();
  backups.review();
  const MonoTime now = context.loop.now();
  if (is_replicated() ? may_append() && !logs.writer().is_stalled() : !registrar.awaits_copies())
    appended_at_ = now;
  if (forwarder.has_targets()) appended_at_ = now;
  if (!is_replicated()) return;
  disk.set_copies_without_room(shard_copies.voters_without_room(logs.active()->shard()));
  shard_copies.lead_for_stuck_result(logs.active()->shard(), sessions.take_longest_refusal());
  sessions.set_sends_away(now - appended_at_ >= kSendAwayAfter && !members.peers().empty());
}

void ManagerParts::review_clients() {
  forwarder.review(rules.known() && may_append(), shard_copies.was_sick());
}

void ManagerParts::tell_peers() {
  v1::PeerBeat state;
  state.set_full(disk.is_full());
  state.set_low(disk.is_low());
  if (disk.is_low()) state.set_disk_use(disk.use().describe());
  state.set_needs_shard(shard_copies.needs_shard());
  if (!members.places().empty())
    state.set_may_lead(registrar.registered() && shard_copies.may_lead());
  peer_links.beat(state);
}

Dispatcher::Services ManagerParts::services() {
  const auto greet = [this](const v1::Hello& hello) {
    return identity.greet(hello, rules.known() && offer_shard());
  };
  const auto awaits_leader = [this] {
    return !registrar.registered() && !draining &&
           (link.expects_leader() || forwarder.changes_shard());
  };
  return {gate,         callers, forwarder, links,    users,    exchanges, produce,
          sessions,     courier, acts,      queries,  events,   peers,     duties,
          shard_copies, topics,  backups,   statuses, searcher, greet,     awaits_leader};
}

CenterLink::Events ManagerParts::link_events() {
  CenterLink::Events hooks;
  hooks.on_open = [this] { on_center_open(); };
  hooks.on_closed = [this] { on_center_closed(); };
  hooks.on_grants = [this](const v1::ChannelGrants& grants) {
    if (grants.has_members()) duties.take_members(grants.members());
    for (const v1::ExpiredTasks& expired : grants.expired()) catalog.tell_expired(expired);
    if (grants.has_catalog()) catalog.on_pushed(grants.catalog());
    if (grants.has_room()) {
      members.set_room(grants.room());
      rules.set_room(grants.room());
    }
    rules.on_rules(grants);
    sessions.on_grants(grants);
    if (grants.ask() != 0) duties.on_asked(grants.ask());
  };
  hooks.on_level = [this] { on_level(); };
  hooks.on_foreign = fail;
  return hooks;
}

Registrar::Events ManagerParts::registrar_events() {
  Registrar::Events hooks;
  hooks.on_other_voters = [this](ShardId shard) { shard_copies.join_other_voters(shard); };
  hooks.on_shard_opened = [this](LogStore& log) {
    shard_copies.reconcile();  // ends the lead of the shard before it
    if (const Status status = on_shard_opened(log); !status.ok()) fail(status);
  };
  hooks.on_registered = [this](Incarnation incarnation, Offset created_hi) {
    on_registered(incarnation, created_hi);
  };
  hooks.on_failed = [this](const Status& why) {
    // Only a store that was removed is denied: before its enrolment, or between that and its registration.
    members.is_draining() && why.code() == ErrorCode::kDenied ? on_removed() : fail(why);
  };
  return hooks;
}

CenterDuties::Hooks ManagerParts::duties_hooks() {
  return {.registered = [this] { return registrar.registered(); },
          .sessions = [this] { return relay.sessions(); },
          .on_members = [this] { on_members(); },
          .fill_beat = [this](v1::ChannelBeat& beat) { fill_beat(beat); }};
}

void ManagerParts::fill_beat(v1::ChannelBeat& beat) {
  shard_copies.fill(beat);
  collector.fill_beat(beat);
  if (disk.is_low()) beat.mutable_health()->set_disk_full(true);  // also with one copy
  if (catalog.follows()) beat.set_catalog_version(catalog.version().value_or(0));
  if (context.loop.now() >= measure_at_) {
    measure_at_ = context.loop.now() + kMeasureShardsEvery;
    storage_.set_room_bytes(disk.room());
    storage_.clear_size();
    for (const auto& [shard, log] : logs.all()) {
      v1::ShardSize& size = *storage_.add_size();
      size.set_shard(shard.value());
      size.set_bytes(logs.bytes_of(shard));
    }
  }
  storage_.set_holds_for_backup(context.holds_for_backup());
  *beat.mutable_storage() = storage_;
}

LeadContext ManagerParts::lead_context() {
  LeadContext::OwnShard own;
  own.prepare_appends = [this](ShardCopy& copy) {
    logs.set_writer(&copy);
    sender.open(copy.log(), Epoch(copy.led_term().value()), /*ledger_forgot=*/false);
    rules.shard_changed();
    if (const Status status = produce.open(copy.log(), copy); !status.ok()) fail(status);
  };
  own.report_from = [this](Offset created_hi) { sender.registered(created_hi); };
  own.stop_appending = [this](const char* why) { stop_appending(why); };
  const auto follows_ledger = [this] { return registrar.registered() && members.is_current(); };
  return {context, link, members, peers, own, follows_ledger};
}

Copies::Events ManagerParts::copies_events() {
  const auto on_grown = [this] {
    sealed.channel_closed();
    if (registrar.registered()) sealed.registered();
  };
  return {on_grown,
          fail,
          {std::bind_front(&HeldTopics::opened, &held_topics),
           std::bind_front(&HeldTopics::on_change, &held_topics),
           std::bind_front(&HeldTopics::closed, &held_topics)}};
}

// To producers this is a restart: what an old connection still brings must not be stored, because the
// ledger may have forgotten its numbers by then.
void ManagerParts::stop_appending(const char* why) {
  logs.set_writer(nullptr);
  sender.channel_closed();
  produce.close(why);
  if (std::exchange(offered_shard_, false))
    dispatcher.close_clients({ErrorCode::kUnavailable, why});
}

void ManagerParts::on_removed() {
  context.call_after(kStopAfterRemoval, [this] { fail(removal()); });
}

void ManagerParts::on_members() {
  if (members.is_draining() && !members.is_draining(logs.identity().name))
    return on_removed();  // It is not listed.
  review_clients();
  rules.set_room(members.room());
  peer_links.update();
  topic_router.on_members();
  backups.channels().on_members();
  searches.channels().on_members();
  shard_copies.reconcile();
  if (!registrar.registered()) return;
  registrar.log_replacement(members.place_of(registrar.replaced()).closing());
  const v1::ShardPlace& own = members.place_of(logs.active()->shard());
  if (own.closing()) return ask_for_next_shard(*this, logs.active()->shard());
  // With one copy, only the placeholder of a draining manager waits.
  if (registrar.awaits_copies() && members.has_single_copies() && !members.is_draining())
    link.register_again("the drain was cancelled");
}

// The center answers the write when every manager's beat has told of it.
void ManagerParts::on_catalog_changed() {
  callers.on_catalog_changed();
  held_topics.on_catalog(catalog.entries());
  scheduled_runs.ask();
  if (registrar.registered()) duties.beat();
}

CreatedSender::Events ManagerParts::sender_events() {
  CreatedSender::Events hooks;
  hooks.on_reported = [this](ShardId shard, Offset created_hi,
                             const std::vector<LedgerVerdict>& verdicts) {
    collector.set_created_hi(shard, created_hi);
    rules.reported(created_hi);
    produce.reported(shard, created_hi, verdicts);
  };
  // The ledger disagrees about this shard. Registering again reveals what it expects.
  hooks.on_stuck = [this] {
    link.reconnect(
        Status(ErrorCode::kConflict, "the center does not accept what this manager reports"));
  };
  hooks.on_failed = fail;
  return hooks;
}

void ManagerParts::on_center_open() {
  statuses.center_opened();
  if (const Status status = identity.on_center_reached(link.seen_host()); !status.ok()) {
    return fail(status);
  }
  registrar.set_address(members.self()->to_string());
  registrar.channel_open();
}

void ManagerParts::on_level() {
  if (link.level() < kFeatureLevelNewest) {
    context.logger.warn("upgrade is not final", {kv("feature_level", level_number(link.level())),
                                                 kv("hint", kFinalizeAdvice)});
  }
  if (link.level() > logs.identity().level) {
    // With the position saved, a copy of the ledger from before it was final is refused.
    Status status = logs.note_ledger(link.generation_seen(), link.index_seen());
    if (status.ok()) status = logs.raise_level(link.level());
    if (!status.ok()) return fail(status);
  }
  // Clients learn of features only in HELLO_OK.
  if (identity.set_center_has_agents(needs::kAgentSessions.is_met_at(link.level())))
    dispatcher.close_clients({ErrorCode::kUnavailable, "the center was upgraded: reconnect"});
}

void ManagerParts::on_center_closed() {
  members.channel_closed();
  shard_copies.channel_closed();
  duties.channel_closed();
  registrar.channel_closed();
  sender.channel_closed();
  sealed.channel_closed();
  rules.channel_closed();
  catalog.channel_closed();
  held_topics.channel_closed();
  sessions.channel_down();
}

Status ManagerParts::on_shard_opened(LogStore& log) {
  sender.open(log);
  rules.shard_changed();
  return produce.open(log);
}

void ManagerParts::on_registered(Incarnation incarnation, Offset created_hi) {
  context.logger.info("registered",
                      {kv("shard", logs.active()->shard()), kv("epoch", logs.active()->epoch()),
                       kv("incarnation", incarnation), kv("created_hi", created_hi)});
  duties.report_durable_ends(peers.durable_ends());
  if (!is_replicated()) sender.registered(created_hi);
  sealed.registered();
  catalog.registered();
  rules.registered();
  sessions.channel_up();
  duties.registered();
  dispatcher.release_held();
}

}  // namespace baton::manager
