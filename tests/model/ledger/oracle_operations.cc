// The oracle's operations on claims, and its handling of undelivered grants.
#include <algorithm>

#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

OperationOutcome outcome_of(const Operation& op, ErrorCode code, bool unknown = false) {
  return {op.seq, code, "", unknown};
}

// The backoff grows with each failure, and has jitter derived from the token.
std::int64_t backoff(const QueueSettings& settings, std::uint32_t failures, Token token) {
  std::int64_t full = settings.backoff_min.count();
  for (std::uint32_t i = 1; i < failures && full < settings.backoff_max.count(); ++i)
    full = full * settings.backoff_factor_percent / 100;
  full = std::min<std::int64_t>(full, settings.backoff_max.count());
  const std::int64_t jitter = full * settings.backoff_jitter_percent / 100;
  return full - jitter +
         static_cast<std::int64_t>(hash64(token.value()) % static_cast<std::uint64_t>(jitter + 1));
}

}  // namespace

OperationsOutcome Oracle::operations(const SessionOperations& c) {
  OperationsOutcome outcome;
  const auto found = sessions.find(c.session);
  if (found == sessions.end()) {
    for (const Operation& op : c.operations) outcome.outcomes.push_back(execute({}, op));
    return outcome;
  }
  OracleSession& session = found->second;
  if (session.shuts_out(c.user)) {
    for (const Operation& op : c.operations)
      outcome.outcomes.push_back(outcome_of(op, ErrorCode::kDenied));
    return outcome;
  }
  session.seen = now;
  session.answered = std::max(session.answered, c.answered_through);
  std::erase_if(session.outcomes,
                [&](const auto& known) { return known.first <= session.answered; });
  for (const Operation& op : c.operations) {
    if (!op.seq || op.seq <= session.answered) continue;
    const bool repeated = session.outcomes.contains(op.seq);
    if (!repeated || has(Mistake::kRunsTwice)) session.outcomes[op.seq] = execute(c.session, op);
    const OperationOutcome result = session.outcomes[op.seq];
    // Do not store this outcome, so that a retry is executed.
    if (result.code == ErrorCode::kUnavailable || result.code == ErrorCode::kDenied)
      session.outcomes.erase(op.seq);
    outcome.outcomes.push_back(result);
    if (result.code == ErrorCode::kOk && op.workflow && op.workflow->keep)
      outcome.outcomes.back().news = tasks.at(op.task).news;
    const bool current = !session.manager.empty() && is_online(session.manager) &&
                         managers[session.manager].incarnation == session.incarnation;
    const bool anticipates = op.wants_next && op.kind != OperationKind::kExtend &&
                             op.kind != OperationKind::kSave && op.kind != OperationKind::kRenew &&
                             result.code == ErrorCode::kOk &&
                             (!repeated || has(Mistake::kRepeatAnticipates));
    if (anticipates && current) {
      ++session.credit;
      eager_.push_back(c.session);
    }
  }
  return outcome;
}

OperationOutcome Oracle::execute(const SessionId& session, const Operation& op) {
  const std::uint64_t of_generation = op.token.value() >> 52;
  if (!tasks.contains(op.task) && of_generation != 0 && of_generation < generation)
    return outcome_of(op, ErrorCode::kClaimSuperseded);
  const auto shard = shards.find(op.task.shard());
  if (!op.task.valid() || shard == shards.end()) return outcome_of(op, ErrorCode::kNotFound);
  const auto found = tasks.find(op.task);
  const bool bearer = session && sessions[session].bearer;
  if (found == tasks.end())
    return outcome_of(op, bearer ? ErrorCode::kNotFound : ErrorCode::kUnavailable);
  OracleTask& task = found->second;
  const bool claimed = task.state == TaskState::kClaimed;
  const bool token =
      task.token == op.token || (has(Mistake::kNoFencing) && op.kind == OperationKind::kAck);
  const bool holder =
      may_act(session, task) || (has(Mistake::kAnySession) && op.kind == OperationKind::kAck);
  if (claimed && token && holder && session) {
    if (sessions[task.session].shuts_out(sessions[session].user))
      return outcome_of(op, ErrorCode::kDenied);
    return execute_claim(task, op.task, op);
  }
  // For its holder an acked parent is finished.
  const bool finished =
      (task.finished() && !(task.state == TaskState::kCancelled && task.kept)) || task.acked;
  if (finished && op.kind == OperationKind::kAck && task.completed_by.contains(op.token))
    return outcome_of(op, ErrorCode::kOk);
  if (finished && !session) return outcome_of(op, ErrorCode::kOk, true);
  ++superseded;
  return outcome_of(op, ErrorCode::kClaimSuperseded);
}

