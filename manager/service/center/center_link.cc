#include "manager/service/center/center_link.h"

#include <algorithm>
#include <string>
#include <tuple>
#include <utility>

#include "common/base/features.h"
#include "common/base/generations.h"
#include "common/base/usual_errors.h"
#include "common/compat/formats.h"
#include "common/net/frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// The center answers within the query's timeout or not at all. This allows for the answer's transit
// time.
constexpr Duration kQuerySlack = std::chrono::milliseconds(200);
// Connection attempts are frequent, so failures are logged only at this interval.
constexpr Duration kUnreachableEvery = std::chrono::seconds(60);
constexpr int kElectionTimeoutsToWait = 10;

std::string position(Generation generation, Lsn index) {
  return std::to_string(generation.value()) + "/" + std::to_string(index.value());
}

// Returns a name such as HELLO_OK, or the number of a type that this build does not know.
std::string frame_type_text(v1::FrameType type) {
  const std::string& name = v1::FrameType_Name(type);
  return name.empty() ? std::to_string(type) : name;
}

}  // namespace

CenterLink::CenterLink(ServiceContext& context, Transport& transport, ShardLogs& logs,
                       std::vector<Address> centers, std::uint64_t seed, Events events)
    : context_(context),
      logs_(logs),
      events_(std::move(events)),
      protection_(transport.protection()),
      dialer_(context, transport, std::move(centers), seed, dialer_events()),
      generation_(logs.identity().generation),
      index_(logs.identity().ledger_index) {
  dialer_.set_named(logs.centers());
}

CenterDialer::Events CenterLink::dialer_events() {
  ChannelEvents channel_events;
  channel_events.fill_hello = [this](v1::Hello& hello) { fill_hello(hello); };
  channel_events.on_open = [this](const v1::HelloOk& hello) { return on_hello_ok(hello); };
  channel_events.on_frame = [this](const Frame& frame) { on_frame(frame); };
  channel_events.on_closed = [this](const Status& reason) { on_channel_closed(reason); };
  channel_events.on_failed = [this](const Status& reason) { on_attempt_failed(reason); };
  channel_events.on_goodbye = [this] {
    reconnect(Status(ErrorCode::kUnavailable, "the center is stopping"));
  };
  return {std::move(channel_events), [this](const Status& reason) { events_.on_foreign(reason); }};
}

void CenterLink::start() { dialer_.start(); }

void CenterLink::stop() {
  stopped_ = true;
  dialer_.stop(Status(ErrorCode::kUnavailable, "the manager is stopping"));
}

bool CenterLink::expects_leader() const {
  return dialer_.named().size() > 1 &&
         context_.loop.now() - lost_at_ < kElectionTimeoutsToWait * election_timeout_;
}

void CenterLink::note_centers(const google::protobuf::RepeatedPtrField<std::string>& addresses) {
  dialer_.set_named_by_leader({addresses.begin(), addresses.end()});
  logs_.keep_centers(dialer_.named());
}

void CenterLink::fill_hello(v1::Hello& hello) {
  const Identity& identity = logs_.identity();
  if (identity.cluster) to_wire(identity.cluster, hello.mutable_cluster());
  hello.set_name(identity.name);
  hello.set_page(page_);
  if (protection_.tls) {
    hello.mutable_protection()->set_tls(true);
    hello.mutable_protection()->set_tls_optional(protection_.tls_optional);
    hello.mutable_protection()->set_auth(protection_.auth);
  }
  to_wire(identity.store, hello.mutable_store());
  hello.set_generation_seen(generation_.value());
  hello.set_index_seen(index_.value());
  hello.add_feature(std::string(kBeatsWhenAsked));
  hello.add_feature(std::string(kRuns));
  hello.add_feature(std::string(kFeatureLevels));
  // A center of an earlier release looks for the feature of its own level.
  for (const Formats& formats : kFormats) {
    if (formats.level >= FeatureLevel::k6) hello.add_feature(level_feature(formats.level));
  }
}

Status CenterLink::on_hello_ok(const v1::HelloOk& hello) {
  const ClusterId cluster(from_wire(hello.cluster()));
  if (!cluster) return Status(ErrorCode::kUnavailable, "the center has no cluster yet");
  const Identity& identity = logs_.identity();
  if (identity.cluster && identity.cluster != cluster) {
    return Status(ErrorCode::kConflict,
                  "foreign cluster: the data directory belongs to cluster " +
                      baton::to_string(identity.cluster) + ", the center to " +
                      baton::to_string(cluster),
                  ErrorCause::kForeignCluster);
  }
  const Generation generation(hello.generation());
  const Lsn index(hello.index());
  if (identity.cluster && std::tie(generation, index) < std::tie(generation_, index_)) {
    return Status(ErrorCode::kDataLoss,
                  "ledger went back: this manager has seen position " +
                      position(generation_, index_) + ", the center is at " +
                      position(generation, index) + "; " + kRestoreAdvice,
                  ErrorCause::kLedgerWentBack);
  }
  if (Status status = logs_.set_cluster(cluster); !status.ok()) return status;
  note_position(generation, index);
  note_centers(hello.center());
  election_timeout_ =
      std::clamp(Millis(hello.election_timeout_ms()), kElectionTimeoutDefault, kElectionTimeoutMax);
  seen_host_ = hello.seen_host();
  features_ = PeerFeatures(hello);
  if (!features_.has(kFeatureLevels)) note_level(level_number(FeatureLevel::k1), index);  // 0.1.0
  // Check liveness even when no request is open, because consumers wait for pushed grants.
  channel().set_outstanding(true);
  ++context_.metrics.center_connections;
  unreachable_ = false;
  context_.logger.info("center reached", {kv("address", channel().address().to_string()),
                                          kv("cluster", cluster), kv("index", index)});
  context_.post([this] {
    if (is_open()) events_.on_open();
  });
  return {};
}

