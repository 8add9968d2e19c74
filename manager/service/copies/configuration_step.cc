#include "manager/service/copies/configuration_step.h"

#include <algorithm>
#include <vector>

#include "common/base/limits.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::manager {

ConfigurationStep next_configuration_step(const Configuration& configuration, MemberId leader,
                                          const v1::ShardPlace& place,
                                          const std::function<bool(MemberId)>& is_up,
                                          const std::function<bool(MemberId)>& is_down,
                                          std::size_t enough_voters, std::size_t copies) {
  const std::size_t voters = configuration.voters().size();
  Configuration next = configuration;
  const auto without = [&next](MemberId id) {
    std::erase_if(next.members, [id](const Member& member) { return member.id == id; });
    return ConfigurationStep{next};
  };
  std::vector<MemberId> unwanted;
  std::vector<Member*> ready;
  for (Member& member : next.members) {
    const auto copy = std::ranges::find(place.copy(), member.id.value(), &v1::PlacedCopy::id);
    if (copy == place.copy().end() || !copy->wanted()) {
      if (member.id.value() <= place.last_copy()) unwanted.push_back(member.id);
    } else if (!member.voter && copy->member() && is_up(member.id)) {
      // The ledger must know it as a member first. Otherwise it could have this voter deleted.
      ready.push_back(&member);
    }
  }

  // A dead voter goes before its successor votes, which would otherwise be needed for a majority.
  // But those who stay must be a majority without it, because it cannot come back to help them.
  const auto heard =
      voters - static_cast<std::size_t>(std::ranges::count_if(configuration.voters(), is_down));
  const bool may_shrink = voters >= kCopiesOfShard && 2 * heard > voters - 1;
  for (const MemberId id : unwanted) {
    // Unless its manager was removed, it may only be restarting, and stays until its successor has the data.
    const auto copy = std::ranges::find(place.copy(), id.value(), &v1::PlacedCopy::id);
    const bool is_removed = copy == place.copy().end() || copy->name().empty();
    const bool is_spare = is_removed || voters + ready.size() > kCopiesOfShard;
    if (!configuration.votes(id) || (may_shrink && is_down(id) && is_spare)) return without(id);
  }
  for (const v1::PlacedCopy& copy : place.copy()) {
    if (!copy.wanted() || copy.name().empty() || configuration.find(MemberId(copy.id())) != nullptr)
      continue;
    next.members.push_back(
        {MemberId(copy.id()), copy.name(), {}, StoreId(from_wire(copy.store()))});
    return {next};
  }
  // Two voters tolerate no more failures than one, so learners usually wait until they make three.
  if (!ready.empty() && voters + ready.size() >= enough_voters) {
    ready.front()->voter = true;
    return {next};
  }
  // The ledger accepts a sole voter only as one of the two that it knew.
  if (voters == 2 && place.roster_version() != configuration.version) return {};
  // An unwanted voter that runs leaves last, when its successor votes and all who stay are up. It may be
  // behind itself, as one with a full disk is.
  if (unwanted.empty() || voters <= copies) return {};
  const MemberId leaving = *std::ranges::min_element(unwanted, {}, is_up);
  const auto is_ready = [&](MemberId id) { return id == leaving || is_up(id); };
  if (!std::ranges::all_of(configuration.voters(), is_ready)) return {};
  return {leaving == leader ? std::nullopt : without(leaving).next, leaving};
}

}  // namespace baton::manager
