// Answers the queries that a manager makes for itself: resync, settle, live offsets, members and
// queue rules. None of them waits.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/ledger.h"

namespace baton::center {

// The batches of each shard whose operations the ledger has answered, as the shard's owner has last told.
// No later entry can make the ledger point to a record in such a batch.
class AnsweredBatches {
 public:
  // REQUIRES: the beat comes from the current incarnation of a manager.
  void on_beat(const v1::ChannelBeat& beat);
  [[nodiscard]] bool has(ShardId shard, Lsn lsn) const;

 private:
  struct Told {
    Lsn through;
    std::vector<std::uint64_t> except;  // in ascending order
  };
  std::map<ShardId, Told> shards_;
};

// `asker` is unset if the manager has not registered. An unknown query gets invalid_argument.
v1::ChannelAnswer answer_manager_query(const Ledger& ledger, const AnsweredBatches& answered,
                                       Incarnation asker, const v1::ChannelQuery& query);

}  // namespace baton::center
