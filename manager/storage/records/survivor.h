// Survivors are live records copied out of a collected stretch. Each is stored under its own key,
// with its original batch header and checksum.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/status.h"
#include "manager/storage/log_store.h"
#include "manager/storage/records/record_codec.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {

// Returns the value to store under survivor_key(shard, offset).
Result<std::string> encode_survivor(ShardId shard, Offset offset, const TaskBatch& batch);
struct Survivor {
  RecordHeader header;
  std::string payload;
  std::string attributes;  // the attribute block of its run
  std::uint64_t place_in_run = 0;
};
// Returns data_loss unless `value` is the intact record of this task.
Result<Survivor> decode_survivor(ShardId shard, Offset offset, std::string_view value);

// Returns the value to store under result_survivor_key(shard, id).
Result<std::string> encode_result_survivor(ShardId shard, const ResultRecordId& id,
                                           const TaskBatch& batch);
Result<ResultContent> decode_result_survivor(ShardId shard, const ResultRecordId& id,
                                             std::string_view value);

// Returns the length of the payload or result in a survivor of either kind. It verifies nothing, and
// returns at most the size of `value`.
std::uint64_t survivor_content_bytes(std::string_view key, std::string_view value);

}  // namespace baton::manager
