// WaiterSearch: a depth-first search through the tasks that wait for a task, which can stop after any
// step and continue in a later entry (circles.h).
#pragma once

#include <cstdint>

#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"

namespace baton::center {

struct Waiter {
  TaskId task;
  bool keeps_key = true;  // It keeps its place in its series, so those behind it wait too.
  auto operator<=>(const Waiter&) const = default;
};

struct Visit {
  enum class Stage : std::uint8_t { kUnseen, kDependents, kSeries, kLeaving, kDone };

  Stage stage = Stage::kUnseen;
  Waiter waits_for;              // the one before it on the path
  TaskId dependent;              // the last one that was visited
  std::uint64_t next_place = 0;  // where to continue in the series, or 0 for the front
  bool is_placed = false;        // next_place is behind the task's own place
};

struct WaiterSearch {
  Lsn began{};
  Waiter at{};  // the end of the path; its task is unset if the search is over
  PagedMap<Waiter, Visit> visits{};
};

}  // namespace baton::center
