// JobTable: work that did not fit the budget of an entry, stored as cursors for later entries.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "center/core/tables/task_series.h"
#include "center/core/tables/waiter_search.h"
#include "common/base/ids.h"

namespace baton::center {

// What happened to a task that other tasks wait for.
enum class Ending : std::uint8_t {
  kDone = 1,
  kFailed = 2,   // permanently
  kDied = 3,     // the task may still be redriven
  kRevived = 4,  // the task was redriven
};

struct JobTable {
  // Queues in which more grants may be possible.
  std::set<QueueId> match_queues;
  // Shards that have become available, each with the next queue to offer.
  std::map<ShardId, QueueId> offer_shards;
  // Sealed or removed shards whose missing tasks are being quarantined, each with the next offset.
  std::map<ShardId, Offset> seal_shards;
  // A running purge. It covers the offsets below `ends` and continues at `next`.
  struct Purge {
    std::map<ShardId, Offset> ends;
    TaskId next;
    std::string user;
    std::set<TaskId> spared;  // They were claimed when it began, and have come back since.
  };
  std::map<QueueId, Purge> purges;
  // A notice to the parent and dependents of a task that ended or was redriven. A task's notices keep their order.
  struct Telling {
    TaskId task;
    Ending ending = Ending::kDone;
    TaskId parent;  // notified first; unset afterwards, or if there is none
    TaskId next;    // the dependent to continue at
  };
  std::deque<Telling> tellings;
  // A notice to the pending children of a claim that has ended.
  struct Birth {
    TaskId parent;
    Token token;         // the claim's token
    bool acked = false;  // or suspended
    TaskId next;         // the child to continue at
  };
  std::deque<Birth> births;

  // The parent no longer needs the kept children that ended before `token` was granted.
  struct Release {
    TaskId parent;
    Token token;
    TaskId next;  // the child to continue at
  };
  std::deque<Release> releases;
  // Ordering keys whose next holder has not been found yet.
  std::deque<std::uint32_t> free_keys;
  // Queues whose dead tasks must release their ordering keys, each with the name of the next key.
  std::map<QueueId, std::string> dead_keys;
  // Ordering keys whose series has too many stale entries, each with the place to continue at.
  std::map<std::uint32_t, TaskSeries::Place> sweep_series;
  // The same keys by queue and name. Unlike slots, those are equal at all centers.
  std::set<std::pair<QueueId, std::string>> sweep_names;
  // Queues whose limits per fairness key have changed, each with the name of the next fairness key.
  std::map<QueueId, std::string> fair_limits;
  // Queues that have too many finished rows.
  std::set<QueueId> surplus_queues;
  // Removed queues that still have rows or keys. A snapshot stores this as Queue::stay.
  std::set<QueueId> leaving_queues;
  // Tasks that may have closed a circle, each with that entry's index, and the search from the first of them.
  std::deque<std::pair<Lsn, TaskId>> suspects;
  WaiterSearch search;

  // The suspects do not count, because they need no Continue entries.
  [[nodiscard]] bool empty() const {
    return match_queues.empty() && offer_shards.empty() && seal_shards.empty() && purges.empty() &&
           tellings.empty() && births.empty() && releases.empty() && free_keys.empty() &&
           dead_keys.empty() && sweep_series.empty() && fair_limits.empty() &&
           surplus_queues.empty() && leaving_queues.empty();
  }
};

}  // namespace baton::center
