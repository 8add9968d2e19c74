#include "common/raft/lead_choice.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/raft/disk_health.h"

namespace baton {
namespace {

using Voter = LeadFacts::Voter;

constexpr Duration kReadyBeforeServing = std::chrono::seconds(1);
// So that a manager which keeps restarting is given no topic.
constexpr Duration kReadyBeforeSpreading = std::chrono::seconds(5);
constexpr Duration kStuckAfter = std::chrono::seconds(1);

// Of the other voters that are up and qualify, prefers those that are well, and then the longest log.
template <class Qualifies>
const Voter* best_voter(const LeadFacts& facts, const Qualifies& qualifies) {
  const Voter* best = nullptr;
  for (const Voter& voter : facts.others) {
    if (!voter.is_up || !voter.stored || !qualifies(voter)) continue;
    if (best == nullptr ||
        std::pair(voter.is_well, voter.stored) > std::pair(best->is_well, best->stored))
      best = &voter;
  }
  return best;
}

template <class Qualifies>
const Voter* ready_voter_or(const LeadFacts& facts, const Qualifies& second_choice) {
  const Voter* ready = best_voter(facts, [](const Voter& voter) { return voter.ready_since; });
  return ready != nullptr ? ready : best_voter(facts, second_choice);
}

// A leader whose disk hangs still sends heartbeats, so nobody would call an election.
const Voter* if_sync_hangs(const LeadFacts& facts, MonoTime) {
  const Voter* best = facts.sync_hangs ? best_voter(facts, std::mem_fn(&Voter::is_up)) : nullptr;
  return best != nullptr && best->stored > facts.self.stored ? best : nullptr;
}

const Voter* if_stopping(const LeadFacts& facts, MonoTime) {
  return facts.is_stopping && !facts.has_appends ? ready_voter_or(facts, std::mem_fn(&Voter::is_up))
                                                 : nullptr;
}

const Voter* if_unreached(const LeadFacts& facts, MonoTime) {
  return facts.is_unreached ? ready_voter_or(facts, std::mem_fn(&Voter::is_up)) : nullptr;
}

bool cannot_serve(const LeadFacts& facts) {
  return facts.lacks_center || (facts.self.is_drained && facts.is_accepted);
}

const Voter* if_cannot_serve(const LeadFacts& facts, MonoTime now) {
  if (!cannot_serve(facts) || facts.is_stopping || now < facts.paused_until) return nullptr;
  return best_voter(facts, [&](const Voter& voter) {
    const bool would_hand_back = voter.is_leaving && !facts.lacks_center;
    return voter.ready_since && now - *voter.ready_since >= kReadyBeforeServing && !would_hand_back;
  });
}

// A sick owner gets its shard only if it asks, or if no voter is well. With all disks full, no manager
// could otherwise store the results of the tasks whose end frees the disks.
const Voter* if_owner_is_back(const LeadFacts& facts, MonoTime now) {
  if (cannot_serve(facts) || facts.is_stopping || now < facts.paused_until) return nullptr;
  const auto is_well = [](const Voter& voter) { return voter.is_heard && voter.is_well; };
  return best_voter(facts, [&](const Voter& voter) {
    if (voter.id != facts.owner || !voter.ready_since || voter.is_leaving) return false;
    return voter.is_well || voter.asks_for_lead ||
           (!facts.self.is_well && std::ranges::none_of(facts.others, is_well));
  });
}

const Voter* if_sick(const LeadFacts& facts, MonoTime) {
  const Duration pause = facts.retry_after.value_or(DiskHealth::kWellAfter);
  const bool pauses = facts.since_sick_transfer && *facts.since_sick_transfer < pause;
  if (!facts.is_sick || facts.self.asks_for_lead || pauses) return nullptr;
  return best_voter(facts, [](const Voter& voter) {
    return voter.is_healthier && voter.ready_since && !voter.is_leaving;
  });
}

// The next leader has to remove this voter. A drained manager can do that, but one without a center cannot.
const Voter* if_leaving(const LeadFacts& facts, MonoTime) {
  const auto can_remove = [](const Voter& voter) { return voter.is_drained && voter.is_online; };
  return facts.self.is_leaving ? ready_voter_or(facts, can_remove) : nullptr;
}

const Voter* if_topics_are_uneven(const LeadFacts& facts, MonoTime now) {
  if (!facts.is_accepted || now < facts.paused_until) return nullptr;
  return best_voter(facts, [&](const Voter& voter) {
    return is_worth_spreading(facts.self.topics_led, voter.topics_led) && voter.is_wanted &&
           voter.is_well && voter.ready_since && now - *voter.ready_since >= kReadyBeforeSpreading;
  });
}

// The first rule that names a voter decides.
constexpr std::pair<LeadReason, const Voter* (*)(const LeadFacts&, MonoTime)> kLeadRules[] = {
    {LeadReason::kSyncHangs, if_sync_hangs}, {LeadReason::kStopping, if_stopping},
    {LeadReason::kUnreached, if_unreached},  {LeadReason::kCannotServe, if_cannot_serve},
    {LeadReason::kOwner, if_owner_is_back},  {LeadReason::kSick, if_sick},
    {LeadReason::kLeaving, if_leaving},      {LeadReason::kSpread, if_topics_are_uneven}};

bool has_stuck_result(const LeadFacts& facts, MonoTime now) {
  const Voter& self = facts.self;
  return facts.result_refused_for >= (facts.disk_is_slow ? kStuckAfterIfSlow : kStuckAfter) &&
         now >= facts.paused_until && self.ready_since && !self.is_well && !self.asks_for_lead;
}

}  // namespace

LeadChoice choose_leader(const LeadFacts& facts, MonoTime now) {
  if (!facts.leads) {
    return has_stuck_result(facts, now) ? LeadChoice{LeadReason::kStuckResult, facts.self.id}
                                        : LeadChoice();
  }
  for (const auto& [reason, rule] : kLeadRules) {
    if (const Voter* next = rule(facts, now)) return {reason, next->id};
  }
  return {};
}

MemberId successor(const LeadFacts& facts) {
  const Voter* next = ready_voter_or(facts, std::mem_fn(&Voter::is_up));
  return next == nullptr ? MemberId() : next->id;
}

}  // namespace baton
