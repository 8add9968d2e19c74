// What can be said of a list of centers.
#include <algorithm>
#include <array>

#include "client/admin_values.h"

namespace baton::client {

std::string_view to_string(CenterRole role) {
  constexpr std::array<std::string_view, 3> kNames{"standby", "voter", "leader"};
  return kNames.at(static_cast<std::size_t>(role));
}

std::string_view to_string(CenterState state) {
  constexpr std::array<std::string_view, 4> kNames{"down", "doubtful", "behind", "up"};
  return kNames.at(static_cast<std::size_t>(state));
}

Status can_stop(const Centers& centers, std::string_view name) {
  if (std::ranges::find(centers, name, &CenterMember::name) == centers.end())
    return {ErrorCode::kNotFound, "no center '" + std::string(name) + "'"};
  std::size_t voters = 0;
  std::size_t staying = 0;
  std::string unfit;
  for (const CenterMember& center : centers) {
    if (center.role == CenterRole::kStandby) continue;
    ++voters;
    if (center.name == name) continue;
    if (center.state == CenterState::kUp) {
      ++staying;
    } else {
      unfit += "; " + center.name + " is " + std::string(to_string(center.state));
    }
  }
  if (staying > voters / 2) return {};
  return {ErrorCode::kConflict, "without " + std::string(name) + ", " + std::to_string(staying) +
                                    " of " + std::to_string(voters) +
                                    " voters would be up, which is no majority" + unfit};
}

}  // namespace baton::client
