// Computes the options for a copy of an ended task. Given options take precedence over the stored
// options that the table marks as inherited. `latest` is not among those, because the copy's old
// payload would replace a newer one.
#pragma once

#include <string_view>
#include <variant>

#include "common/base/options/task_option_table.h"

namespace baton::manager {

inline TaskOptions copy_options(const TaskOptions& stored, const TaskOptions& given,
                                std::string_view payload) {
  TaskOptions copy = given;
  for (const TaskOption& option : kTaskOptions) {
    if (!option.is_inherited || option.is_set_in(given)) continue;
    std::visit([&](auto member) { copy.*member = stored.*member; }, option.member);
  }
  if (given.has_backoff()) {  // The two bounds must fit each other.
    copy.backoff_min = given.backoff_min;
    copy.backoff_max = given.backoff_max;
  }
  // A tombstone has no payload. A task from before level 8 may have only the name of a tombstone.
  const bool is_tombstone = stored.tombstone == TombstoneFlag::kYes ||
                            (payload.empty() && is_tombstone_task(stored.tombstone, stored.name));
  if (is_tombstone && given.tombstone == TombstoneFlag::kByName)
    copy.tombstone = TombstoneFlag::kYes;
  return copy;
}

}  // namespace baton::manager
