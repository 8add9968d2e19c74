// ReadyTimes: remembers since when tasks are ready, so that a delay does not count as waiting.
//
// The ledger knows only when a task was stored, which is enough for one that was ready from the start.
// The others are noted here, outside the ledger, because only a metric needs them.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "center/core/ledger.h"

namespace baton::center {

class ReadyTimes {
 public:
  // Further tasks count from their creation, so an alert may come early, but is never missed.
  static constexpr std::size_t kTasksMax = 65'536;

  // Forgets everything: tasks that are ready already count from `now`.
  void start(MonoTime now);
  void add(const std::vector<Transition>& transitions, MonoTime now);

  // Returns how long the queue's next tasks have been ready, at most. `since_entry` is the time since
  // the ledger's last entry. Tasks that a slow rate holds back on purpose do not count.
  [[nodiscard]] Millis longest_wait(const Ledger& ledger, QueueId queue, Millis since_entry,
                                    MonoTime now) const;

 private:
  MonoTime started_{};
  std::map<TaskId, MonoTime> since_;
};

}  // namespace baton::center
