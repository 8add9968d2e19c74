// FreedLog: where the recent entries have made records garbage, so that managers need not search for it.
//
// It is a hint and may name too much, but it never omits anything without saying so. Every center keeps
// it by the ledger's index, so a manager goes on reading it at a new leader. Its size is bounded.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/effects.h"

namespace baton::center {

class FreedLog {
 public:
  static constexpr std::size_t kRangesKept = 65'536;
  // An answer with more ranges joins neighbours, until about so many are left.
  static constexpr std::size_t kRangesTold = 8192;

  // It knows nothing of the entries up to `index`.
  explicit FreedLog(Lsn index) : knows_after_(index), index_(index) {}

  // Call it for every entry.
  void add(Lsn index, std::span<const Freed> freed);
  v1::ChannelAnswer answer(const v1::FreedQuery& query);

 private:
  struct Range {
    ShardId shard;
    bool payloads = false;
    std::uint64_t first = 0;
    std::uint64_t last = 0;
    std::uint64_t records = 0;
    std::uint64_t bytes = 0;
    Lsn index{};  // at or after that of the last entry that added to it

    [[nodiscard]] bool may_join(const Range& other) const;
    void join(const Range& other);
  };

  void close(Range range);

  Lsn knows_after_;
  Lsn index_;
  std::vector<Range> growing_;  // No answer has had these. The one that grew last is the last.
  std::deque<Range> closed_;    // by index
};

}  // namespace baton::center
