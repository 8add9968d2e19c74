// SimFile: the bytes of one simulated file, and what a power cut leaves of them.
//
// A file is either appended to, by adding to `data`, or written in place with write_at().
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/random.h"

namespace baton::sim {

class SimFile {
 public:
  std::string data;        // the page cache, which every reader sees
  std::size_t synced = 0;  // the length that survives a power cut

  void write_at(std::size_t offset, std::string_view bytes);
  void truncate(std::size_t size);
  void sync();
  // Simulates a failed sync: the unsynced bytes stay readable, but no later sync makes them durable
  // unless they are overwritten.
  void lose_pages();
  void cut_power(Random& random);

  // Returns how many synced bytes were overwritten since the last sync.
  [[nodiscard]] std::size_t overwritten_bytes() const { return replaced_.size(); }

 private:
  void remember(std::size_t offset, std::string_view before);
  // Calls visit(offset, before) for each sector's share of each overwrite, the newest first.
  template <class Visit>
  void for_each_overwrite(Visit visit) const;
  void put_back(std::size_t offset, std::string_view before);
  void tear_overwrites(Random& random);
  void tear_end(Random& random);

  // Offset and length of the overwrites since the last sync, and the bytes they replaced, in order.
  std::vector<std::pair<std::size_t, std::size_t>> overwrites_;
  std::string replaced_;
  // What the disk really holds of the sectors that a failed sync marked clean, by offset.
  std::map<std::size_t, std::string> lost_sectors_;
  std::string cut_off_;  // the synced bytes that were truncated since the last sync
};
using SimFilePtr = std::shared_ptr<SimFile>;

}  // namespace baton::sim
