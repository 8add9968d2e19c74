// RowTable: the full record of each task that is claimed, was tried before, is dead, or has
// finished and is still kept.
#pragma once

#include <cstdint>
#include <optional>

#include "center/core/effects.h"
#include "center/core/tables/slot_table.h"
#include "center/core/tables/task_series.h"

namespace baton::center {

// How a task's last attempt ended.
enum class LastEnd : std::uint8_t {
  kOther = 0,
  kMigrated = 1,
  kAgentLost = 2,  // its agent's lease ran out, and no progress was reported since
  kPostponed = 3,
};

struct TaskRow {
  TaskId task;  // unset in a free slot
  Token token;  // the token of the current or last claim
  // If claimed, the end of the lease; if done or cancelled, when it finished (both in lease time).
  // If delayed, the end of the backoff in real time. If it died at Rules::k8, -1 - led_ms() of then.
  std::int64_t deadline_ms = 0;
  std::int64_t claimed_at_ms = 0;
  // The same in real time, since Rules::k5. The row has no room for a duration, so since Rules::k6
  // the end of an attempt stores that here, as a negative number.
  std::int64_t claimed_real_ms = 0;
  GrantNumber number;  // if claimed; 0 if the claim was kept across an attach
  Lsn result_lsn;
  ShardId result_shard;
  std::uint32_t result_bytes = 0;
  QueueId queue;
  std::uint32_t session = kNoSlot;  // if claimed
  LineId line;
  std::uint32_t lease_ms = 0;
  std::uint32_t options = kNoSlot;  // slot in the OptionsTable
  std::uint32_t order_key = kNoSlot;
  std::uint32_t fair_key = kNoSlot;
  std::uint32_t attempt = 0;
  std::uint32_t failures = 0;
  std::uint32_t expiries = 0;
  // Links between finished rows (finished_table.h).
  std::uint32_t older = kNoSlot;
  std::uint32_t newer = kNoSlot;
  std::uint32_t newer_in_queue = kNoSlot;
  TaskSeries::Place place = 0;  // the task's place in its series after a redrive
  std::uint8_t priority = 0;
  TaskState state = TaskState::kNone;
  bool damaged = false;        // quarantine the task when it returns from its claim
  bool acked = false;          // an acked parent: it waits, or waited, for its children
  bool keeps_payload = false;  // the finished task can still be found and retried
  bool started = false;        // the holder has reported that the work began
  LastEnd last_end = LastEnd::kOther;
  // Since Rules::k6. They share the last byte of the row's 128.
  static constexpr std::uint8_t kTakenAwayMax = 63;
  std::uint8_t taken_away : 6 = 0;  // attempts that a forced migration or a restore cut off
  bool result_cut : 1 = false;      // as in the ack
  bool writer_killed : 1 = false;   // as in the ack

  [[nodiscard]] bool in_use() const { return static_cast<bool>(task); }
  void set_last_duration(Millis duration) { claimed_real_ms = -1 - duration.count(); }
  [[nodiscard]] std::optional<Millis> last_duration() const {
    return claimed_real_ms < 0 ? std::optional(Millis(-1 - claimed_real_ms)) : std::nullopt;
  }
  [[nodiscard]] std::int64_t died_ms() const { return deadline_ms < 0 ? -1 - deadline_ms : 0; }
  [[nodiscard]] ResultPlace result() const { return {result_shard, result_lsn, result_bytes}; }
  void set_result(const ResultPlace& where) {
    result_shard = where.shard;
    result_lsn = where.lsn;
    result_bytes = where.bytes;
  }
};

using RowTable = SlotTable<TaskRow>;

}  // namespace baton::center
