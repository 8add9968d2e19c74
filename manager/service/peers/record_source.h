// RecordSource: reads single records from the local logs or from the manager that stores them.
//
// It is used for results, checkpoints, and tasks that are inspected or copied. Courier reads the
// batches of payloads for delivery.
#pragma once

#include <functional>

#include "proto/center.pb.h"

#include "manager/service/peers/peer_links.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

// Returns data_loss or not_found if the center's answer to task_show says that the payload is gone.
Status check_payload_exists(const v1::ChannelAnswer& shown);

class RecordSource {
 public:
  RecordSource(ServiceContext& context, ShardLogs& logs, PeerLinks& peers)
      : context_(context), logs_(logs), peers_(peers) {}

  // Calls `done` once, later, with the record, not_found, data_loss, or unavailable if the record's
  // manager does not answer.
  using TaskDone = std::function<void(Result<StoredTask>)>;
  void fetch_task(TaskId task, TaskDone done);
  using ResultDone = std::function<void(Result<ResultContent>)>;
  void fetch_result(ShardId shard, const ResultRecordId& id, ResultDone done);

 private:
  ServiceContext& context_;
  ShardLogs& logs_;
  PeerLinks& peers_;
};

}  // namespace baton::manager