OperationOutcome Oracle::execute_claim(OracleTask& task, TaskId id, const Operation& op) {
  sessions[task.session].seen = now;
  if (end_as_workflow(id, op)) return outcome_of(op, ErrorCode::kOk);
  if (op.kind == OperationKind::kNack && !op.reason.empty()) {
    task.fingerprint = since(Rules::k8) ? op.fingerprint : "";
    task.fingerprinted_reason = op.reason;
  }
  const bool may_hold =
      op.kind == OperationKind::kRelease || (op.kind == OperationKind::kNack && since(Rules::k7));
  if (may_hold && op.cut_off && queue_of(task).settings.on_uncertain == OnUncertain::kHold &&
      !is_gone(id)) {
    ++task.taken_away;
    task.reason.reset();
    move(id, TaskState::kHeld, Cause::kUncertain, task.token, task.session);
    return outcome_of(op, ErrorCode::kOk);
  }
  switch (op.kind) {
    case OperationKind::kAck:
      ack(task, id, op);
      break;
    case OperationKind::kNack:
      nack(task, id, op);
      break;
    case OperationKind::kRelease:
      if (!op.started) --task.attempt;
      come_back(id, Cause::kReleased, task.token, task.session);
      break;
    case OperationKind::kExtend:
      if (!validate_lease(op.lease).ok()) return outcome_of(op, ErrorCode::kInvalidArgument);
      extend(task, now + op.lease.count());
      effects_.transitions.push_back({id, 1, TaskState::kClaimed, TaskState::kClaimed,
                                      Cause::kExtended, task.token, task.session});
      break;
    case OperationKind::kPostpone:
      if (!since(Rules::k7)) return outcome_of(op, ErrorCode::kInvalidArgument);
      --task.attempt;
      if (is_gone(id)) {
        come_back(id, Cause::kPostponed, task.token, task.session);
        break;
      }
      task.deadline = real + op.delay.value_or(Millis(0)).count();
      task.backs_off = true;
      move(id, TaskState::kDelayed, Cause::kPostponed, task.token, task.session);
      task.postponed = true;
      task.has_migrated = task.lost_its_agent = false;
      break;
    case OperationKind::kSuspend: {
      const bool for_news = op.workflow && op.workflow->news;
      if (!since(Rules::k7) || (!for_news && op.children == (op.delay || !op.signal.empty())))
        return outcome_of(op, ErrorCode::kInvalidArgument);
      if (!save_fits(task, op)) return outcome_of(op, ErrorCode::kConflict);
      suspend(id, op);
      break;
    }
    case OperationKind::kHandOver:
      move_claim(id, target_of(id, ""), Cause::kMigrated);
      break;
    case OperationKind::kTimeOut: {
      if (op.time_limit <= Millis(0)) return outcome_of(op, ErrorCode::kInvalidArgument);
      const std::int64_t limit = op.time_limit.count();
      const bool nearly = task.total_at <= now + 1000 && task.total_at <= task.claimed_at + limit;
      cut_off(id, task.total_at != 0 && (task.total_at <= now || nearly), Cause::kAttemptTimeout,
              limit);
      break;
    }
    case OperationKind::kRenew:
      start(task, id);
      extend(task, std::min(now + task.lease, attempt_end(task)));
      if (since(Rules::k8) && now + task.lease >= attempt_end(task) && !has(Mistake::kEndsAtLimit))
        task.deadline = std::max(task.deadline, attempt_end(task) + op.grace.count() + 1000);
      break;
    case OperationKind::kSave:
      if (!save_fits(task, op)) return outcome_of(op, ErrorCode::kConflict);
      start(task, id);
      save(task, id, op);
      break;
    case OperationKind::kOutput:  // The model has no logs.
      break;
  }
  return outcome_of(op, ErrorCode::kOk);
}

