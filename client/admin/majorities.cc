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
  std::size_t staying = 0;
  std::string unfit;
  for (const Member& member : members) {
    if (member.role == CenterRole::kStandby) continue;
    ++voters;
    if (member.*name_of == name) continue;
    if (member.state == CenterState::kUp) {
      ++staying;
    } else {
      unfit += "; " + member.*name_of + " is " + std::string(to_string(member.state));
    }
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

Status can_stop(const Centers& centers, std::string_view name) {
  if (std::ranges::find(centers, name, &CenterMember::name) == centers.end())
    return {ErrorCode::kNotFound, "no center '" + std::string(name) + "'"};
  const std::string why = missing_majority(centers, &CenterMember::name, name);
  if (why.empty()) return {};
  return {ErrorCode::kConflict, "without " + std::string(name) + ", " + why};
}

Status can_stop(const std::vector<ManagerInfo>& managers, const Shards& shards,
                std::string_view name) {
  if (std::ranges::find(managers, name, &ManagerInfo::name) == managers.end())
    return {ErrorCode::kNotFound, "no manager '" + std::string(name) + "'"};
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
