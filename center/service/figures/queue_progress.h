// QueueProgress: tells which queues have stopped, whatever the cause is.
//
// There is one rule: a queue has stalled if it has had tasks that are due for a minute, and has
// finished or suspended none, and saved no step. The explanation of its oldest task then says
// whether it is busy, slow or stopped.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "center/core/ledger.h"

namespace baton::center {

class QueueProgress {
 public:
  static constexpr Millis kStalledAfter = std::chrono::minutes(1);

  // The ledger must outlive this object. Its tasks that are due count from `now`.
  QueueProgress(const Ledger& ledger, MonoTime now);

  // REQUIRES: `effects` are those of the ledger's last entry.
  void add(const Effects& effects, MonoTime now);
  // Sets `flow`, `stalled_for` and `stalled_task`.
  void fill(QueueView& view, MonoTime now) const;
  // Adds the explanation of that task. `later` and `sees` are as for Ledger::explain().
  void explain(QueueView& view, Millis later, const Ledger::Sees& sees) const;

 private:
  struct Row {
    std::optional<MonoTime> since;  // unset while no task is due or waits for a retry
    bool has_due = false;
    // The weight of the claims that have ended since then without finishing, and when the last did.
    std::uint32_t setbacks = 0;
    MonoTime setback_at{};
    // Blocked and held tasks have no index, so the search for one is rare, and its result is kept.
    mutable TaskId found;
    mutable TaskId search_from;
    mutable MonoTime search_at{};

    void note_progress(MonoTime now) {
      if (since) since = now;
      setbacks = 0;
    }
  };
  // What a task waits for in the end, behind the tasks that block it. A signal and a slow rate
  // count as time, because they hold the task back on purpose.
  enum class Wait : std::uint8_t { kTime, kWork, kWorker, kOther };

  Row& row_of(QueueId queue);
  void note_due(QueueId queue, MonoTime now);
  [[nodiscard]] Wait wait_of(TaskId task) const;
  [[nodiscard]] TaskId oldest_waiting(const QueueView& view, const Row& row, MonoTime now) const;

  const Ledger& ledger_;
  std::vector<Row> rows_;  // by queue id
  mutable MonoTime searches_counted_until_{};
  mutable int searches_ = 0;
};

}  // namespace baton::center
