// Maps the values of ledger_values.h to their messages. One list serves both the client's message
// (broker.proto) and the center's (center.proto) where their fields have the same names. Only the
// center's messages have a user, because a client's connection implies the user.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "common/base/ledger_values.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_signal.h"
#include "common/base/wire/wire_status.h"
#include "common/base/wire/wire_uuid.h"

namespace baton {

// ---- fields -------------------------------------------------------------------------------------

void map_fields(auto& wire, Is<Status> auto& status) {
  if constexpr (kIsReading<decltype(wire)>) {
    status = status_from_wire(wire);
  } else {
    set_status(status, &wire);
  }
}

// ---- commands -----------------------------------------------------------------------------------

void map_fields(auto& wire, Is<AttachSession> auto& attach) {
  BATON_FIELD(session, attach.session);
  BATON_FIELD(conn_epoch, attach.conn_epoch);
  BATON_FIELD(held, attach.held);
  BATON_FIELD(consumer, attach.consumer);
  BATON_FIELD(bearer, attach.bearer);
  BATON_FIELD(agent, attach.agent);
  if constexpr (requires { wire.agent_leaves(); }) BATON_FIELD(agent_leaves, attach.agent_leaves);
  if constexpr (requires { wire.user(); }) BATON_FIELD(user, attach.user);
}

// A client's v1::Demand has no session, because its connection implies one.
void map_fields(auto& wire, Is<SessionDemand> auto& demand) {
  if constexpr (requires { wire.session(); }) {
    BATON_FIELD(session, demand.session);
    BATON_FIELD(conn_epoch, demand.conn_epoch);
  }
  BATON_FIELD(line, demand.line);
  BATON_FIELD(queue, demand.queue);
  BATON_FIELD(lease_ms, demand.lease);
  BATON_FIELD(total, demand.total);
  BATON_FIELD(task, demand.task);
}

void map_fields(auto& wire, Is<SessionEndWait> auto& end_wait) {
  BATON_FIELD(session, end_wait.session);
  BATON_FIELD(conn_epoch, end_wait.conn_epoch);
  BATON_FIELD(line, end_wait.line);
}

void map_fields(auto& wire, Is<SessionClosed> auto& closed) {
  BATON_FIELD(session, closed.session);
  BATON_FIELD(conn_epoch, closed.conn_epoch);
}

// REQUIRES: count_operations() accepts them.
template <class Message>
SessionOperations operations_from_wire(const Message& wire) {
  SessionOperations batch{
      SessionId(from_wire(wire.session())), OpSeq(wire.answered_through()), {}, wire.user()};
  batch.operations.reserve(sum_of_run_sizes(wire.operation()));
  for (const auto& one : wire.operation())
    unfold_run(from_wire<Operation>(one), run_size(one), batch.operations);
  return batch;
}

template <class Message>
void to_wire(const SessionOperations& batch, Message* out, bool runs = false) {
  to_wire(batch.session, out->mutable_session());
  out->set_answered_through(batch.answered_through.value());
  add_items(batch.operations, runs, out->mutable_operation());
  if (!batch.user.empty()) out->set_user(batch.user);
}

void map_fields(auto& wire, Is<SessionHeartbeat> auto& heartbeat) {
  BATON_FIELD(session, heartbeat.session);
  BATON_FIELD(token, heartbeat.tokens);
  BATON_FIELD(load, heartbeat.load);
  BATON_FIELD(user, heartbeat.user);
}

void map_fields(auto& wire, Is<GiveBack> auto& give_back) {
  BATON_FIELD(task, give_back.task);
  BATON_FIELD(token, give_back.token);
  BATON_FIELD(reason, give_back.reason);
}

void map_fields(auto& wire, Is<ActOn> auto& act) {
  BATON_FIELD(action, act.action);
  BATON_FIELD(task, act.tasks);
  BATON_FIELD(reason, act.reason);
  BATON_FIELD(target, act.target);
  BATON_FIELD(token, act.token);
  if constexpr (requires { wire.user(); }) BATON_FIELD(user, act.user);
  if (kIsReading<decltype(wire)> || act.action == TaskAction::kSignal)
    BATON_FIELD(signal, act.signal);
  if (kIsReading<decltype(wire)> || act.action == TaskAction::kMessage)
    BATON_FIELD(task_message, act.message);
  BATON_FIELD(signal_id, act.signal_id);
}

// Selects and returns the member of a v1::Command that holds this kind of session command.
auto* command_field(const AttachSession&, auto* out) { return out->mutable_attach(); }
auto* command_field(const SessionDemand&, auto* out) { return out->mutable_demand(); }
auto* command_field(const SessionEndWait&, auto* out) { return out->mutable_end_wait(); }
auto* command_field(const SessionClosed&, auto* out) { return out->mutable_session_closed(); }
auto* command_field(const SessionOperations&, auto* out) { return out->mutable_operations(); }
auto* command_field(const SessionHeartbeat&, auto* out) { return out->mutable_heartbeat(); }
auto* command_field(const GiveBack&, auto* out) { return out->mutable_give_back(); }

// ---- outcomes -----------------------------------------------------------------------------------

void map_fields(auto& wire, Is<AttachOutcome> auto& outcome) {
  map_fields(wire, outcome.status);
  BATON_FIELD(conn_epoch, outcome.conn_epoch);
  BATON_FIELD(kept, outcome.kept);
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

void map_fields(auto& wire, Is<HeartbeatOutcome> auto& outcome) {
  map_fields(wire, outcome.status);
  BATON_FIELD(lost, outcome.lost);
  BATON_FIELD(orders, outcome.orders);
}

// ---- notifications ------------------------------------------------------------------------------

// Maps a v1::Grant, or the fields that a client's v1::Delivery has in common with it. Inlining lets a
// reader leave out the default values of the members that it overwrites.
[[gnu::always_inline]] inline void map_fields(auto& wire, Is<Grant> auto& grant) {
  BATON_FIELD(number, grant.number);
  BATON_FIELD(line, grant.line);
  BATON_FIELD(task, grant.task);
  BATON_FIELD(token, grant.token);
  BATON_FIELD(attempt, grant.attempt);
  BATON_FIELD(lease_ms, grant.lease);
  BATON_FIELD(expiries, grant.expiries);
  BATON_FIELD(failures, grant.failures);
  BATON_FIELD(attempt_limit, grant.attempt_limit);
  BATON_FIELD(created_wall_ms, grant.created);
  BATON_FIELD(percent, grant.percent);
  BATON_FIELD(time_limit_ms, grant.time_limit);
  BATON_FIELD(progress, grant.progress);
  BATON_FIELD(signal, grant.signals);
  BATON_FIELD(checkpoint_pieces, grant.checkpoint_pieces);
  if constexpr (requires { wire.session(); }) {
    BATON_FIELD(session, grant.session);
    BATON_FIELD(conn_epoch, grant.conn_epoch);
    if (kIsReading<decltype(wire)> || grant.checkpoint) BATON_FIELD(has_steps, grant.has_steps);
    if constexpr (kIsReading<decltype(wire)>) {
      const auto& checkpoint = wire.checkpoint();
      grant.checkpoint = {ShardId(checkpoint.shard()), Lsn(checkpoint.lsn()), checkpoint.length()};
      grant.checkpoint_token = Token(checkpoint.token());
    } else if (grant.checkpoint) {
      auto* checkpoint = wire.mutable_checkpoint();
      checkpoint->set_task(grant.task.value());
      checkpoint->set_token(grant.checkpoint_token.value());
      checkpoint->set_shard(grant.checkpoint.shard.value());
      checkpoint->set_lsn(grant.checkpoint.lsn.value());
      checkpoint->set_length(grant.checkpoint.bytes);
      checkpoint->set_kind(static_cast<decltype(checkpoint->kind())>(RecordKind::kCheckpoint));
    }
  }
}

// Only first attempts that inherit nothing form runs (wire_runs.h).
inline bool continues_run(const Grant& last, const Grant& next) {
  const auto is_fresh = [](const Grant& grant) {
    return grant.attempt == 1 && grant.expiries == 0 && !grant.checkpoint && grant.percent == 0 &&
           grant.progress.empty() && grant.signals.empty() && grant.checkpoint_pieces == 0;
  };
  return id_follows(last.token, next.token) && id_follows(last.task, next.task) &&
         id_follows(last.number, next.number) && last.session == next.session &&
         last.conn_epoch == next.conn_epoch && last.line == next.line && last.lease == next.lease &&
         last.time_limit == next.time_limit && last.created == next.created &&
         last.attempt_limit == next.attempt_limit && is_fresh(last) && is_fresh(next);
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

// Maps a v1::SessionLostClaim, or only the v1::LostClaim inside it, which is what a client gets.
void map_fields(auto& wire, Is<LostClaim> auto& lost) {
  if constexpr (requires { wire.session(); }) {
    BATON_FIELD(session, lost.session);
    BATON_FIELD(conn_epoch, lost.conn_epoch);
    BATON_FIELD(claim, lost);
  } else {
    BATON_FIELD(task, lost.task);
    BATON_FIELD(token, lost.token);
    BATON_FIELD(cause, lost.cause);
  }
}

void map_fields(auto& wire, Is<QueueRule> auto& rule) {
  BATON_FIELD(queue, rule.queue);
  BATON_FIELD(ordered, rule.ordered);
  BATON_FIELD(limits_tasks, rule.limits_tasks);
  BATON_FIELD(max_bytes, rule.max_bytes);
}

void map_fields(auto& wire, Is<Seal> auto& command) {
  BATON_FIELD(shard, command.shard);
  BATON_FIELD(epoch, command.epoch);
  BATON_FIELD(life, command.life);
  BATON_FIELD(next_offset, command.next_offset);
  BATON_FIELD(others_from, command.others_from);
}

}  // namespace baton
