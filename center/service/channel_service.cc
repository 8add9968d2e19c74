#include "center/service/channel_service.h"

#include <cstdint>

#include "center/service/hello_check.h"
#include "center/storage/wire_values.h"
#include "common/base/features.h"
#include "common/compat/needs.h"
#include "common/net/transport.h"

namespace baton::center {
namespace {

// How long a stopping center waits for commands in flight. Managers resend the unanswered ones.
constexpr Millis kDrainPatience = std::chrono::seconds(5);
constexpr Millis kDrainCheckInterval = std::chrono::milliseconds(20);
constexpr Millis kPlaceAfter = std::chrono::milliseconds(100);
// The looks must stay less than a second apart, or ShardService miscounts a manager's time down.
constexpr Millis kPlaceAfterIfIdle = std::chrono::milliseconds(500);
// Events are held back while a connection has this much queued, so that they do not delay grants.
constexpr std::size_t kEventsQueuedMax = std::size_t{256} << 10;

Status stopping() { return Status(ErrorCode::kUnavailable, "this center is stopping"); }

bool shows_consumers(const v1::Query& query) {
  return query.has_queue_show() || query.has_queue_list() || query.has_consumer_list() ||
         query.has_task_explain() || query.has_type_list();
}

}  // namespace

ChannelService::ChannelService(Loop& loop, Logger& logger, LedgerHost& host, Outbox& outbox,
                               Centers& centers, CenterMetrics& metrics, Options options)
    : loop_(loop),
      logger_(logger),
      host_(host),
      outbox_(outbox),
      centers_(centers),
      cluster_(options.cluster),
      recovered_(host.inherited()),
      metrics_(metrics),
      access_(loop, logger, metrics.access,
              {[&host] { return host.ledger().catalog_version(); },
               [&host](const std::string& name) { return host.ledger().catalog_value(name); }},
              {}),
      liveness_(options.manager_dead_after, host.boot()),
      connections_(outbox, host.ledger(), [this](Incarnation manager) { on_bound(manager); }),
      proposer_(
          loop, host, [this] { timekeeper_.before_entry(); },
          [this](const v1::Register& request) { return timekeeper_.before_register(request); },
          std::bind_front(&ChannelService::answer_entry, this)),
      unsent_(host.ledger(), proposer_),
      pushes_(outbox, connections_, unsent_, metrics_),
      idle_(host),
      polls_(host.ledger(), proposer_),
      room_(loop, host.ledger(), options.queues_max),
      commands_(host.ledger(), connections_, proposer_, order_, idle_, polls_, pushes_, access_,
                room_, metrics_),
      timekeeper_(loop, logger, host, liveness_, idle_, connections_, proposer_, metrics_),
      finalizer_(host, proposer_, timekeeper_, connections_, centers, outbox),
      shards_(logger, host, proposer_, liveness_, connections_, centers),
      backups_(loop, host, proposer_, centers, options.sender),
      restore_(logger, host.ledger(), proposer_, centers),
      scheduler_(loop, logger, host.ledger(), proposer_, access_, timekeeper_.calendar()),
      schedules_(logger, host.ledger(), scheduler_, order_, room_, access_, timekeeper_.calendar()),
      profiles_(loop.now()),
      queries_(
          loop, logger, host, proposer_, order_, finalizer_, centers, shards_, access_,
          timekeeper_.calendar(), room_, profiles_,
          ListQueries(loop, host, liveness_, connections_, centers, profiles_),
          [this](Incarnation manager, std::uint64_t number) {
            return pushes_.ask_for_beat(host_.ledger().index(), manager, number);
          },
          std::bind_front(&ScheduleService::on_query, &schedules_)) {}

// ---- ledger events ----

void ChannelService::start() {
  order_.start(host_.log().term());
  proposer_.start();
  timekeeper_.start();
  queries_.start();
  scheduler_.start();
  proposer_.continue_jobs();
  if (host_.log().is_shared() && host_.ledger().replicas() == 1) {
    logger_.warn("payloads have one copy",
                 {kv("hint",
                     "a manager's tasks are lost with its disk; with three managers, run `baton "
                     "center set --replicas 3`")});
  }
}

void ChannelService::stop() {
  timekeeper_.stop_ticks();
  timekeeper_.stop_liveness_checks();
  queries_.stop();
  backups_.stop();
  scheduler_.stop();
  proposer_.stop();
}

void ChannelService::tell_centers(std::vector<std::string> addresses) {
  if (addresses.empty() || addresses == centers_told_) return;
  centers_told_ = std::move(addresses);
  v1::ChannelGrants message;
  message.set_index(host_.ledger().index().value());
  message.mutable_center()->Assign(centers_told_.begin(), centers_told_.end());
  for (const auto& [manager, connection] : connections_.bound()) outbox_.push(connection, message);
}

void ChannelService::set_memory(const v1::CenterMemory& memory) {
  if (!room_.set_memory(memory)) return;
  v1::ChannelGrants message;
  message.set_index(host_.ledger().index().value());
  *message.mutable_room() = room_.summary();
  for (const auto& [manager, connection] : connections_.bound()) outbox_.push(connection, message);
}

void ChannelService::on_applied(const Effects& effects) {
  if (effects.future_token)
    tell_went_back("a worker has the token " + std::to_string(effects.future_token.value()));
  timekeeper_.on_applied(effects);
  queries_.on_applied(effects);
  scheduler_.on_applied(effects);
  proposer_.continue_jobs();
}

// Clients may be mistaken, so this refuses nothing. The logger limits how often it is said.
void ChannelService::tell_went_back(const std::string& sign) {
  logger_.error("the ledger may have gone back",
                {kv("sign", sign + ", which this ledger has not given out"),
                 kv("hint", std::string(kRestoreAdvice) + "; see docs/runbooks/restore.md")});
}

void ChannelService::answer_entry(const MergedEntry& merged, Lsn index, const Effects& effects) {
  commands_.answer_entry(merged, index, effects);
  unsent_.after_entry();
  polls_.after_entry();
  check_drained();
}

// ---- connections ----

Result<v1::HelloOk> ChannelService::on_hello(ConnectionId id, const v1::Hello& hello,
                                             const std::string& address, bool proven) {
  const LedgerPosition position{cluster_, host_.ledger().generation(), host_.log().last_index()};
  // Compare a manager's first HELLO with the log as it was before this term. Otherwise entries written
  // since then could hide that the log was rolled back.
  const StoreId store(from_wire(hello.store()));
  LedgerPosition known = position;
  if (!greeted_.contains(store)) known.index = recovered_;
  // Whoever has seen a generation that began only now has seen another restore with that number.
  const Lsn began = host_.ledger().lineage().start_of(position.index).first;
  if (!greeted_.contains(store) && began > recovered_) known.index = Lsn();
  Status status = proven ? check_owner(hello, host_.ledger().managers()) : Status();
  if (status.ok()) status = check_hello(hello, known);
  if (status.code() == ErrorCode::kConflict || status.code() == ErrorCode::kDataLoss) {
    logger_.error(
        "manager refused",
        {kv("manager", hello.name()), kv("reason", status),
         kv("hint", "that manager's log has the next step; see docs/runbooks/will-not-start.md")});
  }
  if (status.ok() && draining_) status = stopping();
  if (!status.ok()) {
    ++metrics_.managers_refused;
    return status;
  }

  greeted_.insert(store);
  connections_.add(id, hello);
  if (proven) connections_.at(id).proven_name = hello.name();
  v1::HelloOk answer;
  to_wire(position.cluster, answer.mutable_cluster());
  centers_.introduce(answer);
  answer.set_generation(position.generation.value());
  answer.set_index(position.index.value());
  for (const std::string_view feature :
       {kBearerClaims, kTaskSearch,  kEventFeed,      kRuns,      kAgents,      kFeatureLevels,
        kInsight,      kCenters,     kCopies,         kUsers,     kTopicFrames, kTaskHeaders,
        kSoftTimeouts, kPostponing,  kLookups,        kWorkflows, kSchedules,   kMoves,
        kBackups,      kTombstones,  kUnfinishedKeys, kRetention, kUids,        kDeathNotices,
        kMessages,     kApplications}) {
    answer.add_feature(std::string(feature));
  }
  // Tell a manager that listens on all interfaces at which address it can be reached.
  if (const auto seen = parse_address(address); seen.ok()) {
    answer.set_seen_host(seen.value().host);
  }
  return answer;
}

void ChannelService::on_closed(ConnectionId id) {
  host_.feed().cancel_all(id);
  const Incarnation manager = connections_.at(id).incarnation;
  connections_.remove(id);
  if (!draining_ && !connections_.find_open(manager)) unsent_.on_closed(manager);
}

void ChannelService::on_bound(Incarnation manager) {
  liveness_.heard(manager, loop_.now());
  queries_.on_connected(manager);
}

void ChannelService::heard(ConnectionId id) {
  if (const Incarnation manager = connections_.at(id).incarnation)
    liveness_.heard(manager, loop_.now());
}

// ---- requests ----

void ChannelService::on_commands(v1::ChannelCommands&& request, std::size_t bytes,
                                 Reply<v1::ChannelOutcomes> reply) {
  metrics_.commands += static_cast<std::uint64_t>(request.command_size());
  if (draining_) return commands_.refuse(stopping(), reply);
  for (v1::Command& command : *request.mutable_command()) {
    if (command.has_created()) timekeeper_.calendar().correct(*command.mutable_created());
  }
  commands_.on_commands(std::move(request), bytes, reply);
}

void ChannelService::on_query(const v1::ChannelQuery& query, Reply<v1::ChannelAnswer> reply) {
  ++metrics_.queries;
  const Incarnation asker = connections_.at(reply.connection()).incarnation;
  if (query.has_due_runs() && asker)
    return scheduler_.on_query(asker, query.due_runs(), QueryReply(reply));
  if (!query.has_resync() && !shows_consumers(query.query()))
    return queries_.on_query(asker, query, QueryReply(reply));
  const auto answer = [this, asker, query, reply] {
    queries_.on_query(asker, query, QueryReply(reply));
  };
  query.has_resync() ? unsent_.before_resync(asker, answer) : polls_.when_written(answer);
}

void ChannelService::on_follow(const v1::Follow& follow, Reply<v1::Events> reply) {
  const ConnectionId id = reply.connection();
  if (follow.cancel() != 0) return host_.feed().cancel({id, follow.cancel()});
  // Only these filters depend on the level, whatever else the request needs of a program.
  const bool filters = !follow.queue().empty() || !follow.type().empty();
  const Need& need = filters ? needs::kFilteredEvents : needs::kEvents;
  if (const Status possible = check_level(host_.level(), need); !possible.ok())
    return reply.fail(possible);
  if (!follow.has_after() || !host_.log().has_rivals() || !host_.feed().is_beyond(follow.after()))
    return follow_events(follow, reply);
  // The cursor may be that of a later leader.
  host_.barrier([this, follow, reply, watch = JobGate::Watch(gate_)](const Status& status) {
    if (watch.open() && status.ok() && reply.is_open()) follow_events(follow, reply);
  });
}

void ChannelService::follow_events(const v1::Follow& follow, Reply<v1::Events> reply) {
  const ConnectionId id = reply.connection();
  const auto answer = [reply](const Result<v1::Events>& events) {
    if (!events.ok()) return reply.fail(events.status());
    reply(events.value());
  };
  const auto has_room = [this, id] { return outbox_.bytes_queued(id) < kEventsQueuedMax; };
  if (follow.has_after() && host_.feed().is_beyond(follow.after()))
    tell_went_back("a reader of events has the cursor " + std::to_string(follow.after().index()));
  // A client's invalid request is answered normally and does not count against its manager.
  EventFeed::Asker asker{answer, has_room, access_.named(follow.user()).sight()};
  const Status taken = host_.feed().follow({id, reply.request()}, follow, std::move(asker));
  if (!taken.ok()) reply.fail(taken);
}

void ChannelService::on_beat(ConnectionId id, const v1::ChannelBeat& beat) {
  const Incarnation incarnation(beat.incarnation());
  if (!incarnation || !connections_.check_and_bind(id, incarnation).ok()) return;
  liveness_.beat(incarnation, beat, loop_.wall_now(), loop_.now());
  queries_.on_beat(incarnation, beat);
  place_copies();
}

// Every reason for a new copy is followed by a beat. Those of a moment share one look at the shards.
void ChannelService::place_copies() {
  const bool is_idle = placed_index_ == host_.ledger().index();
  if (is_idle && loop_.now() - placed_at_ < kPlaceAfterIfIdle) return;
  if (std::exchange(placing_planned_, true)) return;
  loop_.call_after(kPlaceAfter, gate_.on_loop([this] {
    placing_planned_ = false;
    placed_index_ = host_.ledger().index();
    placed_at_ = loop_.now();
    if (draining_ || !host_.serving()) return;
    shards_.place_copies();
    restore_.review();
  }));
}

// ---- draining ----

void ChannelService::drain(std::function<void()> done) {
  draining_ = true;
  drained_ = std::move(done);
  drain_deadline_ = loop_.now() + kDrainPatience;
  scheduler_.stop();
  timekeeper_.stop_ticks();
  check_drained();
}

void ChannelService::check_drained() {
  if (!drained_) return;
  if (proposer_.idle() || !host_.serving() || loop_.now() >= drain_deadline_) {
    timekeeper_.stop_liveness_checks();
    return std::exchange(drained_, nullptr)();
  }
  loop_.call_after(kDrainCheckInterval, gate_.on_loop([this] { check_drained(); }));
}

}  // namespace baton::center
