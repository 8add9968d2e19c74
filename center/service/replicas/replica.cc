#include "center/service/replicas/replica.h"

#include <algorithm>
#include <utility>

namespace baton::center {

Status Replica::open(Outbox& outbox) {
  outbox_ = &outbox;
  if (options_.host.restored && options_.fellows.peers.size() > 1) {
    context_.logger.warn("--restored does nothing",
                         {kv("hint",
                             "--peers names other centers; restore only one center, without "
                             "--peers, while the others are stopped; see "
                             "docs/runbooks/restore.md")});
    options_.host.restored = {};
  }
  options_.fellows.restored = options_.host.restored;
  if (options_.log.group.trust_tail)
    context_.logger.warn("the tail of the log is trusted",
                         {kv("hint", "remove --trust-tail before the next start")});
  fellows_ =
      std::make_unique<Fellows>(context_, outbox, directory_, random_.next(), options_.fellows,
                                Fellows::Events{.on_seated = [this] { go_on_if(open_log()); },
                                                .on_review = [this] { on_review(); },
                                                .on_failed = events_.on_failed});
  return directory_.identity().cluster ? open_log() : Status();
}

Status Replica::open_log() {
  const std::string& path = directory_.path();
  GroupLog::Options options = options_.log;
  options.snapshot_directory = path + "/snapshots";
  options.replaced_directory = path + "/archive";
  options.workers = context_.log_workers;
  RaftGroup::Options& member = options.group;
  member.store.name = options_.fellows.name;
  member.mesh = &fellows_->mesh();
  member.restored = options_.host.restored;
  const bool is_known = !directory_.identity().name.empty();
  member.waits = is_known || options_.fellows.peers.size() > 1;
  const bool dropped = is_known && directory_.has_dropped_a_write();
  if (dropped) member.store.doubtful = true;
  BATON_ASSIGN_OR_RETURN(log_, GroupLog::open(context_.loop, context_.worker, env_,
                                              directory_.store(), random_, std::move(options)));
  if (dropped) BATON_RETURN_IF_ERROR(directory_.forget_dropped_write());

  RaftGroup& group = log_->group();
  const Generation generation = group.configuration().generation();
  BATON_RETURN_IF_ERROR(check_name(group, options_.host.restored > generation));
  // One that can lead says this when it does.
  if (options_.host.restored && options_.host.restored <= generation && !group.is_sole_voter())
    context_.logger.warn(
        "--restored does nothing",
        {kv("generation", generation),
         kv("hint",
            "if this is a new restore, it needs a higher number; see docs/runbooks/restore.md")});
  // A crash may have come between the two entries of a restore.
  options_.host.restores_to = generation;
  options_.host.voters_before = static_cast<std::uint32_t>(group.configuration().voters().size());
  fellows_->set_group(group);
  log_->set_on_change([this] { fellows_->on_group_change(); });
  clock_ = std::make_unique<OutageClock>(context_, directory_.store());
  keeper_ = std::make_unique<ConfigurationKeeper>(
      context_, directory_, *fellows_, group,
      [this] { return host_ && host_->prepare_for_newcomer(); }, events_.on_failed);
  sender_ = std::make_unique<CatchUpSender>(context_.worker, env_, *log_, path + "/archive");
  receiver_ = std::make_unique<CatchUpReceiver>(
      context_, env_, path, *fellows_, *log_, random_.next(),
      CatchUpReceiver::Events{
          .on_adopted = [this] { end_host(); },
          .on_ready = [this](LedgerHost::Loaded loaded) { go_on_if(open_host(std::move(loaded))); },
          .on_failed = events_.on_failed});
  if (is_known) {
    BATON_RETURN_IF_ERROR(clock_->load());
    BATON_RETURN_IF_ERROR(Incoming(env_, path).finish(log_->snapshots().place().index));
  }
  return open_host(std::nullopt);
}

Status Replica::check_name(const RaftGroup& group, bool restores) {
  const std::string& known = directory_.identity().name;
  if (known.empty() || known == options_.fellows.name) return {};
  if (restores || (group.is_sole_voter() && group.configuration().members.size() == 1 &&
                   group.configuration().founders.empty()))
    return directory_.become_known(options_.fellows.name);
  return {ErrorCode::kConflict,
          "the data directory " + directory_.path() + " belongs to the center named " + known +
              ", and --name can change only while it is the sole member",
          ErrorCause::kWrongName};
}

Status Replica::open_host(std::optional<LedgerHost::Loaded> loaded) {
  LedgerHost::Options options = options_.host;
  options.archive.directory = directory_.path() + "/archive";
  options.cluster = directory_.identity().cluster;
  options.boot = context_.boot;
  options.away = [this](const Ledger& ledger) -> std::optional<Millis> {
    // If all entries are this center's, the ledger knows the answer.
    if (!log_->group().store().has_group_records()) return std::nullopt;
    return clock_->away({ledger.term(), ledger.real_time()}, log_->group().last_data_at());
  };
  if (!directory_.identity().name.empty())
    options.first_level = std::max(options.first_level, FeatureLevel::k6);
  BATON_ASSIGN_OR_RETURN(
      host_, LedgerHost::open(context_.loop, context_.worker, env_, context_.logger, log_,
                              std::move(options), std::move(loaded)));
  fellows_->on_applied(host_->ledger());
  return check_cluster();
}

void Replica::start(const Address& listen) {
  if (host_) start_host();
  fellows_->start(listen);
}

void Replica::go_on_if(const Status& opened) {
  opened.ok() ? start_host() : events_.on_failed(opened);
}

void Replica::start_host() {
  host_->start({.on_serving = [this] { on_serving(); },
                .on_stopped =
                    [this] {
                      keeper_->stop();
                      events_.on_stopped();
                    },
                .on_applied = events_.on_applied,
                .on_failed = events_.on_failed,
                .on_entry = [this](const Effects& effects) { on_entry(effects); },
                .on_saved_alone = [this] { keeper_->step(); }});
}

void Replica::on_entry(const Effects& effects) {
  events_.on_entry(effects);
  const Ledger& ledger = host_->ledger();
  fellows_->on_applied(ledger);
  if (log_->group().store().has_group_records())
    clock_->keep({ledger.term(), ledger.real_time()}, log_->group().last_data_at());
  if (const Status saved = follow_ledger(); !saved.ok()) events_.on_failed(saved);
}

void Replica::end_host() {
  events_.on_host_ends();
  count(counted_);
  host_.reset();
}

void Replica::count(CenterMetrics& metrics) const {
  metrics.entries = counted_.entries + (host_ ? host_->entries() : 0);
  metrics.snapshots = counted_.snapshots + (host_ ? host_->snapshots() : 0);
  metrics.audit_violations =
      counted_.audit_violations + (host_ ? host_->auditor().violations() : 0);
}

void Replica::on_serving() {
  if (const Status cluster = check_cluster(); !cluster.ok()) return events_.on_failed(cluster);
  keeper_->start(host_->ledger().generation());
  events_.on_review();
}

void Replica::on_review() {
  if (keeper_) keeper_->step();
  if (host_) receiver_->step(*host_);
  events_.on_review();
}

bool Replica::may_serve() const {
  return host_ && host_->serving() && log_->group().leads() &&
         log_->group().committed_configuration().founders.empty();
}

bool Replica::is_catching_up() const {
  return receiver_ && (receiver_->is_busy() || (log_ && log_->group().needs_snapshot()));
}

std::string Replica::why_no_quorum() const {
  if (!log_) return "this center belongs to no cluster yet";
  const RaftGroup& group = log_->group();
  if (!group.configuration().founders.empty()) return "not all centers have joined yet";
  switch (group.state()) {
    case MemberState::kDown:
      return "no center leads";
    case MemberState::kDoubtful:
      return "the tail of this center's log is in doubt";
    case MemberState::kBehind:
      return "this center is behind the leader";
    case MemberState::kUp:
      break;
  }
  return "";
}

void Replica::write_out_archive() {
  if (host_) host_->write_out_archive();
}

void Replica::leave(Closure done) {
  const auto left = [this, done = std::move(done)] {
    fellows_->stop();
    done();
  };
  keeper_ ? keeper_->leave(left) : left();
}

void Replica::stop(const Status& why) {
  fellows_->stop();
  if (keeper_) keeper_->stop();
  // A service manager starts the center again, and it could vote before it has compared anything.
  if (why.cause() == ErrorCause::kHistoryDiffers &&
      directory_.become_known(options_.fellows.name).ok())
    static_cast<void>(directory_.condemn(why.message()));
}

// The ledger decides and the directory follows, so the next start completes what a crash cut short.
Status Replica::follow_ledger() {
  BATON_RETURN_IF_ERROR(directory_.raise_generation(host_->ledger().generation()));
  const FeatureLevel level = host_->ledger().rules();
  if (level <= directory_.identity().level) return {};
  BATON_RETURN_IF_ERROR(directory_.raise_level(level));
  // The first entry of a new cluster also raises the level of its members' directories.
  if (level == kFeatureLevelNewest && host_->ledger().index() > Lsn(1))
    context_.logger.info("upgrade is final", {kv("feature_level", level_number(level))});
  return {};
}

Status Replica::check_cluster() const {
  const ClusterId ledger = host_->ledger().cluster();
  if (!ledger || ledger == directory_.identity().cluster) return {};
  return {ErrorCode::kConflict, "data directory " + directory_.path() + " belongs to cluster " +
                                    to_string(directory_.identity().cluster) +
                                    ", but its ledger to cluster " + to_string(ledger)};
}

// ---- connections of other centers ----

Result<v1::HelloOk> Replica::on_hello(ServerConnection& connection, const v1::Hello& hello) {
  RaftMesh& mesh = fellows_->mesh();
  Result<v1::HelloOk> answer = v1::HelloOk();
  if (hello.has_life()) {
    answer = mesh.on_hello(connection.id(), hello, connection.address());
  } else if (const Status fits = mesh.check(hello); !fits.ok()) {
    answer = fits;
  } else if (!hello.has_cluster() || !log_) {
    answer = Status(ErrorCode::kConflict, "only the members of a cluster catch up with each other");
  }
  if (answer.ok()) return answer;
  context_.logger.warn("center refused",
                       {kv("address", connection.address()), kv("reason", answer.status()),
                        kv("hint", "check --peers and --data of the center at that address")});
  v1::Error error = to_error(answer.status());
  error.set_retry_after_ms(static_cast<std::uint32_t>(kElectionTimeoutDefault.count()));
  connection.refuse(error);
  return answer;
}

// An entry may be as large as a manager's frame, and may share a frame with others.
void Replica::on_open(ServerConnection& connection) {
  connection.set_frame_bytes_max(kFrameBytesHardMax);
}

Status Replica::on_frame(ServerConnection& connection, const Frame& frame) {
  const v1::Hello& hello = connection.hello();
  if (hello.has_life()) return fellows_->mesh().on_frame(connection.id(), hello.name(), frame);
  if (frame.type != v1::CATCH_UP) {
    connection.refuse_type(frame);
    return {};
  }
  v1::CatchUp request;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, request));
  const Reply<v1::CatchUpPart> reply(*outbox_, connection.id(), frame.request_id);
  host_ ? sender_->on_request(request, *host_, reply)
        : reply.fail({ErrorCode::kUnavailable, "this center is catching up itself"});
  return {};
}

void Replica::on_closed(ServerConnection& connection, const Status&) {
  const v1::Hello& hello = connection.hello();
  hello.has_life() ? fellows_->mesh().on_closed(connection.id(), hello.name())
                   : sender_->on_closed(connection.id());
}

}  // namespace baton::center
