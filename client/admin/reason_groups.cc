#include "client/admin/reason_groups.h"

#include <functional>

namespace baton::client {

void ReasonGroups::add(const TaskInfo& task, std::string key) {
  const auto [place, is_new] = places_.try_emplace({task.queue, std::move(key)}, groups_.size());
  if (is_new) groups_.push_back({task.queue, task.reason, task.task});
  Group& group = groups_[place->second];
  ++group.count;
  group.varies = group.varies || group.reason != task.reason;
}

std::vector<ReasonGroups::Group> ReasonGroups::largest(std::size_t count) const {
  std::multimap<std::uint64_t, const Group*, std::greater<>> by_size;
  for (const Group& group : groups_) by_size.emplace(group.count, &group);
  std::vector<Group> groups;
  for (auto at = by_size.begin(); at != by_size.end() && groups.size() < count; ++at)
    groups.push_back(*at->second);
  return groups;
}

}  // namespace baton::client
