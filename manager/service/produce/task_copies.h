// TaskCopies: fetches the original of a copy (retry_of).
//
// It asks the ledger whether the task has ended, and then reads it from the manager that stores it.
#pragma once

#include <functional>

#include "manager/service/center/center_link.h"
#include "manager/service/peers/record_source.h"

namespace baton::manager {

class TaskCopies {
 public:
  TaskCopies(ServiceContext& context, ShardLogs& logs, CenterLink& link, RecordSource& records)
      : context_(context), logs_(logs), link_(link), records_(records) {}

  // Calls `done` once, later, with the task or an error: conflict if the task has not ended,
  // not_found if it does not exist or is not kept, otherwise unavailable, deadline_exceeded or
  // data_loss.
  void fetch(TaskId task, Duration timeout, RecordSource::TaskDone done);

 private:
  ServiceContext& context_;
  ShardLogs& logs_;
  CenterLink& link_;
  RecordSource& records_;
};

}  // namespace baton::manager
