// QueueFailures: counts the attempts of each queue that failed or timed out, and keeps the latest reason.
//
// They are counted outside the ledger, because no decision depends on them, and so begin at 0 when the
// center starts. It also counts saved steps, which are the successes of tasks that take days to
// finish. A queue without failures and steps costs nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "center/core/ledger.h"

namespace baton::center {

class QueueFailures {
 public:
  // REQUIRES: `effects` are those of the ledger's last entry.
  void add(const Ledger& ledger, const Effects& effects, MonoTime now);
  // Sets the fields of `view` that tell of failures and steps.
  void fill(QueueView& view, MonoTime now) const;

  // The number of queues that are remembered. Removed ones are forgotten when it has doubled.
  [[nodiscard]] std::size_t size() const { return queues_.size(); }

 private:
  struct Counts {
    std::uint64_t failed = 0;
    std::uint64_t timed_out = 0;
    std::uint64_t steps = 0;
    std::uint64_t in_a_row = 0;
    std::string reason;
    MonoTime at{};
  };

  std::map<QueueId, Counts> queues_;
  std::size_t swept_size_ = 0;
};

}  // namespace baton::center
