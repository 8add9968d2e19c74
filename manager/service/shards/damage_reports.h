// DamageReports: reports damaged or missing records to the ledger, so that their tasks are
// quarantined instead of granted. The logs find such records at start and in the background.
//
// A log returns each damaged offset only once, so this class keeps it until the ledger has
// answered.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"
#include "manager/service/shards/sealed_shards.h"

namespace baton::manager {

class DamageReports {
 public:
  DamageReports(ServiceContext& context, ShardLogs& logs, SealedShards& sealed, CenterLink& link)
      : context_(context), logs_(logs), sealed_(sealed), link_(link) {}

  // Call a few times a second while registered. At most one report is in flight.
  void tick();

 private:
  void gather();
  // Returns the epoch to report the shard under, or nullopt if it is not known yet.
  [[nodiscard]] std::optional<Epoch> epoch_of(ShardId shard);
  void send(ShardId shard, Epoch epoch);
  void on_outcome(ShardId shard, const std::vector<Offset>& sent, const Status& status,
                  const v1::ChannelOutcomes& outcomes);

  ServiceContext& context_;
  ShardLogs& logs_;
  SealedShards& sealed_;
  CenterLink& link_;
  std::map<ShardId, std::set<Offset>> unanswered_;
  bool sending_ = false;
  MonoTime not_before_{};
};

}  // namespace baton::manager
