// FairTable: the fairness keys that have unfinished tasks.
#pragma once

#include <cstdint>
#include <string>

#include "center/core/tables/named_table.h"

namespace baton::center {

struct FairKey {
  QueueId queue;  // unset in a free slot
  std::string name;
  std::uint64_t serial = 0;  // order of first use; breaks ties
  std::uint32_t weight = 1;  // set by the key's newest task
  std::uint32_t claimed = 0;
  std::uint64_t tasks = 0;  // unfinished or dead
  bool throttled = false;   // It has reached max_rate_per_fair_key (tasks/rates.h).

  [[nodiscard]] bool in_use() const { return static_cast<bool>(queue); }
};

class FairTable : public NamedTable<FairKey> {
 public:
  // Returns the key's slot, adding the key if it is new.
  std::uint32_t intern(QueueId queue, const std::string& name) {
    const std::uint32_t known = find(queue, name);
    return known == kNoSlot ? add(FairKey{queue, name, ++last_serial_, 1, 0, 0}) : known;
  }

  [[nodiscard]] std::uint64_t last_serial() const { return last_serial_; }
  void restore_last_serial(std::uint64_t last) { last_serial_ = last; }

 private:
  std::uint64_t last_serial_ = 0;
};

}  // namespace baton::center
