// TaskStopwatch: measures how long tasks with a type wait and run, by the ledger's real time.
//
// A task that is ready from its creation waits for its age, which the ledger knows, so a backlog of any
// size costs nothing here. Claims are noted, and so are the tasks that become ready later: kTasksMax of
// each, which takes at most 12 MB. What could not be noted is left unmeasured.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>

#include "center/core/ledger.h"

namespace baton::center {

class TaskStopwatch {
 public:
  static constexpr std::size_t kTasksMax = 131'072;

  // The ledger must outlive this object. Nobody knows since when its present tasks are ready.
  explicit TaskStopwatch(const Ledger& ledger, std::size_t tasks_max = kTasksMax);

  // Notes a claim that began before the first add().
  void add_claim(TaskId task);
  // Returns the waiting time if the transition begins a claim, and the running time if it ends one.
  // REQUIRES: it is called for each transition of the last entry that has a type and changes the state.
  std::optional<Millis> add(const Transition& step);

 private:
  using Since = std::unordered_map<std::uint64_t, Millis>;  // by task id

  std::optional<Millis> stop(Since& since, std::uint64_t task);
  [[nodiscard]] std::optional<Millis> age_if_always_ready(TaskId task) const;

  const Ledger& ledger_;
  const std::size_t tasks_max_;
  Since ready_;
  Since claimed_;
  // Below this offset, a task may have become ready late without being noted.
  std::map<ShardId, Offset> sure_from_;
};

}  // namespace baton::center
