// ProposalWindow: decides whether a leader proposes its next entry now, or lets it grow.
//
// It allows two uncommitted entries. A small second entry costs every voter a sync, and delays what
// arrives after it. So it waits for the commit of the first, as in Nagle's algorithm. That wait would be
// long if the voters are far apart, so it does not apply once the first entry is 10 ms old.
//
// There is no timer: the leader asks whenever work arrives, and after each commit.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

class ProposalWindow {
 public:
  static constexpr std::uint64_t kUncommittedMax = 2;
  // An entry that reaches one of these is not small.
  static constexpr std::size_t kLargeTasks = 64;
  static constexpr std::size_t kLargeBytes = std::size_t{64} << 10;
  static constexpr Duration kSlowCommit = std::chrono::milliseconds(10);

  struct Waiting {
    std::size_t tasks = 0;
    std::size_t bytes = 0;  // The ledger has no payloads, and leaves this out.
  };

  [[nodiscard]] bool may_propose(std::uint64_t uncommitted, Waiting waiting, MonoTime now) const {
    if (uncommitted >= kUncommittedMax) return false;
    return uncommitted == 0 || waiting.tasks >= kLargeTasks || waiting.bytes >= kLargeBytes ||
           now - proposed_at_ >= kSlowCommit;
  }
  void proposed(MonoTime now) { proposed_at_ = now; }

 private:
  MonoTime proposed_at_{};
};

}  // namespace baton
