// Converts the values of ledger_values.h to and from their messages. The functions are templates so
// that common/base does not depend on protobuf, and so that one function serves both the client's
// message (broker.proto) and the center's (center.proto) where their fields have the same names.
//
// Readers do not validate. Writers expect an empty message.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ledger_values.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_signal.h"
#include "common/base/wire/wire_status.h"
#include "common/base/wire/wire_uuid.h"

namespace baton {

// ---- fields -------------------------------------------------------------------------------------

template <class Id, class Repeated>
std::vector<Id> ids_from_wire(const Repeated& wire) {
  std::vector<Id> ids;
  ids.reserve(static_cast<std::size_t>(wire.size()));
  for (const auto number : wire) ids.emplace_back(number);
  return ids;
}

template <class Id, class Repeated>
void ids_to_wire(const std::vector<Id>& ids, Repeated* out) {
  out->Reserve(static_cast<int>(ids.size()));
  for (const Id id : ids) out->Add(id.value());
}

// Only the center's messages have a user, because a client's connection implies one.
template <class Message>
std::string user_from_wire(const Message& wire) {
  if constexpr (requires { wire.user(); }) return wire.user();
  return {};
}

template <class Message>
void user_to_wire(const std::string& user, Message* out) {
  if constexpr (requires { out->user(); }) {
    if (!user.empty()) out->set_user(user);
  }
}

// ---- commands -----------------------------------------------------------------------------------

template <class Message>
AttachSession attach_from_wire(const Message& wire) {
  AttachSession attach{SessionId(from_wire(wire.session())), ConnEpoch(wire.conn_epoch()),
                       ids_from_wire<Token>(wire.held()), wire.consumer(), wire.bearer()};
  if (wire.has_agent()) attach.agent = agent_profile_from_wire(wire.agent());
  if constexpr (requires { wire.agent_leaves(); }) attach.agent_leaves = wire.agent_leaves();
  attach.user = user_from_wire(wire);
  return attach;
}

template <class Message>
void to_wire(const AttachSession& attach, Message* out) {
  to_wire(attach.session, out->mutable_session());
  out->set_conn_epoch(attach.conn_epoch.value());
  ids_to_wire(attach.held, out->mutable_held());
  out->set_consumer(attach.consumer);
  out->set_bearer(attach.bearer);
  if (attach.agent) to_wire(*attach.agent, out->mutable_agent());
  if constexpr (requires { out->agent_leaves(); }) out->set_agent_leaves(attach.agent_leaves);
  user_to_wire(attach.user, out);
}

// A client's v1::Demand has no session, because its connection implies one.
template <class Message>
SessionDemand demand_from_wire(const Message& wire) {
  SessionDemand demand;
  if constexpr (requires { wire.session(); }) {
    demand.session = SessionId(from_wire(wire.session()));
    demand.conn_epoch = ConnEpoch(wire.conn_epoch());
  }
  demand.line = LineId(wire.line());
  demand.queue = wire.queue();
  demand.lease = Millis(wire.lease_ms());
  demand.total = wire.total();
  demand.task = TaskId(wire.task());
  return demand;
}

template <class Message>
void to_wire(const SessionDemand& demand, Message* out) {
  if constexpr (requires { out->session(); }) {
    to_wire(demand.session, out->mutable_session());
    out->set_conn_epoch(demand.conn_epoch.value());
  }
  out->set_line(demand.line.value());
  out->set_queue(demand.queue);
  out->set_lease_ms(static_cast<std::uint32_t>(demand.lease.count()));
  out->set_total(demand.total);
  out->set_task(demand.task.value());
}

template <class Message>
SessionEndWait end_wait_from_wire(const Message& wire) {
  return {SessionId(from_wire(wire.session())), ConnEpoch(wire.conn_epoch()), LineId(wire.line())};
}

template <class Message>
void to_wire(const SessionEndWait& end_wait, Message* out) {
  to_wire(end_wait.session, out->mutable_session());
  out->set_conn_epoch(end_wait.conn_epoch.value());
  out->set_line(end_wait.line.value());
}

template <class Message>
SessionClosed session_closed_from_wire(const Message& wire) {
  return {SessionId(from_wire(wire.session())), ConnEpoch(wire.conn_epoch())};
}

template <class Message>
void to_wire(const SessionClosed& closed, Message* out) {
  to_wire(closed.session, out->mutable_session());
  out->set_conn_epoch(closed.conn_epoch.value());
}

// REQUIRES: count_operations() accepts them.
template <class Message>
SessionOperations operations_from_wire(const Message& wire) {
  SessionOperations batch{SessionId(from_wire(wire.session())),
                          OpSeq(wire.answered_through()),
                          {},
                          user_from_wire(wire)};
  batch.operations.reserve(sum_of_run_sizes(wire.operation()));
  for (const auto& one : wire.operation())
    unfold_run(operation_from_wire(one), run_size(one), batch.operations);
  return batch;
}

template <class Message>
void to_wire(const SessionOperations& batch, Message* out, bool runs = false) {
  to_wire(batch.session, out->mutable_session());
  out->set_answered_through(batch.answered_through.value());
  add_items(batch.operations, runs, out->mutable_operation());
  user_to_wire(batch.user, out);
}

template <class Message>
SessionHeartbeat heartbeat_from_wire(const Message& wire) {
  SessionHeartbeat heartbeat{SessionId(from_wire(wire.session())),
                             ids_from_wire<Token>(wire.token())};
  if (wire.has_load()) heartbeat.load = agent_load_from_wire(wire.load());
  heartbeat.user = user_from_wire(wire);
  return heartbeat;
}

template <class Message>
void to_wire(const SessionHeartbeat& heartbeat, Message* out) {
  to_wire(heartbeat.session, out->mutable_session());
  ids_to_wire(heartbeat.tokens, out->mutable_token());
  if (heartbeat.load) to_wire(*heartbeat.load, out->mutable_load());
  user_to_wire(heartbeat.user, out);
}

template <class Message>
GiveBack give_back_from_wire(const Message& wire) {
  return {TaskId(wire.task()), Token(wire.token()), enum_from_wire<GiveBackReason>(wire.reason())};
}

template <class Message>
void to_wire(const GiveBack& give_back, Message* out) {
  out->set_task(give_back.task.value());
  out->set_token(give_back.token.value());
  out->set_reason(static_cast<decltype(out->reason())>(give_back.reason));
}

template <class Message>
ActOn act_from_wire(const Message& wire) {
  return {enum_from_wire<TaskAction>(wire.action()),
          ids_from_wire<TaskId>(wire.task()),
          wire.reason(),
          wire.target(),
          Token(wire.token()),
          user_from_wire(wire),
          {wire.signal().name(), wire.signal().value()}};
}

template <class Message>
void to_wire(const ActOn& act, Message* out) {
  out->set_action(static_cast<decltype(out->action())>(act.action));
  ids_to_wire(act.tasks, out->mutable_task());
  out->set_reason(act.reason);
  out->set_target(act.target);
  out->set_token(act.token.value());
  user_to_wire(act.user, out);
  if (act.action == TaskAction::kSignal) to_wire(act.signal, out->mutable_signal());
}

// Selects and returns the member of a v1::Command that holds this kind of command.
auto* command_field(const AttachSession&, auto* out) { return out->mutable_attach(); }
auto* command_field(const SessionDemand&, auto* out) { return out->mutable_demand(); }
auto* command_field(const SessionEndWait&, auto* out) { return out->mutable_end_wait(); }
auto* command_field(const SessionClosed&, auto* out) { return out->mutable_session_closed(); }
auto* command_field(const SessionOperations&, auto* out) { return out->mutable_operations(); }
auto* command_field(const SessionHeartbeat&, auto* out) { return out->mutable_heartbeat(); }
auto* command_field(const GiveBack&, auto* out) { return out->mutable_give_back(); }
auto* command_field(const ActOn&, auto* out) { return out->mutable_act_on(); }

// ---- outcomes -----------------------------------------------------------------------------------

template <class Message>
AttachOutcome attach_outcome_from_wire(const Message& wire) {
  return {status_from_wire(wire), ConnEpoch(wire.conn_epoch()), ids_from_wire<Token>(wire.kept())};
}

template <class Message>
void to_wire(const AttachOutcome& outcome, Message* out) {
  set_status(outcome.status, out);
  out->set_conn_epoch(outcome.conn_epoch.value());
  ids_to_wire(outcome.kept, out->mutable_kept());
}

// REQUIRES: count_outcomes() accepts them.
template <class Message>
OperationsOutcome operations_outcome_from_wire(const Message& wire) {
  OperationsOutcome batch;
  batch.outcomes.reserve(sum_of_run_sizes(wire.outcome()));
  for (const auto& one : wire.outcome())
    unfold_run(operation_outcome_from_wire(one), run_size(one), batch.outcomes);
  return batch;
}

template <class Message>
void to_wire(const OperationsOutcome& batch, Message* out, bool runs = false) {
  add_items(batch.outcomes, runs, out->mutable_outcome());
}

template <class Message>
HeartbeatOutcome heartbeat_outcome_from_wire(const Message& wire) {
  HeartbeatOutcome outcome{status_from_wire(wire), ids_from_wire<Token>(wire.lost())};
  if (wire.has_orders()) outcome.orders = agent_orders_from_wire(wire.orders());
  return outcome;
}

template <class Message>
void to_wire(const HeartbeatOutcome& outcome, Message* out) {
  set_status(outcome.status, out);
  ids_to_wire(outcome.lost, out->mutable_lost());
  if (outcome.orders) to_wire(*outcome.orders, out->mutable_orders());
}

// ---- notifications ------------------------------------------------------------------------------

template <class Message>
Grant grant_from_wire(const Message& wire) {
  const auto& checkpoint = wire.checkpoint();
  return {.session = SessionId(from_wire(wire.session())),
          .manager = {},
          .conn_epoch = ConnEpoch(wire.conn_epoch()),
          .number = GrantNumber(wire.number()),
          .line = LineId(wire.line()),
          .task = TaskId(wire.task()),
          .token = Token(wire.token()),
          .attempt = wire.attempt(),
          .lease = Millis(wire.lease_ms()),
          .expiries = wire.expiries(),
          .checkpoint = {ShardId(checkpoint.shard()), Lsn(checkpoint.lsn()), checkpoint.length()},
          .checkpoint_token = Token(checkpoint.token()),
          .percent = wire.percent(),
          .progress = wire.progress(),
          .time_limit = millis_from_wire(wire.time_limit_ms()),
          .failures = wire.failures(),
          .created = WallTime{wire.created_wall_ms()},
          .signals = signals_from_wire(wire),
          .has_steps = wire.has_steps()};
}

// Writes a v1::Grant, or the fields that a client's v1::Delivery has in common with it.
template <class Message>
void to_wire(const Grant& grant, Message* out) {
  out->set_number(grant.number.value());
  out->set_line(grant.line.value());
  out->set_task(grant.task.value());
  out->set_token(grant.token.value());
  out->set_attempt(grant.attempt);
  out->set_lease_ms(static_cast<std::uint32_t>(grant.lease.count()));
  out->set_expiries(grant.expiries);
  out->set_failures(grant.failures);
  out->set_created_wall_ms(grant.created.ms);
  out->set_percent(grant.percent);
  out->set_time_limit_ms(static_cast<std::uint64_t>(grant.time_limit.count()));
  if (!grant.progress.empty()) out->set_progress(grant.progress);
  for (const Signal& signal : grant.signals) to_wire(signal, out->add_signal());
  if constexpr (requires { out->session(); }) {
    to_wire(grant.session, out->mutable_session());
    out->set_conn_epoch(grant.conn_epoch.value());
    if (!grant.checkpoint) return;
    out->set_has_steps(grant.has_steps);
    auto* checkpoint = out->mutable_checkpoint();
    checkpoint->set_task(grant.task.value());
    checkpoint->set_token(grant.checkpoint_token.value());
    checkpoint->set_shard(grant.checkpoint.shard.value());
    checkpoint->set_lsn(grant.checkpoint.lsn.value());
    checkpoint->set_length(grant.checkpoint.bytes);
    checkpoint->set_kind(static_cast<decltype(checkpoint->kind())>(RecordKind::kCheckpoint));
  }
}

// Only first attempts that inherit nothing form runs (wire_runs.h).
inline bool continues_run(const Grant& last, const Grant& next) {
  const auto is_fresh = [](const Grant& grant) {
    return grant.attempt == 1 && grant.expiries == 0 && !grant.checkpoint && grant.percent == 0 &&
           grant.progress.empty() && grant.signals.empty();
  };
  return id_follows(last.token, next.token) && id_follows(last.task, next.task) &&
         id_follows(last.number, next.number) && last.session == next.session &&
         last.conn_epoch == next.conn_epoch && last.line == next.line && last.lease == next.lease &&
         last.time_limit == next.time_limit && last.created == next.created && is_fresh(last) &&
         is_fresh(next);
}

inline void advance_in_run(Grant& grant, std::uint32_t by) {
  grant.number = id_in_run(grant.number, by);
  grant.task = id_in_run(grant.task, by);
  grant.token = id_in_run(grant.token, by);
}

// Checks the runs among the v1::Grant or v1::Delivery of one frame, and returns the number of tasks.
template <class Messages>
Result<std::size_t> count_grants(const Messages& grants, std::size_t tasks_max) {
  return count_items("grant", grants, tasks_max, [](const auto& run) {
    if constexpr (requires { run.session(); }) {
      if (run.has_checkpoint()) return false;
    } else {
      if (run.checkpoint_length() != 0 || !has_valid_lengths(run)) return false;
    }
    return run.attempt() == 1 && run.progress().empty() && run.signal().empty() &&
           run_fits(run.number(), run.count()) && run_fits(TaskId(run.task()), run.count()) &&
           run_fits(run.token(), run.count());
  });
}

template <class Message>
LostClaim lost_claim_from_wire(const Message& wire) {
  return {.session = SessionId(from_wire(wire.session())),
          .manager = {},
          .conn_epoch = ConnEpoch(wire.conn_epoch()),
          .task = TaskId(wire.claim().task()),
          .token = Token(wire.claim().token()),
          .cause = enum_from_wire<LostCause>(wire.claim().cause())};
}

// Writes a v1::SessionLostClaim, or only the v1::LostClaim inside it, which is what a client gets.
template <class Message>
void to_wire(const LostClaim& lost, Message* out) {
  if constexpr (requires { out->session(); }) {
    to_wire(lost.session, out->mutable_session());
    out->set_conn_epoch(lost.conn_epoch.value());
    to_wire(lost, out->mutable_claim());
  } else {
    out->set_task(lost.task.value());
    out->set_token(lost.token.value());
    out->set_cause(static_cast<decltype(out->cause())>(lost.cause));
  }
}

template <class Message>
QueueRule queue_rule_from_wire(const Message& wire) {
  return {wire.queue(), wire.ordered(), wire.limits_tasks(), wire.max_bytes()};
}

template <class Message>
void to_wire(const QueueRule& rule, Message* out) {
  out->set_queue(rule.queue);
  out->set_ordered(rule.ordered);
  out->set_limits_tasks(rule.limits_tasks);
  out->set_max_bytes(rule.max_bytes);
}

}  // namespace baton
