#include "manager/service/peers/record_source.h"

#include <utility>

namespace baton::manager {
namespace {

// A peer answers retry_later if it does not have the shard. To the caller, that means that the
// owner is unavailable.
template <class Record>
Result<Record> without_retry_later(Result<Record> record) {
  if (record.ok() || record.status().code() != ErrorCode::kRetryLater) return record;
  return Status(ErrorCode::kUnavailable, "the manager that stores the record is unavailable");
}

}  // namespace

Status check_payload_exists(const v1::ChannelAnswer& shown) {
  if (shown.manager_removed())
    return {ErrorCode::kDataLoss, "the manager that stored the payload was removed"};
  if (!shown.payload_missing()) return {};
  return {ErrorCode::kNotFound, "the payload is gone: its shard was sealed without it"};
}

void RecordSource::fetch_task(TaskId task, TaskDone done) {
  const auto hand_on = [done = std::move(done)](LogStore::Tasks tasks) {
    if (tasks.front().ok()) return done(tasks.front().value().detached());
    done(without_retry_later(std::move(tasks.front())));
  };
  if (LogStore* log = logs_.find(task.shard()); log != nullptr) {
    return log->read_tasks({task.offset()}, 1, context_.guarded(hand_on));
  }
  peers_.fetch_tasks(task.shard(), {task}, hand_on);
}

void RecordSource::fetch_result(ShardId shard, const ResultRecordId& id, ResultDone done) {
  const auto hand_on = [done = std::move(done)](Result<ResultContent> record) {
    done(without_retry_later(std::move(record)));
  };
  if (LogStore* log = logs_.find(shard); log != nullptr) {
    return log->read_record(id, context_.guarded(hand_on));
  }
  peers_.fetch_result(shard, id, hand_on);
}

}  // namespace baton::manager
