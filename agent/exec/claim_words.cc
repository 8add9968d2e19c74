#include "agent/exec/claim_words.h"

#include "common/base/messages.h"

namespace baton::exec {

void say(const client::Claim& claim, const std::string& what) {
  print_message("task " + to_string(claim.delivery().task) + ": " + what);
}

std::string log_remark(const std::string& what) { return "[baton: " + what + "]\n"; }

bool cancelled(const client::Claim& claim) { return claim.lost_cause() == LostCause::kCancelled; }

std::string lost_word(const client::Claim& claim) {
  return cancelled(claim) ? "cancelled" : "superseded";
}

std::string failed_word(const client::Claim& claim, const Status& answer) {
  const bool lost = answer.code() == ErrorCode::kClaimSuperseded || cancelled(claim);
  return lost ? lost_word(claim) : "unknown";
}

std::string cause_of(const client::Claim& claim) {
  const auto cause = claim.lost_cause();
  if (cause == LostCause::kCancelled) return "an operator cancelled the task";
  if (cause == LostCause::kTimeout) return "the task timed out";
  if (cause == LostCause::kDecided) return "an operator or its parent ended the task";
  if (cause == LostCause::kMigrated) return "an operator migrated the task to another agent";
  if (cause == LostCause::kLease)
    return "its lease expired: it was not renewed in time, or the attempt took too long";
  return "the claim was lost; see `baton task history`";
}

}  // namespace baton::exec
