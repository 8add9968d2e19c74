#include "center/service/replicas/configuration_plan.h"

#include <algorithm>

#include "common/base/check.h"
#include "common/base/limits.h"

namespace baton::center {
namespace {

constexpr std::size_t kVotersMax = 5;

std::optional<Configuration> with_store_found(const ConfigurationFacts& facts) {
  Configuration configuration = facts.configuration;
  for (Member& member : configuration.members) {
    const auto found = facts.empty.find(member.name);
    if (found == facts.empty.end() || found->second == member.store) continue;
    // Before the cluster has served, a directory that was wiped is replaced without an operator.
    if (member.store && (member.voter || configuration.founders.empty())) continue;
    if (member.store) member.id = MemberId(configuration.version);
    member.store = found->second;
    return configuration;
  }
  return std::nullopt;
}

std::optional<Configuration> with_promotion(const ConfigurationFacts& facts) {
  Configuration configuration = facts.configuration;
  const auto is_ready = [&](const Member& member) {
    return !member.voter && facts.up.contains(member.id);
  };
  const std::size_t voters = configuration.voters().size();
  const auto needed = voters % 2 == 0 ? 1 : 2;
  if (voters >= kVotersMax || std::ranges::count_if(configuration.members, is_ready) < needed ||
      facts.voters_up() + 1 <= (voters + 1) / 2)
    return std::nullopt;
  std::ranges::find_if(configuration.members, is_ready)->voter = true;
  return configuration;
}

}  // namespace

std::size_t ConfigurationFacts::voters_up() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(up, [this](MemberId id) { return configuration.votes(id); }));
}

std::size_t ConfigurationFacts::tolerates() const {
  return voters_up() - std::min(voters_up(), configuration.voters().size() / 2 + 1);
}

std::optional<Configuration> next_configuration(const ConfigurationFacts& facts) {
  const Configuration& configuration = facts.configuration;
  for (const std::string& name : configuration.founders) {
    const auto peer = facts.peers.find(name);
    if (configuration.find(name) != nullptr || peer == facts.peers.end()) continue;
    if (Result<Configuration> added = with_learner(facts, name, peer->second.to_string());
        added.ok())
      return std::move(added).value();
  }
  if (std::optional<Configuration> found = with_store_found(facts)) return found;
  if (std::optional<Configuration> promoted = with_promotion(facts)) return promoted;
  if (configuration.founders.empty() || facts.up.size() < configuration.members.size())
    return std::nullopt;
  return Configuration{configuration.version, configuration.members};
}

Result<Configuration> with_learner(const ConfigurationFacts& facts, const std::string& name,
                                   const std::string& address) {
  BATON_CHECK(facts.configuration.find(name) == nullptr);
  Configuration configuration = facts.configuration;
  if (configuration.members.size() >= kCentersMax)
    return Status(ErrorCode::kConflict,
                  "a cluster has at most " + std::to_string(kCentersMax) + " centers");
  configuration.members.push_back({MemberId(configuration.version), name, address});
  return configuration;
}

Result<Configuration> without_member(const ConfigurationFacts& facts, const std::string& name) {
  BATON_CHECK(facts.configuration.find(name) != nullptr);
  ConfigurationFacts after = facts;
  std::erase_if(after.configuration.members,
                [&](const Member& member) { return member.name == name; });
  const std::size_t voters = after.configuration.voters().size();
  if (after.voters_up() > voters / 2) return after.configuration;
  return Status(ErrorCode::kConflict, "without " + name + ", " + std::to_string(after.voters_up()) +
                                          " of " + std::to_string(voters) +
                                          " voters would be up, which is no working majority");
}

}  // namespace baton::center
