// SealedShards: reports the remaining tasks of shards that are only read.
//
// When a store was rolled back, its shard is sealed. The tail may contain tasks that are confirmed
// and durable but unreported. After each registration this class asks the ledger for the created_hi
// and epoch of every sealed shard, and reports the rest under that epoch. A ledger that was restored
// may not know a shard at all, and is first told of it.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "common/base/ids.h"
#include "manager/service/center/center_link.h"
#include "manager/service/center/created_sender.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class SealedShards {
 public:
  SealedShards(ServiceContext& context, ShardLogs& logs, CenterLink& link)
      : context_(context), logs_(logs), link_(link) {}

  void registered();
  void channel_closed();

  // Returns the shard's epoch in the ledger, or nullopt until the ledger has answered.
  [[nodiscard]] std::optional<Epoch> epoch_of(ShardId shard) const;

 private:
  void ask(LogStore& log);
  void ask_again(LogStore& log);
  void introduce(LogStore& log);
  void on_known(LogStore& log, Offset created_hi, Epoch epoch);
  CreatedSender& open_sender(LogStore& log, Epoch epoch);
  void give_up(LogStore& log, const Status& why);

  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  std::map<ShardId, Epoch> epochs_;
  std::map<ShardId, std::unique_ptr<CreatedSender>> senders_;
  std::uint64_t channel_ = 0;  // Incremented to invalidate pending callbacks.
};

}  // namespace baton::manager
