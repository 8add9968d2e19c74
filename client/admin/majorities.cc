// What can be said of the groups that vote: the centers, and the copies of each shard.
#include <algorithm>
#include <array>

#include "client/admin_values.h"

namespace baton::client {
namespace {

// A cluster may have thousands of shards, and an error is one line.
constexpr std::size_t kShardsNamedMax = 20;

// Returns why no majority of the voters would be up without `name`, or nothing if one would.
template <class Member>
std::string missing_majority(const std::vector<Member>& members, std::string Member::* name_of,
                             std::string_view name) {
  std::size_t voters = 0;
  std::vector<const Member*> fit;
  std::string unfit;
  for (const Member& member : members) {
    if (member.role == CenterRole::kStandby) continue;
    ++voters;
    if (member.*name_of == name) continue;
    if (member.state != CenterState::kUp) {
      unfit += "; " + member.*name_of + " is " + std::string(to_string(member.state));
    } else if (!member.health.disk_full) {
      fit.push_back(&member);
    }
    for (const std::string& problem : problems_of(member.health))
      unfit += "; " + member.*name_of + ": " + problem;
  }
  const auto reaches = [name_of](const Member* from, const Member* to) {
    return std::ranges::count(from->health.cannot_reach, to->*name_of) == 0;
  };
  std::size_t staying = 0;
  for (const Member* leader : fit) {
    const auto follows = [&](const Member* one) {
      return reaches(leader, one) && reaches(one, leader);
    };
    staying = std::max(staying, static_cast<std::size_t>(std::ranges::count_if(fit, follows)));
  }
  if (staying > voters / 2) return {};
  return std::to_string(staying) + " of " + std::to_string(voters) +
         " voters would be up, which is no majority" + unfit;
}

}  // namespace

std::string_view to_string(CenterRole role) {
  constexpr std::array<std::string_view, 3> kNames{"standby", "voter", "leader"};
  return kNames.at(static_cast<std::size_t>(role));
}

std::string_view to_string(CenterState state) {
  constexpr std::array<std::string_view, 4> kNames{"down", "doubtful", "behind", "up"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::string_view to_string(ShardState state) {
  constexpr std::array<std::string_view, 3> kNames{"unavailable", "degraded", "ok"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::string_view to_string(DrainState state) {
  constexpr std::array<std::string_view, 3> kNames{"", "draining", "drained"};
  return kNames.at(static_cast<std::size_t>(state));
}

std::vector<std::string> problems_of(const Health& health) {
  std::vector<std::string> problems;
  if (health.disk_full) problems.emplace_back("disk full");
  if (health.disk_slow) problems.emplace_back("disk slow");
  for (const std::string& name : health.cannot_reach) problems.push_back("cannot reach " + name);
  return problems;
}

std::vector<std::string> problems_of(const ShardInfo& shard) {
  // The target of a planned move is expected to be behind.
  if (shard.state == ShardState::kOk && !shard.moving_from.empty()) return {};
  std::vector<std::string> problems;
  for (const CopyInfo& copy : shard.copies) {
    const std::string prefix = copy.manager + ": ";
    if (copy.state != CenterState::kUp)
      problems.push_back(prefix + std::string(to_string(copy.state)));
    for (const std::string& problem : problems_of(copy.health))
      problems.push_back(prefix + problem);
  }
  const auto votes = [](const CopyInfo& copy) { return copy.role != CenterRole::kStandby; };
  if (std::ranges::count_if(shard.copies, votes) == 2) problems.emplace_back("two voters");
  return problems;
}

Status can_stop(const Centers& centers, std::string_view name) {
  if (std::ranges::find(centers, name, &CenterMember::name) == centers.end())
    return {ErrorCode::kNotFound, "no center '" + std::string(name) + "'"};
  const std::string why = missing_majority(centers, &CenterMember::name, name);
  if (why.empty()) return {};
  return {ErrorCode::kConflict, "without " + std::string(name) + ", " + why};
}

Status can_stop(const std::vector<ManagerInfo>& managers, const Shards& shards,
                std::string_view name) {
  const auto manager = std::ranges::find(managers, name, &ManagerInfo::name);
  if (manager == managers.end())
    return {ErrorCode::kNotFound, "no manager '" + std::string(name) + "'"};
  if (manager->drain == DrainState::kDrained) return {};
  std::size_t count = 0;
  std::string ids;
  std::string first_reason;
  for (const ShardInfo& shard : shards) {
    if (shard.copies.empty()) continue;  // It is lost, whoever stops.
    const std::string why = missing_majority(shard.copies, &CopyInfo::manager, name);
    if (why.empty()) continue;
    const std::string id = std::to_string(shard.shard.value());
    if (++count == 1) first_reason.append("of shard ").append(id).append(", ").append(why);
    if (count <= kShardsNamedMax) ids += (count == 1 ? "" : ", ") + id;
  }
  if (count == 0) return {};
  if (count > kShardsNamedMax) ids += " and " + std::to_string(count - kShardsNamedMax) + " more";
  return {ErrorCode::kConflict, "without " + std::string(name) +
                                    (count == 1 ? ", shard " : ", shards ") + ids +
                                    " would be unavailable: " + first_reason};
}

}  // namespace baton::client
