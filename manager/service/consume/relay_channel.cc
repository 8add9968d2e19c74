#include "manager/service/consume/relay_channel.h"

#include <variant>

#include "common/base/features.h"
#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr std::size_t kResyncSessionsMax = 1000;  // The limit for one query.
constexpr Duration kResyncTimeout = std::chrono::seconds(2);
// A frame must fit into one ledger entry, which may touch at most kEntryTasksMax tasks.
constexpr std::size_t kFrameTasksMax = kEntryTasksMax;
// Far more than one entry grants. It bounds the memory that the runs of a broken center can take.
constexpr std::size_t kFrameGrantsMax = 16 * kEntryTasksMax;

v1::Outcome::KindCase expected_outcome(const RelayCommand& command) {
  if (std::holds_alternative<AttachSession>(command)) return v1::Outcome::kAttach;
  if (std::holds_alternative<SessionOperations>(command)) return v1::Outcome::kOperations;
  if (std::holds_alternative<SessionHeartbeat>(command)) return v1::Outcome::kHeartbeat;
  return v1::Outcome::kSimple;
}

// Returns how many tasks the ledger may touch when it applies the command.
std::size_t tasks_of(const RelayCommand& command) {
  if (const auto* operations = std::get_if<SessionOperations>(&command)) {
    return 2 * operations->operations.size();  // Each may end one claim and begin another.
  }
  if (const auto* heartbeat = std::get_if<SessionHeartbeat>(&command))
    return heartbeat->tokens.size();
  if (const auto* attach = std::get_if<AttachSession>(&command))
    return kSessionWindowMax + attach->held.size();
  return 1;
}

void write_command(const RelayCommand& command, bool runs, v1::Command* out) {
  if (const auto* operations = std::get_if<SessionOperations>(&command))
    return to_wire(*operations, out->mutable_operations(), runs);
  std::visit([out](const auto& kind) { to_wire(kind, command_field(kind, out)); }, command);
}

ResyncResult resync_result_from_wire(const v1::ResyncState& state) {
  ResyncResult result{SessionId(from_wire(state.session())),
                      status_from_wire(state),
                      ConnEpoch(state.conn_epoch()),
                      GrantNumber(state.grants()),
                      {}};
  for (const v1::Grant& claim : state.claim()) result.claims.push_back(from_wire<Grant>(claim));
  return result;
}

}  // namespace

void RelayChannel::up() {
  ++channel_;
  relay_.channel_up();
  resync();
}

void RelayChannel::down() {
  ++channel_;
  relay_.channel_down();
}

void RelayChannel::on_grants(const v1::ChannelGrants& grants) {
  if (const auto count = count_grants(grants.grant(), kFrameGrantsMax); !count.ok())
    return link_.reconnect(count.status());
  grants_.clear();
  for (const v1::Grant& grant : grants.grant())
    unfold_run(from_wire<Grant>(grant), run_size(grant), grants_);
  relay_.granted(grants_);
  std::vector<LostClaim> lost;
  lost.reserve(static_cast<std::size_t>(grants.lost_size()));
  for (const v1::SessionLostClaim& claim : grants.lost())
    lost.push_back(from_wire<LostClaim>(claim));
  relay_.lost(lost);
  for (const v1::Uuid& session : grants.wake()) relay_.wake(SessionId(from_wire(session)));
}

// Asks the ledger for the grants that were lost with the channel, one batch of sessions at a time.
void RelayChannel::resync() {
  std::vector<ResyncItem> items = relay_.resync_items();
  if (items.empty() || !relay_.is_up()) return;
  if (items.size() > kResyncSessionsMax) items.resize(kResyncSessionsMax);
  v1::ChannelQuery query;
  for (const ResyncItem& item : items) {
    v1::ResyncSession& session = *query.mutable_resync()->add_session();
    to_wire(item.session, session.mutable_session());
    session.set_conn_epoch(item.conn_epoch.value());
    session.set_credit_total(item.credit_total);
    session.set_last_number(item.last_number.value());
  }
  link_.query(
      query, kResyncTimeout,
      [this, channel = channel_](const Status& status, const v1::ChannelAnswer& answer) {
        if (channel != channel_ || !link_.is_open()) return;
        if (!status.ok() || answer.code() != v1::OK || answer.resync().session_size() == 0) {
          link_.reconnect(Status(ErrorCode::kUnavailable, "the center did not resync"));
          return;
        }
        std::vector<ResyncResult> results;
        for (const v1::ResyncState& state : answer.resync().session()) {
          results.push_back(resync_result_from_wire(state));
        }
        relay_.resynced(std::move(results));
        events_.on_resynced();
        resync();
      });
}

