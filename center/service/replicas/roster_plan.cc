#include "center/service/replicas/roster_plan.h"

#include <algorithm>

#include "common/base/limits.h"

namespace baton::center {
namespace {

constexpr std::size_t kVotersMax = 5;

std::optional<Roster> with_store_found(const RosterFacts& facts) {
  Roster roster = facts.roster;
  for (Member& member : roster.members) {
    const auto found = facts.empty.find(member.name);
    if (found == facts.empty.end() || found->second == member.store) continue;
    // Before the cluster has served, a directory that was wiped is replaced without an operator.
    if (member.store && (member.voter || roster.founders.empty())) continue;
    if (member.store) member.id = MemberId(roster.version);
    member.store = found->second;
    return roster;
  }
  return std::nullopt;
}

std::optional<Roster> with_promotion(const RosterFacts& facts) {
  Roster roster = facts.roster;
  const auto is_ready = [&](const Member& member) {
    return !member.voter && facts.up.contains(member.id);
  };
  const std::size_t voters = roster.voters().size();
  const auto needed = voters % 2 == 0 ? 1 : 2;
  if (voters >= kVotersMax || std::ranges::count_if(roster.members, is_ready) < needed ||
      facts.voters_up() + 1 <= (voters + 1) / 2)
    return std::nullopt;
  std::ranges::find_if(roster.members, is_ready)->voter = true;
  return roster;
}

}  // namespace

std::size_t RosterFacts::voters_up() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(up, [this](MemberId id) { return roster.votes(id); }));
}

std::size_t RosterFacts::tolerates() const {
  return voters_up() - std::min(voters_up(), roster.voters().size() / 2 + 1);
}

std::optional<Roster> next_roster(const RosterFacts& facts) {
  const Roster& roster = facts.roster;
  for (const std::string& name : roster.founders) {
    const auto peer = facts.peers.find(name);
    if (roster.find(name) != nullptr || peer == facts.peers.end()) continue;
    if (Result<Roster> added = with_standby(facts, name, peer->second.to_string()); added.ok())
      return std::move(added).value();
  }
  if (std::optional<Roster> found = with_store_found(facts)) return found;
  if (std::optional<Roster> promoted = with_promotion(facts)) return promoted;
  if (roster.founders.empty() || facts.up.size() < roster.members.size()) return std::nullopt;
  return Roster{roster.version, roster.members};
}

Result<Roster> with_standby(const RosterFacts& facts, const std::string& name,
                            const std::string& address) {
  Roster roster = facts.roster;
  if (roster.members.size() >= kCentersMax)
    return Status(ErrorCode::kConflict,
                  "a cluster has at most " + std::to_string(kCentersMax) + " centers");
  roster.members.push_back({MemberId(roster.version), name, address});
  return roster;
}

Result<Roster> without_member(const RosterFacts& facts, const std::string& name) {
  RosterFacts after = facts;
  std::erase_if(after.roster.members, [&](const Member& member) { return member.name == name; });
  const std::size_t voters = after.roster.voters().size();
  if (after.voters_up() > voters / 2) return after.roster;
  return Status(ErrorCode::kConflict, "without " + name + ", " + std::to_string(after.voters_up()) +
                                          " of " + std::to_string(voters) +
                                          " voters would be up, which is no working majority");
}

}  // namespace baton::center
