// Holdings: what the ledger keeps in memory, counted by kind, and the words for it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "center/core/ledger.h"

namespace baton::center {

struct Holdings {
  std::uint64_t unfinished = 0;  // Tasks that wait or run.
  std::uint64_t dead = 0;        // Dead or quarantined tasks.
  std::uint64_t finished = 0;    // Finished tasks that are kept.
  std::uint64_t keys = 0;        // Idempotency keys, as far as their queues may keep them.
  // How many more finished tasks the queues will keep once the unfinished ones have run.
  std::uint64_t results_to_come = 0;
  // Unfinished tasks that have no row yet. A task gets one with its first claim.
  std::uint64_t without_row = 0;

  [[nodiscard]] std::uint64_t count() const { return unfinished + dead + finished + keys; }
  // Returns the memory to set aside for `results_to_come`.
  [[nodiscard]] std::uint64_t reserved_bytes() const;
  // Returns how much more memory the backlog would take if all its tasks retried or died.
  [[nodiscard]] std::uint64_t failure_bytes() const;
  // Returns about how much the tasks take that have already been claimed, or have died.
  [[nodiscard]] std::uint64_t failed_bytes() const;
  // Says what takes the `used` bytes of a center, and what the operator can do about it.
  [[nodiscard]] std::string explain(std::uint64_t used) const;
};

// Counts a few queues at a time, so that a cluster with many queues does not pause.
class HoldingsCounter {
 public:
  // Does nothing if the ledger has not changed since the last count began.
  void count_more(const Ledger& ledger, std::size_t queues);
  // Returns the last complete count.
  [[nodiscard]] const Holdings& last() const { return last_; }

 private:
  Holdings last_;
  Holdings partial_;
  std::uint64_t ended_rows_ = 0;  // Those of the queues in `partial_`.
  std::string cursor_;
  Lsn began_at_;
};

}  // namespace baton::center
