// QueueTable: the queues with their names, settings, counters and ready tasks.
//
// A name gets an id at its first use, and ids are never reused. Ready tasks are stored as runs per
// (priority, fairness key, shard), so an offline shard is skipped in one step and a backlog costs 8
// bytes per run. Plain consumers need nothing more. For agents, tasks with a type or labels are
// also in an index (needs_index.h).
//
// Removing a queue frees its name at once; using the name again creates a new queue. After the old
// queue's rows and keys are deleted, only its name is kept, because managers may still use its id.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/tables/fair_table.h"
#include "center/core/tables/needs_index.h"
#include "center/core/tables/row_table.h"
#include "common/base/containers/cow.h"
#include "common/base/containers/paged_map.h"
#include "common/base/containers/run_set.h"
#include "common/base/list_values.h"
#include "common/base/queue_settings.h"

namespace baton::center {

using client::ResultsLimit;

// What a task asks of its consumer. A task with labels may have a type too.
enum class Asks : std::uint8_t { kNothing = 0, kType = 1, kLabels = 2 };
inline constexpr std::size_t kAsksCount = 3;

// Where a level keeps a ready task.
struct Route {
  Asks asks = Asks::kNothing;
  std::uint32_t needs = 0;  // a number of the NeedsTable
};

struct ReadyShard {
  ShardId shard;
  Asks asks = Asks::kNothing;
  RunSet offsets;
};

// What a lane owes to its older tasks. A local task that overtakes them adds one, and a grant of
// the oldest repays one.
struct Overtakings {
  std::uint32_t count = 0;
  bool repaying = false;  // the limit was reached, and nothing overtakes until all are repaid
};

// The ready tasks of one priority and one fairness key (or none).
struct Lane {
  Overtakings overtaken;
  std::uint64_t ready = 0;
  std::vector<ReadyShard> shards;  // by shard id and asks; may have empty sets
  // The lane's position in Shelf::turns. It is listed there only while in_turn is true.
  std::uint64_t pass = 0;
  std::uint64_t serial = 0;  // the serial of its fairness key, or 0 for the plain lane
  bool in_turn = false;
  std::array<bool, kAsksCount> listed{};  // on which shelves

  [[nodiscard]] LaneTurn turn() const { return {pass, serial}; }
  RunSet& in_shard(ShardId shard, Asks asks);
  [[nodiscard]] bool has_ready_in(ShardId shard) const;
};

// Describes the ready tasks of a level that have one value of Asks.
struct Shelf {
  std::uint64_t ready = 0;
  // The slot of each eligible lane that has such a task, or kNoSlot for the plain lane. Maintained
  // only while the level has fairness keys.
  PagedMap<LaneTurn, std::uint32_t> turns;
};

// The ready tasks of one priority of a queue.
//
// Without fairness keys there is only the plain lane. Otherwise lanes take turns by stride
// scheduling: the lane with the lowest pass is next, and a grant advances its pass by a step
// divided by its weight. A lane's share therefore does not depend on its backlog.
struct Level {
  std::uint32_t priority = 0;
  // Ageing: grants to higher priorities that this level has waited through since its own last
  // grant. Only grants to consumers that could have served it count.
  std::uint32_t passed = 0;
  std::uint64_t ready = 0;
  Lane plain;
  PagedMap<std::uint32_t, Lane> fair;  // the non-empty lanes, by slot of the fairness key
  std::array<Shelf, kAsksCount> shelves;
  NeedsIndex by_needs;
  std::uint64_t pass = 0;  // the pass of the lane that had the last turn

  [[nodiscard]] const Shelf& shelf(Asks asks) const {
    return shelves[static_cast<std::size_t>(asks)];
  }
  Shelf& shelf(Asks asks) { return shelves[static_cast<std::size_t>(asks)]; }
  [[nodiscard]] const Lane& lane(std::uint32_t fair_key) const {
    return fair_key == kNoSlot ? plain : *fair.find(fair_key);
  }
  Lane& edit_lane(std::uint32_t fair_key) {
    return fair_key == kNoSlot ? plain : *fair.edit(fair_key);
  }
  [[nodiscard]] bool has_ready_in(ShardId shard) const;
};

enum class QueueStay : std::uint8_t { kHere = 0, kLeaving = 1, kGone = 2 };

struct Queue {
  QueueId id;
  std::string name;
  std::uint64_t ready = 0;
  std::uint64_t delayed = 0;
  std::uint64_t retrying = 0;  // a part of `delayed`; not in snapshots, but counted on loading
  std::uint64_t claimed = 0;
  std::uint64_t dead = 0;
  std::uint64_t quarantined = 0;
  std::uint64_t held = 0;
  std::uint64_t blocked = 0;
  std::uint64_t acked = 0;  // blocked tasks that only wait for their children
  // The next three are not in snapshots, but counted on loading.
  std::uint64_t suspended = 0;         // a part of `blocked`
  std::uint64_t sleeping = 0;          // the suspended part of `delayed`
  std::uint64_t kept_for_parents = 0;  // finished rows that are not among `finished` yet
  std::uint64_t pending = 0;
  std::uint64_t done = 0;         // total
  std::uint64_t cancelled = 0;    // total
  std::uint64_t created = 0;      // total
  std::uint64_t died = 0;         // total since Rules::k5
  std::uint64_t bytes = 0;        // payload bytes of unfinished tasks
  std::uint64_t ready_bytes = 0;  // a part of `bytes`; not in snapshots, but counted on loading

