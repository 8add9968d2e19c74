// DeletedRanges gathers small deletions from LevelDB, until compacting them is worth its cost.
//
// A compaction rewrites whole tables, however few of their keys were deleted. So ranges that lie near each
// other are joined, and a range goes to the Reclaimer once a quarter of what would be rewritten is garbage.
// What stays here is therefore a small part of the live tables, plus a constant.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "common/storage/leveldb/kv_store.h"
#include "manager/storage/reclaimer.h"

namespace baton::manager {

class DeletedRanges {
 public:
  // The referenced objects must outlive this one.
  DeletedRanges(const KvStore& store, Reclaimer& reclaimer)
      : store_(store), reclaimer_(reclaimer) {}

  // Notes that keys of about `bytes` were deleted in [from, to).
  void add(std::string from, std::string to, std::uint64_t bytes);
  // Passes on the ranges of which a sixteenth is garbage.
  void pass_on_eagerly();
  // Returns the deleted bytes that are not passed on yet.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  struct Range {
    std::string to;
    std::uint64_t deleted = 0;
    std::uint64_t rewritten = 0;  // by a compaction
  };
  using Ranges = std::map<std::string, Range>;

  // Returns true if it has joined the range with the next one.
  bool join_next(Ranges::iterator range);
  // Passes the range on if its garbage is at least one part in `parts`. Returns the next range.
  Ranges::iterator pass_on(Ranges::iterator range, std::uint64_t parts);

  const KvStore& store_;
  Reclaimer& reclaimer_;
  Ranges ranges_;  // by their first key
  std::uint64_t bytes_ = 0;
};

}  // namespace baton::manager
