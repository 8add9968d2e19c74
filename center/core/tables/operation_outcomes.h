// OperationOutcomes: keeps the outcomes of a session's operations until the client has received
// them, so that a retried operation gets its first answer and does not run twice.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "center/core/effects.h"
#include "common/base/limits.h"

namespace baton::center {

// How an operation ended. Snapshots store these numbers, so never reuse one.
enum class Verdict : std::uint8_t {
  kOk = 0,
  kFinishedUnknown = 1,  // ok: the task is finished, but it is unknown by which claim
  kSuperseded = 2,
  kNotFound = 3,
  kBadLease = 4,
  kBadOperation = 5,
  kPiecesDiffer = 6,
  // These are not stored, so a retry executes the operation.
  kUnknownYet = 7,
  kTooMany = 8,
  kForeign = 9,
};
inline constexpr Verdict kLastStoredVerdict = Verdict::kPiecesDiffer;

OperationOutcome to_outcome(OpSeq seq, Verdict verdict);
constexpr bool is_final(Verdict verdict) { return verdict <= kLastStoredVerdict; }

class OperationOutcomes {
 public:
  struct Item {
    OpSeq seq;
    Verdict verdict = Verdict::kOk;
  };

  [[nodiscard]] OpSeq answered_through() const { return answered_through_; }
  [[nodiscard]] std::size_t size() const { return items_.size() - begin_; }
  [[nodiscard]] bool full() const { return size() >= kSessionOutcomesMax; }

  // Forgets the outcomes up to `seq`. Those operations are never executed again.
  void answered(OpSeq seq) {
    if (seq <= answered_through_) return;
    answered_through_ = seq;
    while (begin_ < items_.size() && items_[begin_].seq <= seq) ++begin_;
    if (begin_ == items_.size() || begin_ > 2 * kSessionOutcomesMax) {
      items_.erase(items_.begin(), items_.begin() + static_cast<std::ptrdiff_t>(begin_));
      begin_ = 0;
    }
  }

  // Returns null if no outcome is stored for `seq`.
  [[nodiscard]] const Item* find(OpSeq seq) const {
    const auto at = place(seq);
    return at != items_.end() && at->seq == seq ? &*at : nullptr;
  }

  // REQUIRES: `seq` is new and greater than answered_through().
  void add(OpSeq seq, Verdict verdict) {
    items_.insert(items_.begin() + (place(seq) - items_.begin()), Item{seq, verdict});
  }

  [[nodiscard]] const Item* begin() const { return items_.data() + begin_; }
  [[nodiscard]] const Item* end() const { return items_.data() + items_.size(); }
  [[nodiscard]] std::size_t memory_bytes() const { return items_.capacity() * sizeof(Item); }

 private:
  [[nodiscard]] std::vector<Item>::const_iterator place(OpSeq seq) const {
    if (items_.size() == begin_ || items_.back().seq < seq) return items_.end();
    return std::lower_bound(items_.begin() + static_cast<std::ptrdiff_t>(begin_), items_.end(), seq,
                            [](const Item& item, OpSeq s) { return item.seq < s; });
  }

  OpSeq answered_through_;
  std::vector<Item> items_;  // sorted by seq; items before begin_ are forgotten
  std::size_t begin_ = 0;
};

}  // namespace baton::center
