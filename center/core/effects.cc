#include "center/core/effects.h"

namespace baton::center {

void Effects::clear() {
  batches.clear();
  grants.clear();
  lost.clear();
  rules.clear();
  shards_changed = false;
  transitions.clear();
  types.clear();
  presence.clear();
  waited.clear();
  ran.clear();
  wakes.clear();
  outputs.clear();
  signals.clear();
  timeouts.clear();
  failures.clear();
  stepped.clear();
  rated.clear();
  freed.clear();
  agents_lost.clear();
  catalog.clear();
  users.clear();
  calendar_jumped = false;
  future_token = {};
}

std::string_view to_string(Cause cause) {
  switch (cause) {
    case Cause::kCreated:
      return "created";
    case Cause::kGranted:
      return "granted";
    case Cause::kAck:
      return "ack";
    case Cause::kNack:
      return "nack";
    case Cause::kReleased:
      return "released";
    case Cause::kUndelivered:
      return "undelivered";
    case Cause::kUnreachable:
      return "unreachable";
    case Cause::kExpired:
      return "expired";
    case Cause::kAttemptTimeout:
      return "attempt_timeout";
    case Cause::kBackoffOver:
      return "backoff_over";
    case Cause::kAttemptsSpent:
      return "attempts_spent";
    case Cause::kDamaged:
      return "damaged";
    case Cause::kSealed:
      return "sealed";
    case Cause::kRemoved:
      return "removed";
    case Cause::kSuperseded:
      return "superseded";
    case Cause::kDuplicate:
      return "duplicate";
    case Cause::kExtended:
      return "extended";
    case Cause::kCancelled:
      return "cancelled";
    case Cause::kKilled:
      return "killed";
    case Cause::kExpiriesSpent:
      return "expiries_spent";
    case Cause::kTotalTimeout:
      return "total_timeout";
    case Cause::kWaitTimeout:
      return "wait_timeout";
    case Cause::kTimeToLive:
      return "time_to_live";
    case Cause::kUncertain:
      return "uncertain";
    case Cause::kRedriven:
      return "redriven";
    case Cause::kDiscarded:
      return "discarded";
    case Cause::kResumed:
      return "resumed";
    case Cause::kCompleted:
      return "completed";
    case Cause::kPurged:
      return "purged";
    case Cause::kDelayOver:
      return "delay_over";
    case Cause::kUnblocked:
      return "unblocked";
    case Cause::kDependencyFailed:
      return "dependency_failed";
    case Cause::kChildrenDone:
      return "children_done";
    case Cause::kChildFailed:
      return "child_failed";
    case Cause::kParentAcked:
      return "parent_acked";
    case Cause::kParentGone:
      return "parent_gone";
    case Cause::kSaved:
      return "saved";
    case Cause::kStarted:
      return "started";
    case Cause::kMigrationAsked:
      return "migration_asked";
    case Cause::kMigrated:
      return "migrated";
    case Cause::kMigrationForced:
      return "migration_forced";
    case Cause::kOutput:
      return "output";
    case Cause::kRestored:
      return "restored";
    case Cause::kPostponed:
      return "postponed";
    case Cause::kRunNow:
      return "run_now";
    case Cause::kSuspended:
      return "suspended";
    case Cause::kSignal:
      return "signal";
    case Cause::kSignalled:
      return "signalled";
    case Cause::kReplaced:
      return "replaced";
    case Cause::kStepsLost:
      return "steps_lost";
    case Cause::kDeadTooLong:
      return "dead_too_long";
    case Cause::kMessage:
      return "message";
    case Cause::kCancelRequested:
      return "cancel_requested";
    case Cause::kCleanedUp:
      return "cleaned_up";
  }
  return "unknown";
}

std::string_view cause_of(const Presence& presence) {
  switch (presence.news) {
    case AgentNews::kUpOrDown:
      return presence.up ? "up" : "down";
    case AgentNews::kOverloaded:
      return "overloaded";
    case AgentNews::kDraining:
      return "draining";
    case AgentNews::kRecovered:
      return "recovered";
    case AgentNews::kHeartbeat:
      return "heartbeat";
  }
  return "unknown";
}

}  // namespace baton::center
