// TaskValue: the four bytes that a shard's pages store for each task.
//
// A plain task needs only its queue and priority, and shares its type and limits with others
// (title_table.h). A time or a key fits in the task's extra (task_pages.h). From Rules::k8 on, a task
// with a time can have a TaskKey too. More options need an options row (options_table.h), and a task
// that has been claimed needs a row (row_table.h). Zero means finished, so the ledger remembers
// forever, at no cost, that a task must not run again.
#pragma once

#include <cstdint>

#include "common/base/ids.h"

namespace baton::center {

inline constexpr std::uint32_t kNoSlot = 0xffffffffU;

// The slot of an ordering key, or of a fairness key, or of neither.
struct TaskKey {
  std::uint32_t bits = 0;

  // REQUIRES: at least one is kNoSlot.
  static constexpr TaskKey of(std::uint32_t order_key, std::uint32_t fair_key) {
    return {fair_key == kNoSlot ? 2 * (order_key + 1) : 2 * fair_key + 1};
  }
  [[nodiscard]] constexpr std::uint32_t order_key() const {
    return bits % 2 == 0 ? bits / 2 - 1 : kNoSlot;
  }
  [[nodiscard]] constexpr std::uint32_t fair_key() const {
    return bits % 2 == 1 ? bits / 2 : kNoSlot;
  }
};

class TaskValue {
 public:
  enum class Kind : std::uint8_t {
    kFinished = 0,
    kReady = 1,
    kRow = 2,
    kQuarantined = 3,
    kNotBefore = 4,  // delayed; extra: when it becomes ready, calendar time
    kMortal = 5,     // ready; extra: when its time to live is over, lease time
    kOrdered = 6,    // ready, and holds its ordering key; extra: the key's slot
    kQueued = 7,     // blocked by the holder of its ordering key; extra: the key's slot
    kFair = 8,       // ready; extra: the slot of its fairness key
    kOptions = 9,    // extra: the slot of its options row, which also stores the state
    kDelayed = 10,   // extra: when it becomes ready, real time
  };

  // Larger queue ids would not fit, so QueueTable never assigns them.
  static constexpr std::uint32_t kQueueIdMax = (1U << 24) - 1;
  static constexpr std::uint32_t kRowMax = (1U << 28) - 1;

  constexpr TaskValue() = default;  // finished
  static constexpr TaskValue ready(QueueId queue, std::uint32_t priority) {
    return TaskValue(Kind::kReady, (priority << 24) | queue.value());
  }
  static constexpr TaskValue quarantined(QueueId queue, std::uint32_t priority) {
    return waiting(Kind::kQuarantined, queue, priority);
  }
  // REQUIRES: `kind` is neither kFinished nor kRow.
  static constexpr TaskValue waiting(Kind kind, QueueId queue, std::uint32_t priority) {
    return TaskValue(kind, (priority << 24) | queue.value());
  }
  static constexpr TaskValue row(std::uint32_t slot) { return TaskValue(Kind::kRow, slot); }
  static constexpr TaskValue from_bits(std::uint32_t bits) {
    TaskValue value;
    value.bits_ = bits;
    return value;
  }

  [[nodiscard]] constexpr Kind kind() const { return static_cast<Kind>(bits_ >> 28); }
  [[nodiscard]] constexpr bool finished() const { return bits_ == 0; }
  [[nodiscard]] constexpr std::uint32_t bits() const { return bits_; }
  [[nodiscard]] constexpr bool has_time() const {
    return kind() == Kind::kNotBefore || kind() == Kind::kDelayed || kind() == Kind::kMortal;
  }
  // REQUIRES: kRow.
  [[nodiscard]] constexpr std::uint32_t row_slot() const { return bits_ & kRowMax; }
  // REQUIRES: neither kFinished nor kRow.
  [[nodiscard]] constexpr QueueId queue() const { return QueueId(bits_ & kQueueIdMax); }
  [[nodiscard]] constexpr std::uint32_t priority() const { return (bits_ >> 24) & 0xf; }

  friend constexpr bool operator==(TaskValue, TaskValue) = default;

 private:
  constexpr TaskValue(Kind kind, std::uint32_t rest)
      : bits_((static_cast<std::uint32_t>(kind) << 28) | rest) {}

  std::uint32_t bits_ = 0;
};

}  // namespace baton::center