void RelayChannel::send_commands() {
  const std::vector<CommandId> ids = relay_.take_unsent();
  std::size_t at = 0;
  while (at < ids.size()) {
    commands_.Clear();
    const bool runs = link_.features().has(kRuns);
    std::vector<CommandId> sent;
    std::size_t tasks = 0;
    while (at < ids.size() && sent.size() < kBatchItemsMax) {
      const RelayCommand& command = relay_.command(ids[at]);
      tasks += tasks_of(command);
      if (!sent.empty() && tasks > kFrameTasksMax) break;
      write_command(command, runs, commands_.add_command());
      sent.push_back(ids[at++]);
    }
    link_.send(commands_, [this, sent = std::move(sent), channel = channel_](
                              const Status& status, const v1::ChannelOutcomes& outcomes) {
      if (channel == channel_) on_outcomes(sent, status, outcomes);
    });
  }
}

void RelayChannel::on_outcomes(const std::vector<CommandId>& ids, const Status& status,
                               const v1::ChannelOutcomes& outcomes) {
  if (!status.ok() || static_cast<std::size_t>(outcomes.outcome_size()) != ids.size()) {
    if (!link_.is_open()) return;  // down() will be called.
    // The frame had no effect, or our registration is stale. Reconnect to send everything again.
    logger_.warn("commands refused", {kv("status", status)});
    link_.reconnect(status.ok() ? Status(ErrorCode::kInternal, "outcomes are missing") : status);
    return;
  }
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const v1::Outcome& outcome = outcomes.outcome(static_cast<int>(i));
    if (outcome.kind_case() != expected_outcome(relay_.command(ids[i]))) {
      logger_.warn("outcome of another kind", {kv("kind", static_cast<int>(outcome.kind_case()))});
      link_.reconnect(Status(ErrorCode::kInternal, "an outcome does not fit its command"));
      return;
    }
    if (const auto count = count_outcomes(outcome.operations().outcome()); !count.ok())
      return link_.reconnect(count.status());
    on_outcome(ids[i], outcome);
  }
  events_.on_outcomes();
}

void RelayChannel::on_outcome(CommandId id, const v1::Outcome& outcome) {
  switch (outcome.kind_case()) {
    case v1::Outcome::kAttach:
      return relay_.attach_answered(id, from_wire<AttachOutcome>(outcome.attach()));
    case v1::Outcome::kOperations:
      for (const Operation& sent : std::get<SessionOperations>(relay_.command(id)).operations) {
        if (sent.result) results_.answered(result_key_of(sent));
      }
      return relay_.operations_answered(
          id, operations_outcome_from_wire(outcome.operations()).outcomes);
    case v1::Outcome::kHeartbeat:
      return relay_.heartbeat_answered(id, from_wire<HeartbeatOutcome>(outcome.heartbeat()));
    default:
      if (const auto* back = std::get_if<GiveBack>(&relay_.command(id));
          back != nullptr && back->reason == GiveBackReason::kDamaged &&
          outcome.simple().code() == v1::OK) {
        logger_.error("task quarantined",
                      {kv("task", back->task), kv("reason", "its payload is damaged or missing"),
                       kv("hint", "see docs/runbooks/tasks-quarantined.md")});
      }
      return relay_.answered(id, status_from_wire(outcome.simple()));
  }
}

}  // namespace baton::manager
