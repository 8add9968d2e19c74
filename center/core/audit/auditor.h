// Auditor: checks the transitions of every entry against the ledger's guarantees.
//
// It does not trust the ledger's tables, and builds a shadow state from transitions. It checks:
// - each task is created once, and offsets have no gaps;
// - each transition starts from the task's actual state and is allowed by transition_rules.h;
// - a task has at most one claim, which starts once and ends with its own token;
// - tokens increase across all tasks;
// - a finished task never changes again, and an acked parent is never granted again;
// - only a suspended task is woken, and no time to live ends its wait;
// - news wake a task only as they arrive, no finished task takes any, and none cleans up unasked;
// - a replaced task was never claimed, and the same entry creates its replacement;
// - claims stay within their rates. The archive lacks these, so only a running center checks them.
//
// After begin_at() it knows which tasks are finished, claimed, delayed or were tried before. For
// any other existing task it trusts the first transition and checks the following ones.
//
// Memory: each claimed, held, pending, dead or acked task takes a 24-byte slot in a hash table that
// is at most half full. Finished, quarantined, delayed, blocked, returned and suspended tasks take 8
// bytes per run of offsets. It follows at most 16,384 rates at a time.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "center/core/effects.h"
#include "center/core/ledger.h"
#include "common/base/containers/run_set.h"

namespace baton::center {

struct AuditViolation {
  Lsn index;  // the entry that contains the transition
  Transition transition;
  std::string what;
};

class Auditor {
 public:
  Auditor();

  // Resets the shadow state to the state of `ledger`. Visits each shard and each row once.
  void begin_at(const Ledger& ledger);
  // Clears the shadow state and trusts the first transition of every task. Use it for a history
  // whose beginning is lost.
  void begin_anywhere();
  // Checks the transitions of one entry and returns the number of violations. A wrong transition is
  // still applied to the shadow state, so that one mistake counts only once.
  std::uint64_t check(Lsn index, const std::vector<Transition>& transitions,
                      const std::vector<RatedClaim>& rated = {});

  [[nodiscard]] std::uint64_t violations() const { return violations_; }
  // REQUIRES: violations() > 0.
  [[nodiscard]] const AuditViolation& first() const { return first_; }
  [[nodiscard]] const AuditViolation& last() const { return last_; }

  // Compares the shadow state with the ledger. Describes the first difference, or returns an empty
  // string. REQUIRES: the auditor has seen every transition since the ledger's start or begin_at().
  [[nodiscard]] std::string disagreement(const Ledger& ledger) const;

  // Returns kNone if the task does not exist, or predates the audit and has not changed since.
  [[nodiscard]] TaskState state_of(TaskId task) const;
  [[nodiscard]] std::size_t memory_bytes() const;

  // Totals since the audit began.
  struct Counts {
    std::uint64_t entries = 0;
    std::uint64_t created = 0;
    std::uint64_t claims = 0;
    std::uint64_t completions = 0;
  };
  [[nodiscard]] const Counts& counts() const { return counts_; }
  // The number of tasks created and finished. Both include void tasks.
  [[nodiscard]] std::uint64_t known_tasks() const;
  [[nodiscard]] std::uint64_t finished_tasks() const;

 private:
  // A hash table of the tasks that cannot be stored as runs. It uses linear probing. Erasing shifts
  // the following rows back, so a lookup can stop at the first empty slot.
  class RowMap {
   public:
    struct Row {
      TaskId task;  // unset in an empty slot
      Token token;
      TaskState state = TaskState::kNone;
      bool acked = false;    // the task is a parent that was acked
      bool started = false;  // the current claim has reported its start
    };
    RowMap() : rows_(16) {}
    [[nodiscard]] Row* find(TaskId task);
    [[nodiscard]] const Row* find(TaskId task) const;
    Row& put(TaskId task);  // REQUIRES: the task has no row
    void erase(Row* row);
    template <class Visit>
    void for_each(Visit&& visit) const {
      for (const Row& row : rows_) {
        if (row.task) visit(row);
      }
    }
    [[nodiscard]] std::size_t memory_bytes() const { return rows_.capacity() * sizeof(Row); }

   private:
    [[nodiscard]] std::size_t home(TaskId task) const;
    void grow();
    std::vector<Row> rows_;  // the size is a power of two
    std::size_t used_ = 0;
  };
  struct Shard {
    Offset created_hi{1};
    Offset known_from{1};  // tasks below this offset predate the audit
    bool adopted = false;  // created_hi is exact, so a gap is a violation
    RunSet finished;       // done or void
    RunSet quarantined;
    RunSet delayed;
    RunSet blocked;
    RunSet returned;   // unfinished tasks of which the audit has seen a claim end
    RunSet suspended;  // a part of `returned`
    RunSet to_cancel;  // unfinished tasks that have received a request to cancel

    // Returns the set for tasks in `state`, or null if that state has none.
    [[nodiscard]] RunSet* plain(TaskState state) {
      if (state == TaskState::kQuarantined) return &quarantined;
      if (state == TaskState::kDelayed) return &delayed;
      return state == TaskState::kBlocked ? &blocked : nullptr;
    }
  };

  // A leaky bucket. A claim adds the rate's period, and each millisecond drains the rate's count.
  struct Bucket {
    Millis level{0};
    Millis at{0};
  };

  void check_created(const Transition& transition);
  void check_moved(TaskId task, const Transition& transition);
  void check_token(const Transition& transition, const RowMap::Row* row);
  static TaskState state_in(const Shard& shard, Offset offset, const RowMap::Row* row);
  void check_ack(const Transition& transition, const RowMap::Row* row, TaskId task);
  void check_past(Shard& shard, TaskId task, const Transition& transition);
  void check_neighbours(const std::vector<Transition>& all, const Transition& transition);
  void check_rate(const RatedClaim& claim);
  void set_state(Shard& shard, TaskId task, RowMap::Row* row, const Transition& by);
  void put(Shard& shard, TaskId task, RowMap::Row* row, const RowMap::Row& known);
  [[nodiscard]] TaskId first_unknown_to(const Auditor& other) const;
  void violated(const Transition& transition, TaskId task, std::string what);

  std::map<ShardId, Shard> shards_;
  // Several tables take turns by offset, so that growing one is a short pause.
  static constexpr std::size_t kRowMaps = 16;
  static std::size_t map_of(TaskId task) { return task.value() / 4096 % kRowMaps; }
  std::array<RowMap, kRowMaps> rows_;
  std::map<std::pair<QueueId, std::string>, Bucket> buckets_;
  Token newest_;
  bool begun_late_ = false;  // unknown shards may predate the audit
  Lsn index_;                // the entry being checked
  std::uint64_t violations_ = 0;
  AuditViolation first_;
  AuditViolation last_;
  Counts counts_;
};

}  // namespace baton::center
