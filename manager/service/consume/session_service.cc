#include "manager/service/consume/session_service.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>
#include <variant>

#include "common/base/limits.h"
#include "common/net/frame.h"
#include "manager/service/consume/session_checks.h"
#include "manager/service/wire.h"

namespace baton::manager {

SessionService::SessionService(ServiceContext& context, Outbox& outbox, ShardLogs& logs,
                               CenterLink& link, SessionRelay& relay, ResultWatch& results,
                               Courier& courier, DiskWatch& disk, std::function<bool()> may_append)
    : context_(context),
      outbox_(outbox),
      link_(link),
      relay_(relay),
      results_(results),
      courier_(courier),
      intake_(context, logs, link, results, disk, std::move(may_append),
              [this](OperationIntake::Request request) { forward(std::move(request)); }),
      channel_(context.logger, link, relay, results,
               {.on_outcomes = [this] { flush(); }, .on_resynced = [this] { changed(); }}) {}

// ---- requests -----------------------------------------------------------------------------------

Status SessionService::on_attach(const v1::Attach& attach, Reply<v1::Attached> reply) {
  BATON_RETURN_IF_ERROR(check_items("held", attach.held_size(), kHeldMax));
  Status status = relay_.is_up() ? link_.require(need_of_attach(attach)) : Status();
  if (status.ok()) status = check_attach(attach);
  if (!status.ok()) {
    reply.fail(status);
    return {};
  }
  AttachSession command = from_wire<AttachSession>(attach);
  command.user = context_.caller_of(reply.connection()).user;
  if (attach.leaving()) {
    relay_.leave(reply.connection(), reply.request(), std::move(command));
  } else {
    relay_.attach(reply.connection(), reply.request(), std::move(command));
  }
  changed();
  return {};
}

Status SessionService::on_demand(const v1::Demand& demand, Reply<v1::Tasks> reply) {
  if (const Status status = check_demand(demand); !status.ok()) {
    reply.fail(status);
    return {};
  }
  relay_.demand(reply.connection(), reply.request(), from_wire<SessionDemand>(demand));
  changed();
  return {};
}

Status SessionService::on_end_wait(const v1::EndWait& end_wait, Reply<v1::WaitEnded> reply) {
  relay_.end_wait(reply.connection(), reply.request(), LineId(end_wait.line()),
                  end_wait.after_demand());
  changed();
  return {};
}

Status SessionService::on_heartbeat(const v1::Heartbeat& heartbeat,
                                    Reply<v1::HeartbeatDone> reply) {
  BATON_RETURN_IF_ERROR(check_items("token", heartbeat.token_size(), kBatchItemsMax));
  if (const Status status = check_heartbeat(heartbeat); !status.ok()) {
    reply.fail(status);
    return {};
  }
  std::optional<AgentLoad> load;
  if (heartbeat.has_load()) load = from_wire<AgentLoad>(heartbeat.load());
  ++context_.metrics.heartbeats;
  relay_.heartbeat(reply.connection(), reply.request(),
                   from_wire<std::vector<Token>>(heartbeat.token()), load);
  changed();
  return {};
}

Status SessionService::on_operations(const v1::Operations& operations, std::string_view payload,
                                     Reply<v1::OperationsDone> reply) {
  BATON_ASSIGN_OR_RETURN(const std::size_t count, count_operations(operations.operation()));
  std::vector<std::uint32_t> lengths;
  lengths.reserve(static_cast<std::size_t>(operations.operation_size()));
  for (const v1::Operation& one : operations.operation()) lengths.push_back(one.length());
  BATON_ASSIGN_OR_RETURN(const auto pieces, cut_payload(payload, lengths));

  const SessionId session = relay_.session_of(reply.connection());
  if (!session) {
    reply.fail({ErrorCode::kInvalidArgument, "this connection has not attached a session"});
    return {};
  }
  // A few bytes of runs unfold to much memory, so check the session's limit before that.
  const bool has_runs = count > lengths.size();
  const ConnectionId from = reply.connection();
  if (has_runs &&
      relay_.operations_open(from) + intake_.waiting(from) + count > kSessionOutcomesMax) {
    reply.fail({ErrorCode::kRetryLater, "too many operations are unanswered"});
    return {};
  }
  context_.metrics.operations += count;
  intake_.submit(
      {reply.connection(), reply.request(), session, OpSeq(operations.answered_through())},
      operations, pieces);
  return {};
}

void SessionService::forward(OperationIntake::Request request) {
  if (relay_.session_of(request.connection) != request.session) {
    return abandon_records(request.accepted);  // The client resends them on its next connection.
  }
  // It would only repeat the operation here.
  if (request.unstored && sends_away_) {
    const MonoTime now = context_.loop.now();
    if (sent_away_at_.size() >= kBatchItemsMax) sent_away_at_.erase(sent_away_at_.begin());
    const MonoTime since = sent_away_at_.try_emplace(request.unstored, now).first->second;
    longest_refusal_ = std::max(longest_refusal_, now - since);
    outbox_.close(request.connection,
                  {ErrorCode::kUnavailable, "this manager cannot store results now"});
    return abandon_records(request.accepted);
  }
  if (request.accepted.empty()) {
    TellOperationsDone done{request.connection, request.id, std::move(request.refused)};
    return perform(done);
  }
  if (!request.refused.empty()) {
    refused_[{request.connection, request.id}] = std::move(request.refused);
  }
  relay_.operations(request.connection, request.id, request.answered_through,
                    std::move(request.accepted));
  changed();
}

void SessionService::abandon_records(const std::vector<Operation>& operations) {
  for (const Operation& operation : operations) {
    if (operation.result) results_.abandoned(result_key_of(operation));
  }
}

void SessionService::on_closed(ConnectionId connection) {
  relay_.closed(connection);
  intake_.on_closed(connection);
  refused_.erase(refused_.lower_bound({connection, 0}), refused_.lower_bound({connection + 1, 0}));
  changed();
}

// ---- the channel --------------------------------------------------------------------------------

void SessionService::channel_up() {
  channel_.up();
  changed();
}

void SessionService::channel_down() {
  channel_.down();
  changed();
}

void SessionService::on_grants(const v1::ChannelGrants& grants) {
  channel_.on_grants(grants);
  flush();  // Consumers are waiting, so do not defer this to the end of the turn.
}

// ---- effects ------------------------------------------------------------------------------------

void SessionService::changed() {
  if (std::exchange(flush_planned_, true)) return;
  context_.post([this] { flush(); });
}

void SessionService::flush() {
  flush_planned_ = false;
  while (relay_.has_effects()) {
    for (RelayEffect& effect : relay_.take_effects()) {
      std::visit([this](auto& value) { perform(value); }, effect);
    }
    courier_.pump();
  }
  // Commands leave after this turn's sync, together with its report. Sent now, they would make the
  // report wait for a sync of their own at the center.
  if (std::exchange(send_planned_, true)) return;
  context_.loop.post_last(context_.guarded([this] {
    send_planned_ = false;
    channel_.send_commands();
  }));
}

void SessionService::perform(TellAttached& effect) {
  v1::Attached attached;
  to_wire(effect.outcome, &attached);
  outbox_.answer(effect.connection, effect.request, attached);
}

void SessionService::perform(TellWaitEnded& effect) {
  v1::WaitEnded ended;
  ended.set_line(effect.line.value());
  outbox_.answer(effect.connection, effect.request, ended);
}

void SessionService::perform(TellOperationsDone& effect) {
  if (const auto refused = refused_.find({effect.connection, effect.request});
      refused != refused_.end()) {
    std::move(refused->second.begin(), refused->second.end(), std::back_inserter(effect.outcomes));
    refused_.erase(refused);
  }
  operations_done_.Clear();
  add_items(effect.outcomes, outbox_.takes_runs(effect.connection),
            operations_done_.mutable_outcome());
  outbox_.answer(effect.connection, effect.request, operations_done_);
}

void SessionService::perform(TellHeartbeatDone& effect) {
  v1::HeartbeatDone done;
  to_wire(effect.outcome, &done);
  outbox_.answer(effect.connection, effect.request, done);
}

void SessionService::perform(TellError& effect) {
  outbox_.fail(effect.connection, effect.request, effect.status);
}

void SessionService::perform(TellDied& effect) {
  v1::Tasks tasks;
  tasks.set_conn_epoch(effect.conn_epoch.value());
  for (const GrantNumber number : effect.numbers) tasks.add_died(number.value());
  outbox_.push(effect.connection, tasks);
}

void SessionService::perform(TellLost& effect) {
  std::set<Token> tokens;
  for (const LostClaim& claim : effect.claims) tokens.insert(claim.token);
  courier_.lost(tokens);
  for (std::size_t at = 0; at < effect.claims.size(); at += kBatchItemsMax) {
    v1::ClaimsLost lost;
    const std::size_t end = std::min(effect.claims.size(), at + kBatchItemsMax);
    for (std::size_t i = at; i < end; ++i) to_wire(effect.claims[i], lost.add_claim());
    outbox_.push(effect.connection, lost);
  }
}

void SessionService::perform(TellWake& effect) { outbox_.push(effect.connection, v1::Wake()); }

void SessionService::perform(TellClose& effect) { outbox_.close(effect.connection, effect.status); }

void SessionService::perform(Deliver& effect) { courier_.add(std::move(effect)); }

void SessionService::perform(Forgotten& effect) { abandon_records(effect.operations); }

void SessionService::drain() {
  relay_.drain();
  changed();
}

}  // namespace baton::manager