// Conflict means a foreign cluster and data_loss a ledger that went back, whether the center or
// on_hello_ok() detected it. A HELLO fails with these codes for no other reason.
void CenterLink::on_attempt_failed(const Status& reason) {
  if (reason.code() == ErrorCode::kDataLoss) {
    // Otherwise a restart would forget the position, and accept that center.
    if (const Status saved = logs_.note_ledger(generation_, index_); !saved.ok())
      context_.logger.error("ledger position not saved",
                            {kv("status", saved), kv("hint", "check this manager's disk")});
  }
  const bool refused =
      reason.code() == ErrorCode::kConflict || reason.code() == ErrorCode::kDataLoss;
  if (refused && !dialer_.dials_several()) return;  // It exits, with this reason.
  if (refused)
    return context_.logger.warn(
        "a center refuses",
        {kv("reason", reason), kv("address", address().to_string()),
         kv("hint",
            "check --center, and that center's --data; see docs/runbooks/will-not-start.md")});
  if (reason.code() != ErrorCode::kNotLeader || !expects_leader()) tell_unreachable(reason);
}

// Logs the first failure of an outage, and then one per kUnreachableEvery.
void CenterLink::tell_unreachable(const Status& reason) {
  const MonoTime now = context_.loop.now();
  if (unreachable_ && now - unreachable_told_ < kUnreachableEvery) return;
  unreachable_ = true;
  unreachable_told_ = now;
  context_.logger.warn(
      "center cannot be reached",
      {kv("reason", reason), kv("address", channel().address().to_string()),
       kv("hint", "check the centers, --center and the network; see docs/runbooks/no-leader.md")});
}

void CenterLink::on_frame(const Frame& frame) {
  switch (frame.type) {
    case v1::CHANNEL_OUTCOMES:
      return on_outcomes(frame);
    case v1::CHANNEL_ANSWER:
      return on_answer(frame);
    case v1::CHANNEL_GRANTS:
      if (Status status = parse_metadata(frame.metadata, grants_); !status.ok()) {
        return reconnect(status);
      }
      note_level(grants_.feature_level(), Lsn(grants_.index()));
      if (grants_.feature_level() != 0) context_.uid_base = grants_.uid_base();
      if (grants_.has_catalog()) catalog_version_ = grants_.catalog().version();
      if (!grants_.center().empty()) note_centers(grants_.center());
      return events_.on_grants(grants_);
    case v1::EVENTS:
    case v1::BACKUP_ANSWER:
      return finish_forwarded(frame.request_id, Status(), frame);
    case v1::ERROR:
      return on_error(frame);
    default:
      context_.logger.warn("unexpected frame",
                           {kv("peer", "center"), kv("type", frame_type_text(frame.type))});
  }
}

void CenterLink::on_outcomes(const Frame& frame) {
  if (Status status = parse_metadata(frame.metadata, outcomes_); !status.ok())
    return reconnect(status);
  const auto found = commands_.find(frame.request_id);
  if (found == commands_.end()) return;
  const OutcomesDone done = std::move(found->second);
  commands_.erase(found);
  note_position(Generation(outcomes_.generation()), Lsn(outcomes_.index()));
  note_level(outcomes_.feature_level(), Lsn(outcomes_.index()));
  if (outcomes_.feature_level() != 0) {
    catalog_version_ = outcomes_.catalog_version();
    context_.uid_base = outcomes_.uid_base();
  }
  done(status_from_wire(outcomes_), outcomes_);
}

void CenterLink::on_answer(const Frame& frame) {
  v1::ChannelAnswer answer;
  if (Status status = parse_metadata(frame.metadata, answer); !status.ok())
    return reconnect(status);
  note_position(generation_, Lsn(answer.index()));
  finish_query(frame.request_id, Status(), answer);
}

// The center could not parse a frame, or refused it without proposing it.
void CenterLink::on_error(const Frame& frame) {
  v1::Error error;
  if (Status status = parse_metadata(frame.metadata, error); !status.ok()) return reconnect(status);
  const Status status = from_error(error);
  if (const auto found = commands_.find(frame.request_id); found != commands_.end()) {
    const OutcomesDone done = std::move(found->second);
    commands_.erase(found);
    outcomes_.Clear();
    return done(status, outcomes_);
  }
  finish_query(frame.request_id, status, {});
  finish_forwarded(frame.request_id, status);
}

