// ClusterRoom: keeps one user from using up what all share: queues, idempotency keys, the catalog
// and the centers' memory.
//
// These limits are checked before a command gets into the log. The ledger itself must take every task
// that a manager has confirmed, so the managers are told what to refuse.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/ledger.h"
#include "common/base/loop.h"

namespace baton::center {

// Chooses the queues whose new idempotency keys are refused while the cluster has no room, from the
// number of keys of each queue. An empty list stands for all queues.
//
// That is the queue with the most keys. The others may exceed the limit together, so a queue is also
// refused once it has more keys than are left below twice the limit.
std::vector<std::string> choose_keys_refused(const std::map<std::string, std::uint64_t>& keys);

// Returns the number of idempotency keys of each queue that has any.
std::map<std::string, std::uint64_t> count_keys(const Ledger& ledger);

class ClusterRoom {
 public:
  // AMQP's exchanges, bindings and queues leave twice this much of the catalog free, and topics leave
  // this much for users and secrets.
  static constexpr std::size_t kCatalogReserveBytes = std::size_t{4} << 20;

  // The referenced objects must outlive this one.
  ClusterRoom(const Loop& loop, const Ledger& ledger, std::size_t queues_max)
      : loop_(loop), ledger_(ledger), queues_max_(queues_max) {}

  // Returns what the managers are to refuse. It may be a fraction of a second old.
  [[nodiscard]] const v1::ClusterRoom& summary();
  // Takes the memory of the center that has least room. Returns true if its state has changed.
  bool set_memory(const v1::CenterMemory& memory);
  // Returns retry_later if stored tasks must wait at their managers, because they might not fit.
  [[nodiscard]] Status check_memory() const;
  // Returns an error if the command would create a queue beyond the limit.
  [[nodiscard]] Status check_queue(const v1::Command& command);

  // Sets aside what the write adds to the catalog, or fails with too_large. Pass the result to
  // release_catalog() once the write is applied or lost.
  [[nodiscard]] Result<std::size_t> reserve_catalog(const v1::WriteCatalog& write);
  void release_catalog(std::size_t bytes) { catalog_reserved_ -= bytes; }

 private:
  [[nodiscard]] std::string no_new_queue() const;

  const Loop& loop_;
  const Ledger& ledger_;
  const std::size_t queues_max_;
  v1::ClusterRoom summary_;
  std::optional<MonoTime> summed_at_;
  std::size_t catalog_reserved_ = 0;
};

}  // namespace baton::center
