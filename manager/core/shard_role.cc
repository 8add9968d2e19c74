#include "manager/core/shard_role.h"

#include "common/base/check.h"
#include "common/base/generations.h"
#include "common/base/limits.h"

namespace baton::manager {
namespace {

// A deposed leader also gets conflicts, but it learns of the later term long before so many.
constexpr int kConflictsUntilRefused = 10;

bool is_transition(ShardRole::State from, ShardRole::State to) {
  using enum ShardRole::State;
  switch (from) {
    case kSole:
      return to == kGrowing || to == kSealed;
    case kFollower:
      return to == kKeeper || to == kOwnerWaiting || to == kTopicLeader;
    case kOwnerWaiting:
      return to == kOwner || to == kFollower;
    case kTopicLeader:
      return to == kSealed || to == kFollower;
    case kSealed:
      return to == kGrowing || to == kTopicLeader || to == kFollower;
    case kGrowing:
    case kKeeper:
    case kOwner:
      return to == kFollower;
  }
  return false;
}

}  // namespace

ShardRole::ShardRole(ShardId shard, State state)
    : holds_events_(is_topic_shard(shard)), state_(state) {
  BATON_CHECK(state == State::kSole || state == State::kSealed || state == State::kFollower);
}

void ShardRole::enter(State next) {
  BATON_CHECK(next == state_ || is_transition(state_, next));
  // Of the two kinds of sealed shard, only the one without copies can grow, and it can do no more.
  if (state_ == State::kSealed && next != state_) BATON_CHECK(leads() != (next == State::kGrowing));
  state_ = next;
}

void ShardRole::registered(bool awaits_copies) {
  registered_ = true;
  awaits_copies_ = awaits_copies;
}

// A replicated shard goes on, and advance() turns its owner into a keeper.
void ShardRole::replaced() {
  registered_ = false;
  if (state_ == State::kSole) enter(State::kSealed);
}

ShardRole::Effects ShardRole::begin_growing() {
  BATON_CHECK(!is_replicated());
  const Effects effects{.stop_appending = state_ == State::kSole};
  enter(State::kGrowing);
  return effects;
}

void ShardRole::grown() {
  BATON_CHECK(state_ == State::kGrowing);
  enter(State::kFollower);
}

ShardRole::Effects ShardRole::advance(const Facts& facts) {
  BATON_CHECK(is_replicated());
  // Until the ledger knows of three voters, removing the owner discards the shard. So no task may be
  // confirmed before.
  had_all_voters_ |= facts.voters >= kCopiesOfShard;
  const bool may_own = registered_ && !facts.closed;
  if (leads() && (facts.led_term != term_ || may_own != owns())) return end_lead();

  Effects effects;
  if (!leads()) {
    // The dedup table is read from the records of the stretches, so those must be written.
    if (!facts.led_term || !facts.settled) return {};
    const State for_tasks = may_own ? State::kOwnerWaiting : State::kKeeper;
    enter(holds_events_ ? State::kTopicLeader : for_tasks);
    term_ = facts.led_term;
    lead_.since = facts.now;
    effects = {.lead_began = true, .prepare_appends = owns()};
  }
  const bool is_sealed = facts.closed || lead_.sealed_by_ledger || lead_.went_back;
  if (holds_events_) enter(is_sealed ? State::kSealed : State::kTopicLeader);
  return effects;
}

ShardRole::Effects ShardRole::end_lead() {
  if (!leads()) return {};
  const Effects effects{.lead_ended = true, .stop_appending = owns()};
  enter(State::kFollower);
  term_ = {};
  lead_ = {};
  return effects;
}

ShardRole::Effects ShardRole::ledger_answered(ErrorCode verdict, bool seals) {
  BATON_CHECK(leads());
  lead_.conflicts = verdict == ErrorCode::kConflict ? lead_.conflicts + 1 : 0;
  if (verdict != ErrorCode::kOk) {
    const bool was_refused = lead_.refused;
    lead_.refused |= verdict == ErrorCode::kDataLoss || lead_.conflicts >= kConflictsUntilRefused;
    return {.report_refusal = lead_.refused && !was_refused};
  }
  const Effects effects{.report_seal = seals && !lead_.sealed_by_ledger};
  lead_.accepted = true;
  lead_.refused = false;
  lead_.sealed_by_ledger = seals;
  if (seals) enter(State::kSealed);
  if (state_ == State::kOwnerWaiting) enter(State::kOwner);
  return effects;
}

void ShardRole::went_back() {
  BATON_CHECK(leads());
  lead_.went_back = true;
  enter(State::kSealed);
}

// An election by several voters proves the log complete, so that leader waits for the ledger only for
// a moment. A sole voter may run on an old directory, and must wait (topics.md, "The lead", rule 3).
bool ShardRole::may_serve(const Facts& facts) const {
  if (!leads() || term_ != facts.led_term || facts.leaving || lead_.refused) return false;
  if (lead_.accepted) return true;
  const bool has_waited =
      facts.center_away >= kCenterMissed || facts.now - lead_.since >= kCenterMissed;
  return has_waited && lead_.conflicts == 0 && !facts.sole_voter;
}

// Raft may have lost the lead since the last advance(), so the term is compared here too.
bool ShardRole::may_append(const Facts& facts) const {
  switch (state_) {
    case State::kSole:
      return registered_ && !awaits_copies_;
    case State::kOwner:
      return registered_ && term_ == facts.led_term && (!awaits_copies_ || had_all_voters_);
    case State::kTopicLeader:
      return may_serve(facts) && !facts.awaits_copies;
    default:
      return false;
  }
}

}  // namespace baton::manager
