// RecordSource: reads tasks, results and checkpoints from the local logs or from another manager.
//
// A shard is read at its leader. If that does not answer, any other copy will do, since a copy has only
// committed records. But only the leader is believed when it says that a record is gone or damaged.
#pragma once

#include <functional>
#include <memory>
#include <vector>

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
  // As LogStore::read_tasks(). The tasks may point into a frame, and last only during `done`.
  void fetch_tasks(ShardId shard, std::vector<TaskId> tasks, std::size_t bytes_max,
                   std::function<void(LogStore::Tasks)> done);

 private:
  struct Search;
  void ask_next(const std::shared_ptr<Search>& search);

  ServiceContext& context_;
  ShardLogs& logs_;
  PeerLinks& peers_;
};

}  // namespace baton::manager
