// Messages about a claim, for stderr and for the reported outcome of its task.
#pragma once

#include <string>

#include "client/consumer.h"

namespace baton::exec {

// Prints "task ID: what" to stderr.
void say(const client::Claim& claim, const std::string& what);
// Returns `what` as a line of Baton's in a task's log.
std::string log_remark(const std::string& what);

// Returns true if an operator cancelled the task, which is not a failure of the consumer.
bool cancelled(const client::Claim& claim);
// Returns the outcome of a lost claim: "cancelled" or "superseded".
std::string lost_word(const client::Claim& claim);
// Returns the outcome of a claim whose end failed: "unknown" unless superseded or cancelled.
std::string failed_word(const client::Claim& claim, const Status& answer);
// Returns a sentence that explains why the claim was lost.
std::string cause_of(const client::Claim& claim);

}  // namespace baton::exec
