#include "center/core/commands/apply_operations.h"

#include <algorithm>
#include <utility>

#include "center/core/commands/apply_sessions.h"
#include "center/core/decisions/inbox.h"
#include "center/core/decisions/migrations.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/decisions/workflows.h"
#include "center/core/tasks/history.h"
#include "center/core/tasks/leases.h"
#include "center/core/tasks/rates.h"
#include "center/core/tasks/task_logs.h"
#include "center/core/tasks/task_records.h"
#include "center/core/tasks/transition.h"
#include "common/base/log_chunk.h"

namespace baton::center {
namespace {

// The result of looking up the claim that an operation refers to.
struct Found {
  Verdict verdict = Verdict::kOk;  // kOk if the task is claimed with this token
  std::uint32_t row = kNoSlot;
  bool finished = false;
  bool known = true;  // the ledger knows the task
};

Found find_claim(const Tables& tables, TaskId task, Token token) {
  const Shard* shard = task.valid() ? tables.members.find_shard(task.shard()) : nullptr;
  if (shard == nullptr || task.offset() >= shard->created_hi()) {
    // If the shard exists, its manager may still report the task.
    const Verdict unknown = shard == nullptr ? Verdict::kNotFound : Verdict::kUnknownYet;
    const bool lost_in_restore = predates(token, tables.counters.generation);
    return {.verdict = lost_in_restore ? Verdict::kSuperseded : unknown, .known = false};
  }
  const TaskValue value = shard->tasks.get(task.offset());
  if (value.kind() != TaskValue::Kind::kRow)
    return {Verdict::kSuperseded, kNoSlot, value.finished()};
  const TaskRow& row = tables.rows[value.row_slot()];
  // For its holder an acked parent is finished, whatever happens to its children.
  if (row.state == TaskState::kDone || row.acked) return {Verdict::kSuperseded, kNoSlot, true};
  if (row.state != TaskState::kClaimed || row.token != token) return {Verdict::kSuperseded};
  return {Verdict::kOk, value.row_slot()};
}

// The backoff grows with each failure, up to the maximum. Jitter derived from the token keeps tasks
// that failed together from returning together.
std::int64_t backoff_ms(const Tables& tables, const TaskRow& row) {
  const QueueSettings& settings = tables.queues[row.queue].settings;
  const auto [min, max] = backoff_limits(limits_of(tables, row), settings);
  std::int64_t full = min.count();
  const std::int64_t most = max.count();
  for (std::uint32_t i = 1; i < row.failures && full < most; ++i) {
    if (full == 0 || settings.backoff_factor_percent == 100) break;
    full = std::max(full + 1, full * settings.backoff_factor_percent / 100);
  }
  full = std::min(full, most);
  const std::int64_t jitter = full * settings.backoff_jitter_percent / 100;
  const auto spread = static_cast<std::uint64_t>(jitter + 1);
  return full - jitter + static_cast<std::int64_t>(hash64(row.token.value()) % spread);
}

void nack(Work& work, std::uint32_t slot, const Operation& operation) {
  Tables& tables = work.tables;
  TaskRow& row = tables.rows.edit(slot);
  ++row.failures;
  set_reason(work, row.task, operation.reason, operation.fingerprint);
  if (operation.dead) {
    transition(work, row.task, TaskState::kDead, Cause::kKilled);
  } else if (failures_are_spent(tables, row)) {
    transition(work, row.task, TaskState::kDead, Cause::kAttemptsSpent);
  } else {
    const std::int64_t delay = operation.delay ? operation.delay->count() : backoff_ms(tables, row);
    delay_claim(work, slot, work.real_ms() + delay);
  }
}

void take_output(Work& work, std::uint32_t slot, const Operation& operation) {
  NewOutput output = add_output(work, slot, operation);
  if (output.length == 0) return;
  transition(work, operation.task, TaskState::kClaimed, Cause::kOutput);
  output.transition = work.effects.transitions.size() - 1;
  work.effects.outputs.push_back(output);
}

// A worker that stops gives a task back once. A worker that cannot handle it does so every time.
// Steps reset the counts that tell the two apart.
bool is_given_back_often(const Tables& tables, const TaskRow& row) {
  return !has_steps(tables, row.task) && row.attempt >= 3U + row.failures + row.expiries;
}

Verdict execute_on_claim(Work& work, std::uint32_t slot, const Operation& operation) {
  switch (operation.kind) {
    case OperationKind::kAck:
      if (must_run_again(work.tables, operation)) {
        suspend_claim(work, slot, {.task = operation.task, .workflow = operation.workflow});
      } else {
        complete(work, slot, operation);
      }
      return Verdict::kOk;
    case OperationKind::kNack:
      if (operation.workflow && operation.workflow->cancelled &&
          work.tables.workflows[operation.task].cancel_requested) {
        cancel(work, operation.task, Cause::kCleanedUp, operation.reason);
        return Verdict::kOk;
      }
      work.see_failure(/*timed_out=*/false, operation.reason);
      if (operation.cut_off && work.since(Rules::k7) &&
          hold_cut_off_claim(work, slot, operation.reason)) {
        set_reason(work, operation.task, operation.reason, operation.fingerprint);
        return Verdict::kOk;
      }
      nack(work, slot, operation);
      return Verdict::kOk;
    case OperationKind::kRelease:
      if (operation.cut_off && hold_cut_off_claim(work, slot)) return Verdict::kOk;
      if (operation.started && is_given_back_often(work.tables, work.tables.rows[slot]))
        work.see_failure(/*timed_out=*/false, "the task is given back again and again");
      requeue(work, slot, Cause::kReleased,
              operation.started ? Attempt::kCounts : Attempt::kTakenBack);
      return Verdict::kOk;
    case OperationKind::kPostpone:
      if (!work.since(Rules::k7)) break;
      postpone_claim(work, slot, operation.delay.value_or(Millis(0)));
      return Verdict::kOk;
    case OperationKind::kSuspend:
      if (!work.since(Rules::k7) || !operation.has_valid_wait()) break;
      if (!save_fits(work.tables, operation)) return Verdict::kPiecesDiffer;
      suspend_claim(work, slot, operation);
      return Verdict::kOk;
    case OperationKind::kHandOver:
      hand_over(work, slot);
      return Verdict::kOk;
    case OperationKind::kTimeOut:
      if (!work.since(Rules::k6) || operation.time_limit <= Millis(0)) break;
      time_out_claim(work, slot, operation.time_limit);
      return Verdict::kOk;
    case OperationKind::kRenew:
      if (!work.since(Rules::k5)) break;
      start_claim(work, slot);
      renew_claim(work, slot, work.since(Rules::k8) ? operation.grace : Millis(0));
      return Verdict::kOk;
    case OperationKind::kSave:
      if (!save_fits(work.tables, operation)) return Verdict::kPiecesDiffer;
      start_claim(work, slot);
      save_claim(work, slot, operation);
      return Verdict::kOk;
    case OperationKind::kOutput:
      if (!work.since(Rules::k5) || !operation.result) break;
      if (!is_log_range(operation.log_offset, operation.log_length)) break;
      take_output(work, slot, operation);
      return Verdict::kOk;
    case OperationKind::kExtend:
      if (!validate_lease(operation.lease).ok()) return Verdict::kBadLease;
      extend_claim(work, slot, operation.lease);
      transition(work, operation.task, TaskState::kClaimed, Cause::kExtended);
      return Verdict::kOk;
  }
  return Verdict::kBadOperation;
}

// Only the holder may act on a claim, except that bearer sessions may act for each other.
bool may_act(const Tables& tables, std::uint32_t session, std::uint32_t row) {
  const std::uint32_t holder = tables.rows[row].session;
  return holder == session || (tables.sessions[holder].bearer && tables.sessions[session].bearer);
}

Verdict execute(Work& work, std::uint32_t session, const Operation& operation) {
  const Found found = find_claim(work.tables, operation.task, operation.token);
  if (found.verdict == Verdict::kOk && may_act(work.tables, session, found.row)) {
    const SessionTable& sessions = work.tables.sessions;
    const std::uint32_t holder = work.tables.rows[found.row].session;
    if (holder != session && sessions[holder].is_foreign_to(sessions[session].user))
      return Verdict::kForeign;
    if (holder != session) see_session(work, holder);  // keeps the holder's session alive
    return execute_on_claim(work, found.row, operation);
  }
  // No token was ever issued for this task, so the bearer's caller has probably mistyped the id.
  if (found.verdict == Verdict::kUnknownYet && work.tables.sessions[session].bearer)
    return Verdict::kNotFound;
  if (!found.known) return found.verdict;
  const bool ack = operation.kind == OperationKind::kAck;
  if (ack && found.finished && work.tables.completions.has(operation.task, operation.token))
    return Verdict::kOk;
  record_superseded(work, operation.task, operation.token, work.tables.sessions[session].id);
  return Verdict::kSuperseded;
}

// An unknown session holds no claims, but it can still learn how a claim ended.
Verdict execute_without_session(Work& work, const SessionId& session, const Operation& operation) {
  const Found found = find_claim(work.tables, operation.task, operation.token);
  if (!found.known) return found.verdict;
  if (found.finished) {
    const bool known = work.tables.completions.has(operation.task, operation.token);
    return known && operation.kind == OperationKind::kAck ? Verdict::kOk
                                                          : Verdict::kFinishedUnknown;
  }
  record_superseded(work, operation.task, operation.token, session);
  return Verdict::kSuperseded;
}

// Adds one credit if the operation asks for the next task. The client's next demand includes the
// same credit in its total, so it is not counted twice.
void anticipate_credit(Work& work, std::uint32_t slot, const Operation& operation) {
  const Session& session = work.tables.sessions[slot];
  const Manager& manager = work.tables.members.manager(session.manager);
  const bool current = manager.online && manager.incarnation == session.incarnation;
  if (!operation.wants_next || !operation.ends_claim() || !current) return;
  ++work.tables.sessions.edit(slot).credit;
  if (work.eager_sessions.empty() || work.eager_sessions.back() != slot)
    work.eager_sessions.push_back(slot);
}

void apply_one(Work& work, std::uint32_t slot, const Operation& operation,
               OperationsOutcome& outcome) {
  Session& session = work.tables.sessions.edit(slot);
  if (!operation.seq || operation.seq <= session.outcomes.answered_through()) return;
  Verdict verdict = Verdict::kTooMany;
  if (const OperationOutcomes::Item* known = session.outcomes.find(operation.seq)) {
    verdict = known->verdict;
  } else if (!session.outcomes.full()) {
    verdict = execute(work, slot, operation);
    if (is_final(verdict)) session.outcomes.add(operation.seq, verdict);
    if (verdict == Verdict::kOk) anticipate_credit(work, slot, operation);
  }
  if (verdict != Verdict::kOk)
    return outcome.outcomes.push_back(to_outcome(operation.seq, verdict));
  OperationOutcome& ok = outcome.outcomes.emplace_back(operation.seq);
  if (operation.saves_piece()) ok.news = work.tables.workflows[operation.task].news;
}

}  // namespace

OperationsOutcome apply_operations(Work& work, const SessionOperations& command) {
  OperationsOutcome outcome;
  const bool too_many = command.operations.size() > kEntryTasksMax;
  const std::uint32_t slot = work.tables.sessions.find(command.session);
  const bool foreign = slot != kNoSlot && work.tables.sessions[slot].is_foreign_to(command.user);
  if (slot != kNoSlot && !foreign) {
    see_session(work, slot);
    work.tables.sessions.edit(slot).outcomes.answered(command.answered_through);
  }
  outcome.outcomes.reserve(command.operations.size());
  for (const Operation& operation : command.operations) {
    work.see_token(operation.token);
    if (too_many || foreign) {
      outcome.outcomes.push_back(
          to_outcome(operation.seq, foreign ? Verdict::kForeign : Verdict::kTooMany));
    } else if (slot != kNoSlot) {
      apply_one(work, slot, operation, outcome);
    } else {
      outcome.outcomes.push_back(
          to_outcome(operation.seq, execute_without_session(work, command.session, operation)));
    }
  }
  return outcome;
}

SimpleOutcome apply_give_back(Work& work, Sender sender, const GiveBack& command) {
  Tables& tables = work.tables;
  const Found found = find_claim(tables, command.task, command.token);
  if (found.verdict != Verdict::kOk) return {{ErrorCode::kClaimSuperseded, "the claim is over"}};
  // If the session has moved, its new manager is responsible for the claim.
  const Session& session = tables.sessions[tables.rows[found.row].session];
  if (sender.is_manager() && session.manager != sender.manager)
    return {{ErrorCode::kConflict, "the session is attached elsewhere"}};
  switch (command.reason) {
    case GiveBackReason::kUndelivered:
      if (work.since(Rules::k8)) refund_claim(work, tables.rows[found.row]);
      requeue(work, found.row, Cause::kUndelivered, Attempt::kTakenBack);
      return {};
    case GiveBackReason::kUnreachable:
      take_back_unreachable(work, found.row, sender.manager);
      return {};
    case GiveBackReason::kStepsLost:
      if (!has_steps(tables, command.task) || !tables.workflows[command.task].pieces.empty()) break;
      lose_steps(work, command.task);
      return {};
    case GiveBackReason::kDamaged:
      set_reason(work, command.task, "the payload is damaged or missing");
      transition(work, command.task, TaskState::kQuarantined, Cause::kDamaged);
      return {};
  }
  return {{ErrorCode::kInvalidArgument, "no such reason"}};
}

}  // namespace baton::center
