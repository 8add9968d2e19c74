// ResultWatch: protects results and checkpoints from garbage collection while the ack or save that
// refers to them may still be applied.
//
// An operation can remain unanswered if its client disconnects while the center is away. After a
// minute the manager asks the ledger whether to keep the record, drop it, or ask again later.
// Several operations can refer to one record, if they are repetitions in the same batch.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "common/base/ids.h"
#include "common/base/operation.h"
#include "common/base/protocol_enums.h"
#include "common/base/record_kind.h"
#include "common/base/time.h"

namespace baton::manager {

struct ResultKey {
  TaskId task;
  Token token;
  RecordKind kind = RecordKind::kResult;
  ShardId shard;
  Lsn lsn;
  friend auto operator<=>(const ResultKey&, const ResultKey&) = default;
};

// REQUIRES: the operation has a record.
inline ResultKey result_key_of(const Operation& operation) {
  return {operation.task, operation.token, operation.record_kind(), operation.result.shard,
          operation.result.lsn};
}

class ResultWatch {
 public:
  explicit ResultWatch(Duration settle_after = std::chrono::minutes(1))
      : settle_after_(settle_after) {}

  // Call when the record is appended, before its operation is sent.
  void written(const ResultKey& key, MonoTime now);
  // Call when the ledger has answered the operation.
  void answered(const ResultKey& key);
  // Call when the operation is dropped without an answer. The record must then be settled.
  void abandoned(const ResultKey& key);

  // Returns up to `max` records to ask the ledger about.
  [[nodiscard]] std::vector<ResultKey> due(MonoTime now, std::size_t max) const;
  void settled(const ResultKey& key, SettleVerdict verdict, MonoTime now);

  // Returns true if garbage collection must keep the record, whatever the ledger answers.
  [[nodiscard]] bool in_doubt(const ResultKey& key) const { return open_.contains(key); }
  // Returns the first `max` batches of the shard that have such a record, in ascending order.
  [[nodiscard]] std::vector<Lsn> batches_in_doubt(ShardId shard, std::size_t max) const;
  [[nodiscard]] std::size_t size() const { return open_.size(); }

 private:
  struct Open {
    MonoTime ask_at{};
    std::size_t in_flight = 0;  // Operations that refer to the record and may still be answered.
    bool abandoned = false;     // At least one operation was abandoned.
  };

  const Duration settle_after_;
  std::map<ResultKey, Open> open_;
};

}  // namespace baton::manager
