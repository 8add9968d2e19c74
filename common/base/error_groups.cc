#include "common/base/error_groups.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <tuple>

#include "common/base/hashes/hash64.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/reason_pattern.h"

namespace baton::client {
namespace {

constexpr int kGroupIdBase = 36;
using GroupIdParts = std::array<std::uint64_t, 5>;
constexpr std::size_t kGroupIdPartsMin = 3;

// The count is decimal, so that people recognise it.
int base_of_part(std::size_t part) { return part == 1 ? 10 : kGroupIdBase; }

std::uint64_t error_key_of(const TaskInfo& task) {
  Hash64 hash;
  hash.add(task.queue);
  hash.add(task.type);
  hash.add(task.fingerprint);
  // Many exceptions have their status only in their message.
  hash.add(task.fingerprint.empty() ? error_pattern(task.reason) : http_statuses_in(task.reason));
  return hash.value() >> 13;  // Ten digits.
}

}  // namespace

bool ErrorGroupId::covers(const TaskInfo& task) const {
  const bool died_before =
      task.death_stamp == 0 ? task.token.value() <= token_max : task.death_stamp <= death_stamp_max;
  return died_before && task.created >= created_min && error_key_of(task) == key;
}

std::string to_string(const ErrorGroupId& id) {
  const GroupIdParts parts{id.key, id.count, id.death_stamp_max, id.token_max,
                           static_cast<std::uint64_t>(id.created_min.ms)};
  std::size_t size = parts.size();
  while (size > kGroupIdPartsMin && parts[size - 1] == 0) --size;
  std::string text;
  for (std::size_t i = 0; i < size; ++i) {
    std::array<char, 20> digits{};
    char* end = std::to_chars(digits.begin(), digits.end(), parts[i], base_of_part(i)).ptr;
    text.append(i == 0 ? "" : "-").append(digits.data(), end);
  }
  return text;
}

Result<ErrorGroupId> parse_error_group_id(std::string_view text) {
  GroupIdParts parts{};
  std::string_view rest = trimmed(text);
  bool is_valid = !rest.ends_with('-');
  std::size_t size = 0;
  for (; is_valid && !rest.empty() && size < parts.size(); ++size) {
    const std::string_view part = take_until(rest, '-');
    const auto read = std::from_chars(part.begin(), part.end(), parts[size], base_of_part(size));
    is_valid = read.ec == std::errc() && read.ptr == part.end();
  }
  if (!is_valid || !rest.empty() || size < kGroupIdPartsMin || parts[1] == 0)
    return not_a(text, "group of dead tasks", "copy the whole id from the list of groups");
  return ErrorGroupId{parts[0], parts[1], parts[2], parts[3],
                      WallTime{static_cast<std::int64_t>(parts[4])}};
}

void ErrorGroups::add(const TaskInfo& task, WallTime now) {
  if (task.death_stamp != 0 && began_ == 0)
    began_ = task.death_stamp + static_cast<std::uint64_t>(task.dead_for.count());
  if (task.death_stamp > began_) return;
  const WallTime died =
      task.death_stamp == 0 ? task.created : WallTime{now.ms - task.dead_for.count()};
  const std::uint64_t key = error_key_of(task);
  const auto [place, is_new] = groups_.try_emplace(key);
  ErrorGroup& group = place->second;
  ErrorGroupId& id = group.id;
  if (is_new) {
    group = {{.key = key, .created_min = task.created},
             task.queue,
             task.type,
             task.fingerprint,
             task.task,
             task.reason,
             false,
             died,
             died};
  }
  group.varies = group.varies || group.reason != task.reason;
  if (task.death_stamp > id.death_stamp_max) {
    group.example = task.task;
    group.reason = task.reason;
    id.death_stamp_max = task.death_stamp;
  }
  if (task.death_stamp == 0) id.token_max = std::max(id.token_max, task.token.value());
  id.created_min = std::min(id.created_min, task.created);
  ++id.count;
  group.first = std::min(group.first, died);
  group.last = std::max(group.last, died);
}

std::vector<ErrorGroup> ErrorGroups::largest(std::size_t count, bool is_whole) const {
  std::vector<const ErrorGroup*> sorted;
  sorted.reserve(groups_.size());
  for (const auto& [key, group] : groups_) sorted.push_back(&group);
  std::ranges::sort(sorted, std::greater(), [](const ErrorGroup* group) {
    return std::tuple(group->id.count, group->id.death_stamp_max, group->id.key);
  });
  sorted.resize(std::min(count, sorted.size()));
  std::vector<ErrorGroup> groups;
  for (const ErrorGroup* group : sorted) {
    groups.push_back(*group);
    if (is_whole) groups.back().id.created_min = {};
  }
  return groups;
}

}  // namespace baton::client
