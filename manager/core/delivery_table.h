// DeliveryTable: schedules the fetching of payloads for grants.
//
// Grants are queued by shard and fetched in batches, with a few fetches per shard in flight. Each
// grant is then delivered, given back as damaged (the payload is missing or has a wrong checksum),
// or given back as unreachable (the payload's manager does not answer). A payload that did not fit
// into the answer is fetched again.
//
// Bounds: a connection's grants are limited by its credit (kSessionWindowMax).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/base/ids.h"
#include "common/base/limits.h"
#include "common/base/status.h"
#include "manager/core/relay_values.h"

namespace baton::manager {

class DeliveryTable {
 public:
  struct Options {
    std::size_t fetches_per_shard_max = 4;
    std::size_t fetch_tasks_max = 256;
    // The target size of a fetch, estimated from the shard's earlier payloads.
    std::size_t fetch_bytes_target = std::size_t{1} << 20;
  };
  struct Fetch {
    std::uint64_t id = 0;
    ShardId shard;
    std::vector<TaskId> tasks;
  };
  // The result for one task of a fetch.
  enum class Fate : std::uint8_t { kDeliver, kDamaged, kUnreachable, kAgain };
  struct Item {
    Deliver delivery;
    Fate fate = Fate::kDeliver;
  };

  DeliveryTable() = default;
  explicit DeliveryTable(Options options) : options_(options) {}

  void add(Deliver&& delivery);
  // Sets `lost` on the waiting and in-flight deliveries that have one of these tokens.
  void mark_lost(const std::set<Token>& tokens);

  // Returns the next fetch, if one can start. Grants stay queued while `may_deliver(connection)`
  // returns false.
  using MayDeliver = std::function<bool(ConnectionId)>;
  std::optional<Fetch> next_fetch(const MayDeliver& may_deliver);

  // Completes a fetch. `codes` has one entry per task, and `bytes` is the total payload size.
  // data_loss and not_found mean damaged. retry_later (the payload did not fit, or the shard is not
  // there) queues the task again, unless all tasks have that code. Any other error means
  // unreachable.
  std::vector<Item> finish(std::uint64_t fetch, const std::vector<ErrorCode>& codes,
                           std::size_t bytes);
  [[nodiscard]] std::size_t waiting() const { return waiting_; }
  [[nodiscard]] std::size_t in_flight() const { return fetches_.size(); }

 private:
  struct ShardQueue {
    std::vector<Deliver> waiting;  // Those before `next` have left.
    std::size_t next = 0;
    // Set aside, so that the grants of a slow reader are not passed over again and again.
    std::map<ConnectionId, std::vector<Deliver>> held_up;
    std::size_t in_flight = 0;
    // A running average. It starts high in case the payloads are large.
    std::size_t bytes_per_task = std::size_t{64} << 10;
  };
  struct InFlight {
    ShardId shard;
    std::vector<Deliver> deliveries;
  };

  [[nodiscard]] std::size_t fetch_tasks(const ShardQueue& queue) const;
  Fetch start_fetch(ShardId shard, ShardQueue& queue, std::vector<Deliver> chosen);
  InFlight take(std::uint64_t fetch);
  std::vector<Deliver> choose(ShardQueue& queue, const MayDeliver& may_deliver) const;
  static void put_first(ShardQueue& queue, const std::vector<Deliver>& deliveries);

  Options options_;
  std::map<ShardId, ShardQueue> shards_;
  std::map<std::uint64_t, InFlight> fetches_;
  std::uint64_t next_id_ = 1;
  std::size_t waiting_ = 0;
};

}  // namespace baton::manager