void CenterLink::register_again(const char* why) {
  if (!is_open()) return;
  context_.logger.info("registering again", {kv("reason", why)});
  closes_on_purpose_ = true;
  reconnect({ErrorCode::kConflict, why});
}

void CenterLink::on_channel_closed(const Status& reason) {
  lost_at_ = context_.loop.now();
  if (!std::exchange(closes_on_purpose_, false) && !stopped_)
    context_.logger.warn("center lost", {kv("reason", reason)});
  const auto commands = std::exchange(commands_, {});
  const v1::ChannelOutcomes nothing;
  for (const auto& [request, done] : commands) done(center_unreachable(), nothing);
  while (!queries_.empty()) finish_query(queries_.begin()->first, center_unreachable(), {});
  while (!forwarded_.empty()) finish_forwarded(forwarded_.begin()->first, center_unreachable());
  events_.on_closed();
}

void CenterLink::send(v1::ChannelCommands& commands, OutcomesDone done) {
  commands.set_incarnation(incarnation_.value());
  send_before_registration(commands, std::move(done));
}

void CenterLink::send_before_registration(v1::ChannelCommands& commands, OutcomesDone done) {
  if (!is_open()) {
    context_.post([done = std::move(done)] { done(center_unreachable(), {}); });
    return;
  }
  const std::uint64_t request = channel().next_request_id();
  commands_.emplace(request, std::move(done));
  channel().send(v1::CHANNEL_COMMANDS, request, commands);
}

void CenterLink::query(v1::ChannelQuery& query, Duration timeout, AnswerDone done) {
  if (!is_open()) {
    context_.post([done = std::move(done)] { done(center_unreachable(), {}); });
    return;
  }
  query.set_timeout_ms(
      static_cast<std::uint32_t>(std::chrono::duration_cast<Millis>(timeout).count()));
  const std::uint64_t request = channel().next_request_id();
  const auto timer = context_.call_after(timeout + kQuerySlack, [this, request] {
    finish_query(request, Status(ErrorCode::kDeadlineExceeded, "the center did not answer in time"),
                 {});
  });
  queries_.emplace(request, PendingQuery{std::move(done), timer});
  channel().send(v1::CHANNEL_QUERY, request, query);
}

void CenterLink::finish_query(std::uint64_t request, const Status& status,
                              const v1::ChannelAnswer& answer) {
  const auto found = queries_.find(request);
  if (found == queries_.end()) return;
  const PendingQuery pending = std::move(found->second);
  queries_.erase(found);
  context_.loop.cancel(pending.timer);
  pending.done(status, answer);
}

std::uint64_t CenterLink::follow(const v1::Follow& question, EventsDone done) {
  return forward(v1::FOLLOW, v1::EVENTS, question,
                 [done = std::move(done)](const Status& status, const Frame& answer) {
                   done(status, answer.metadata);
                 });
}

std::uint64_t CenterLink::forward(v1::FrameType type, v1::FrameType answer_type,
                                  const google::protobuf::MessageLite& request, FrameDone done) {
  const std::uint64_t id = channel().next_request_id();
  forwarded_[id] = [answer_type, done = std::move(done)](const Status& status,
                                                         const Frame& answer) {
    if (!status.ok() || answer.type == answer_type) return done(status, answer);
    done({ErrorCode::kUnavailable, "the center answered with a frame of the wrong type"}, {});
  };
  channel().send(type, id, request);
  return id;
}

void CenterLink::cancel_follow(std::uint64_t request) {
  if (forwarded_.erase(request) == 0) return;
  v1::Follow cancel;
  cancel.set_cancel(request);
  channel().send(v1::FOLLOW, channel().next_request_id(), cancel);
}

void CenterLink::finish_forwarded(std::uint64_t request, const Status& status,
                                  const Frame& answer) {
  if (const auto pending = forwarded_.extract(request)) pending.mapped()(status, answer);
}

void CenterLink::send_beat(const v1::ChannelBeat& beat) {
  channel().send(v1::CHANNEL_BEAT, 0, beat);
}

Status CenterLink::require_program(const Need& need) const {
  const bool has_level = need.is_met_at(level()) || features_.has(kFeatureLevels);
  if (has_level && features_.meet(need)) return {};
  return {ErrorCode::kUnsupportedVersion,
          "the center is too old for " + std::string(need.what) + ": upgrade it"};
}

void CenterLink::note_level(std::uint32_t number, Lsn index) {
  if (number == 0) return;
  note_position(generation_, index);
  const FeatureLevel level = known_level(number);
  if (std::exchange(level_, level) != level && events_.on_level) events_.on_level();
}

void CenterLink::note_position(Generation generation, Lsn index) {
  if (std::tie(generation, index) <= std::tie(generation_, index_)) return;
  generation_ = generation;
  index_ = index;
}

}  // namespace baton::manager