bool Oracle::may_act(const SessionId& session, const OracleTask& task) const {
  if (task.session == session) return true;
  if (!session || task.state != TaskState::kClaimed || has(Mistake::kBearersAlone)) return false;
  return sessions.at(session).bearer &&
         (sessions.at(task.session).bearer || has(Mistake::kBearersTakeAll));
}

void Oracle::start(OracleTask& task, TaskId id) {
  if (!since(Rules::k5)) return;
  if (std::exchange(task.started, true) && !has(Mistake::kStartsAgain)) return;
  effects_.transitions.push_back(
      {id, 1, TaskState::kClaimed, TaskState::kClaimed, Cause::kStarted, task.token, task.session});
}

// `count` is the number of failures or of expiries.
bool Oracle::is_spent(const OracleTask& task, std::uint32_t count, std::uint32_t own,
                      std::uint32_t of_its_queue) const {
  const std::uint32_t total = has(Mistake::kNoTotalAttempts) ? 0 : task.options.max_total_attempts;
  if (total != 0 && task.failures + task.expiries >= total) return true;
  if (own != 0) return count >= own;
  return total == 0 && count >= of_its_queue;
}

void Oracle::ack(OracleTask& task, TaskId id, const Operation& op) {
  const SessionId session = task.session;
  task.completed_by.insert(op.token);
  task.result = op.result;
  task.result_cut = op.result_cut;
  task.writer_killed = op.writer_killed;
  if (!task.is_parent) return end(id, TaskState::kDone, Cause::kAck, op.token, session);
  task.acked = true;
  task.policy = op.on_failed_child == FailurePolicy::kDefault ? task.policy : op.on_failed_child;
  task.ttl_at = 0;  // it was claimed in time
  release_key(id);  // an acked parent does not hold up its series
  move(id, TaskState::kBlocked, Cause::kAck, op.token, session);
  judge_parent(id);
}

void Oracle::nack(OracleTask& task, TaskId id, const Operation& op) {
  const Token token = task.token;
  const SessionId session = task.session;
  OracleQueue& queue = queue_of(task);
  if (!op.reason.empty()) task.reason = op.reason;
  ++task.failures;
  const bool own = task.options.max_attempts != 0 && !has(Mistake::kQueueAttempts);
  if (op.dead || is_spent(task, task.failures, own ? task.options.max_attempts : 0,
                          queue.settings.max_attempts)) {
    end(id, TaskState::kDead, op.dead ? Cause::kKilled : Cause::kAttemptsSpent, token, session);
    tasks[id].is_untold = false;
    return;
  }
  if (is_gone(id)) return come_back(id, Cause::kNack, token, session);
  QueueSettings settings = queue.settings;
  if (task.options.backoff_min > Millis(0)) settings.backoff_min = task.options.backoff_min;
  settings.backoff_max = std::max(settings.backoff_max, task.options.backoff_min);
  if (task.options.backoff_max > Millis(0)) settings.backoff_max = task.options.backoff_max;
  if (has(Mistake::kDoubledBackoff)) settings.backoff_factor_percent = 200;
  const bool stated = op.delay && !has(Mistake::kNackIsNack);
  task.deadline = real + (stated ? op.delay->count() : backoff(settings, task.failures, token));
  task.backs_off = true;
  move(id, TaskState::kDelayed, Cause::kNack, token, session);
  if (has(Mistake::kBackoffFreesKey)) release_key(id);
}

