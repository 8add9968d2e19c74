// FamilyTable: the links between parents and children, and between tasks and their dependencies.
#pragma once

#include <cstdint>
#include <utility>

#include "common/base/containers/paged_map.h"
#include "common/base/ids.h"
#include "common/base/task_options.h"

namespace baton::center {

// The children of one parent, counted by state.
struct Family {
  // OptionsRow::failed_in of a dead child that is awaited, and so never counts in `failed`.
  static constexpr std::uint32_t kNoDecision = ~0U;

  std::uint32_t open = 0;     // children that have not ended
  std::uint32_t failed = 0;   // children that failed since the last resume
  std::uint32_t pending = 0;  // children that start when the parent is acked or suspended
  // Incremented each time an operator resumes the parent. Failures from before that are ignored
  // (see OptionsRow::failed_in).
  std::uint32_t decision = 1;
  FailurePolicy policy = FailurePolicy::kDefault;
  bool awaits = false;  // It has had an awaited child, which may be dead and in none of the counts.
};

// A pending child, which cannot run until the claim that spawned it is acked.
struct Unborn {
  Token token;                     // that claim's token
  Uuid key;                        // the idempotency key that the child takes then
  std::uint64_t content_hash = 0;  // valid if has_key
  bool has_key = false;
};

// An awaited child that has ended, and whose outcome its parent has not saved yet.
struct KeptChild {
  Token token;         // The newest at its end. Only a later claim is sure to see its outcome.
  bool stays = false;  // Its queue keeps it afterwards too.
};

struct FamilyTable {
  struct Told {
    bool failed = false;  // the dependent has counted this dependency as failed
  };
  template <class Value>
  using Pairs = PagedMap<std::pair<TaskId, TaskId>, Value>;

  PagedMap<TaskId, Family> families;  // by parent
  Pairs<Unborn> pending;              // (parent, child)
  Pairs<KeptChild> kept;              // (parent, child)
  // (parent, child) for as long as the child names its parent. Only queries read it, and snapshots omit it.
  PagedSet<std::pair<TaskId, TaskId>> children;
  // Each `after` link is stored twice: as (dependency, dependent) and as (dependent, dependency).
  Pairs<Told> dependents;
  PagedSet<std::pair<TaskId, TaskId>> dependencies;
  // Dead tasks that would have expired (dead_rows.h), as (the parent or else the task itself, the task).
  PagedSet<std::pair<TaskId, TaskId>> spared;
  PagedSet<TaskId> to_reconsider;  // The tasks in `spared` under these may be free to expire.

  // Returns the smallest x >= `from` for which (of, x) is in `pairs`, or no task.
  template <class Value>
  static TaskId next(const Pairs<Value>& pairs, TaskId of, TaskId from) {
    const auto at = pairs.lower_bound({of, from});
    return at.done() || at->first.first != of ? TaskId() : at->first.second;
  }

  void depend(TaskId task, TaskId on) {
    dependents.insert({on, task}, {});
    dependencies.insert({task, on}, {});
  }
  void undepend(TaskId task, TaskId on) {
    dependents.erase({on, task});
    dependencies.erase({task, on});
    reconsider(on);
  }
  // Call this when the task has ended, has given up its ordering key, or has lost a dependent.
  void reconsider(TaskId task) {
    if (!spared.empty() && next(spared, task, TaskId(1))) to_reconsider[task] = {};
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return families.memory_bytes() + pending.memory_bytes() + kept.memory_bytes() +
           dependents.memory_bytes() + dependencies.memory_bytes() + children.memory_bytes();
  }
};

}  // namespace baton::center