  QueueSettings settings;
  // The real time at which a pause with a duration ends. If 0, settings.paused_until applies.
  std::int64_t pause_real_end_ms = 0;
  QueueStay stay = QueueStay::kHere;
  bool is_set = false;           // was configured, so it is listed even without tasks
  bool purging = false;          // no grants until the running purge has finished
  bool changing_turns = false;   // no grants until a new max_per_fair_key is fully applied
  std::int64_t rate_credit = 0;  // claims that the rate limit still allows, in thousandths
  bool throttled = false;  // It has reached its rate. Since Rules::k7, claims use no rate_credit.
  std::vector<Level> levels;  // every priority ever used, highest first

  // The ring of lines that wait for any task (line_table.h): oldest turn first.
  std::uint32_t ring_first = kNoSlot;
  std::uint32_t ring_last = kNoSlot;
  std::uint32_t ring_size = 0;
  std::uint32_t waiting = 0;  // lines with credit, including those that wait for one task

  // The kept rows of finished tasks, oldest first (finished_table.h).
  SlotList finished;
  SlotList replaced;  // From Rules::k8 on, replaced tasks are here and not in `finished`.
  std::uint64_t done_bytes = 0;  // their payload and result bytes
  // Since Rules::k8: the limit that last deleted a row of `finished`, and when that task had finished.
  std::pair<ResultsLimit, std::int64_t> last_cut{};

  Level& level(std::uint32_t priority);
  // Adds ready tasks without a fairness key at the end of their shard.
  void add_ready(TaskId first, std::uint64_t count, std::uint32_t priority, Route route);
  // Adds one ready task. Without a fairness key, `fair_key` is kNoSlot and `key` is null.
  void put_back(TaskId task, std::uint32_t priority, Route route, std::uint32_t fair_key,
                const FairKey* key);
  // Removes a task from the ready set. REQUIRES: it is in the set.
  void take(TaskId task, std::uint32_t priority, Route route, std::uint32_t fair_key);
  // Makes the key's lanes eligible or not, depending on is_open_to().
  void update_turns(std::uint32_t fair_key, const FairKey& key);
  // Advances the lane's pass after a grant. A lane that was skipped makes up for the turns it
  // missed only if `catches_up` is set.
  void had_turn(Level& level, std::uint32_t fair_key, std::uint32_t weight, bool catches_up);

  [[nodiscard]] std::uint64_t unfinished() const {
    return ready + delayed + claimed + held + blocked + pending;
  }
  // Restores the lane's position from a snapshot.
  void restore_lane(Level& level, std::uint32_t fair_key, Overtakings overtaken, std::uint64_t pass,
                    bool in_turn);

  // Returns true if the queue appears in lists.
  [[nodiscard]] bool is_shown() const { return created > 0 || waiting > 0 || is_set; }
  // Returns true if nothing at the level of the queue prevents a grant.
  [[nodiscard]] bool is_open() const {
    return !settings.paused && !purging && !changing_turns &&
           (settings.max_in_flight == 0 || claimed < settings.max_in_flight) && !is_at_rate();
  }
  [[nodiscard]] bool is_at_rate() const {
    return throttled || (settings.max_rate > 0 && rate_credit < kClaimCredit);
  }
  // Returns true if the key's limits allow another grant.
  [[nodiscard]] bool is_open_to(const FairKey& key) const {
    return !key.throttled &&
           (settings.max_per_fair_key == 0 || key.claimed < settings.max_per_fair_key);
  }
  static constexpr std::int64_t kClaimCredit = 1000;

 private:
  void enter_turns(Level& level, Lane& lane, std::uint32_t fair_key);
  void leave_turns(Level& level, Lane& lane);
};

class QueueTable {
 public:
  QueueTable() = default;
  explicit QueueTable(std::uint32_t ids_max) : ids_max_(ids_max) {}

  // Returns the id of `name`, creating the queue if needed. The id is unset if none is left.
  QueueId intern(std::string_view name);
  // Returns an unset id if there is no such queue.
  [[nodiscard]] QueueId find(std::string_view name) const;
  // Returns true if the id was ever assigned.
  [[nodiscard]] bool exists(QueueId id) const { return id && id.value() <= queues_.size(); }
  // Also works for a removed queue. REQUIRES: exists(id).
  [[nodiscard]] const std::string& name(QueueId id) const;
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(queues_.size()); }

  [[nodiscard]] std::uint32_t ids_left() const { return ids_max_ - size(); }

  // Returns an empty queue without an id if the queue is kGone. REQUIRES: exists(id).
  const Queue& operator[](QueueId id) const { return *queues_[id.value() - 1]; }
  // REQUIRES: the queue is not kGone.
  Queue& edit(QueueId id) { return queues_[id.value() - 1].edit(); }

  // Frees the queue's name and marks it kLeaving. REQUIRES: it is kHere.
  void remove(QueueId id);
  // Marks the queue kGone. REQUIRES: it is kLeaving, and nothing refers to it.
  void drop(QueueId id);

  using ByName = PagedMap<std::string, QueueId>;
  [[nodiscard]] const ByName& by_name() const { return by_name_; }

  void restore(Queue queue);
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  static Queue make_gone();

  std::uint32_t ids_max_ = TaskValue::kQueueIdMax;
  std::vector<Cow<Queue>> queues_;  // by id - 1; those that are gone share gone_
  PagedMap<QueueId, std::string> gone_names_;
  Cow<Queue> gone_ = Cow<Queue>(make_gone());
  ByName by_name_;
};

}  // namespace baton::center
