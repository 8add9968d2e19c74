// CompactionRoom says whether the disk has room for a compaction. One that fills the disk stops the manager.
//
// LevelDB removes the old tables only when it has written all new ones of a step, and one small table of
// deletions can draw all tables that it overlaps into the same step. So there must be room for the live keys
// of the range, and for the tables around it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "common/storage/leveldb/kv_store.h"

namespace baton::manager {

class CompactionRoom {
 public:
  // `store` must outlive this object.
  explicit CompactionRoom(const KvStore& store) : store_(store) {}

  // Notes that only `bytes` are still live in [from, to). Keys without such a note count as live.
  void note_kept(const std::string& from, const std::string& to, std::uint64_t bytes);
  // Returns the free space that compacting [from, to) needs, if at most `deleted` bytes of it are garbage.
  [[nodiscard]] std::uint64_t needed(const std::string& from, const std::string& to,
                                     std::uint64_t deleted) const;
  [[nodiscard]] bool fits(const std::string& from, const std::string& to,
                          std::uint64_t deleted) const;

 private:
  struct Kept {
    std::string to;
    std::uint64_t bytes = 0;
  };
  using Notes = std::map<std::string, Kept>;

  [[nodiscard]] std::uint64_t garbage(const Notes::value_type& note) const;
  [[nodiscard]] std::uint64_t needed_without(const std::string& from, const std::string& to,
                                             std::uint64_t garbage) const;

  const KvStore& store_;
  Notes notes_;  // by their first key
  std::size_t prune_at_ = 0;
};

}  // namespace baton::manager