void Oracle::save(OracleTask& task, TaskId id, const Operation& op) {
  if (task.is_late(op) && !has(Mistake::kLateSaveWins)) return;
  task.save_number = std::max(task.save_number, op.save_number);
  task.lost_its_agent = false;
  if (op.percent || !op.progress.empty()) {
    if (op.percent) task.percent = std::min(*op.percent, 100U);
    task.progress = op.progress;
  }
  if (!op.checkpoint) return;
  if (op.step) {
    if (!has(Mistake::kStepKeepsFailures)) task.failures = task.expiries = 0;
    task.reason = "";
  }
  if (op.workflow && op.workflow->keep) {
    save_piece(id, op);
  } else {
    if (op.step && !has(Mistake::kStepKeepsChildren)) let_children_go(id);
    task.checkpoint = op.result;
    task.has_steps = op.result && (task.has_steps || op.step || op.kind == OperationKind::kSuspend);
    task.checkpoint_token = task.token;
  }
  effects_.transitions.push_back(
      {id, 1, TaskState::kClaimed, TaskState::kClaimed, Cause::kSaved, task.token, task.session});
}

// Notifies the session that it has lost the claim.
void Oracle::lose(TaskId id, LostCause cause) {
  const OracleTask& task = tasks[id];
  const OracleSession& session = sessions[task.session];
  effects_.lost.push_back(
      {task.session, session.incarnation, session.conn_epoch, id, task.token, cause});
}

bool Oracle::lacks_only_checkpoint(TaskId id) {
  const ResultPlace& saved = tasks[id].checkpoint;
  return since(Rules::k5) && saved && shards.contains(saved.shard) &&
         !available(shards[saved.shard]) && available(shards[id.shard()]);
}

Status Oracle::give_back(const std::string& from, const GiveBack& c) {
  const auto found = tasks.find(c.task);
  const bool current = found != tasks.end() && found->second.state == TaskState::kClaimed &&
                       found->second.token == c.token;
  if (!current) return {ErrorCode::kClaimSuperseded, ""};
  OracleTask& task = found->second;
  if (!from.empty() && sessions[task.session].manager != from) return {ErrorCode::kConflict, ""};
  if (c.reason == GiveBackReason::kDamaged) {
    end(c.task, TaskState::kQuarantined, Cause::kDamaged, task.token, task.session);
    return {};
  }
  if (c.reason == GiveBackReason::kStepsLost && !task.has_steps)
    return {ErrorCode::kInvalidArgument, ""};
  --task.attempt;
  const bool is_lost = c.reason == GiveBackReason::kStepsLost ||
                       (c.reason == GiveBackReason::kUnreachable && lacks_only_checkpoint(c.task) &&
                        shards[task.checkpoint.shard].removed);
  if (is_lost && task.has_steps) {
    lose_steps(c.task);
  } else if (c.reason == GiveBackReason::kUnreachable && lacks_only_checkpoint(c.task)) {
    if (is_lost) task.checkpoint = {};
    if (!task.checkpoint || is_gone(c.task)) {
      come_back(c.task, Cause::kUnreachable, task.token, task.session);
      return {};
    }
    task.deadline = real + 5000;
    task.backs_off = true;
    move(c.task, TaskState::kDelayed, Cause::kUnreachable, task.token, task.session);
  } else if (c.reason == GiveBackReason::kUnreachable) {
    Bar& bar = bars_[{from, c.task.shard()}];
    if (bar.length == 0 || bar.over) {
      bar.length = bar.length == 0 ? 1000 : std::min<std::int64_t>(2 * bar.length, 30'000);
      bar.until = now + bar.length;
      bar.over = false;
    }
    come_back(c.task, Cause::kUnreachable, task.token, task.session);
  } else {
    if (since(Rules::k8)) refund(task, "");
    if (since(Rules::k8) && !task.options.fair_key.empty()) refund(task, task.options.fair_key);
    come_back(c.task, Cause::kUndelivered, task.token, task.session);
  }
  return {};
}

}  // namespace baton::center::model
