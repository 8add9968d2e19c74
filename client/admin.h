// Admin: questions about tasks, queues, managers and the center, and what an operator does with
// them; each with a deadline of its own.
//
// Every question is asked again at the next manager when one does not answer, until `timeout` is
// over; then the outcome is the last error, or deadline_exceeded. Callbacks run on the client's
// thread, once.
#pragma once

#include <cstdint>
#include <functional>
#include <future>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "client/task_state.h"
#include "common/base/ids.h"
#include "common/base/protocol_enums.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::client {

class Admin {
 public:
  template <class T>
  using Callback = std::function<void(Result<T>)>;

  virtual ~Admin() = default;
  Admin(const Admin&) = delete;
  Admin& operator=(const Admin&) = delete;

  // not_found: no such task was ever produced. A finished task is found even when its row is gone.
  virtual void task(TaskId task, Duration timeout, Callback<TaskInfo> done) = 0;
  // not_found: the task has no result, or it is no longer kept.
  virtual void task_result(TaskId task, Duration timeout, Callback<TaskResult> done) = 0;
  // not_found: the payload is no longer kept.
  virtual void task_payload(TaskId task, Duration timeout, Callback<std::string> done) = 0;
  // Answered once the task has ended: done, dead, cancelled, quarantined or void. deadline_exceeded: it
  // has not, in time.
  virtual void wait_task(TaskId task, Duration timeout, Callback<TaskInfo> done) = 0;
  virtual void explain_task(TaskId task, Duration timeout, Callback<Explanation> done) = 0;
  // One page of the tasks of a queue in one state, or of all that are kept (kNone). `limit`: 1 to
  // 1,000. `cursor`: empty, or `next` of the page before.
  virtual void list_tasks(std::string queue, TaskState state, TaskFilter filter,
                          std::uint32_t limit, std::string cursor, Duration timeout,
                          Callback<TaskPage> done) = 0;
  void list_tasks(std::string queue, TaskState state, std::uint32_t limit, std::string cursor,
                  Duration timeout, Callback<TaskPage> done);

  // Acts on up to 1,024 tasks; the outcome of each, in their order. `reason` is for people, cut at
  // 1,024 bytes. Repeating an action does no harm; one that had to be repeated without an answer is
  // OK when the task stands as it would have left it. invalid_argument: no task, or too many.
  virtual void act(TaskAction action, std::vector<TaskId> tasks, std::string reason,
                   Duration timeout, Callback<std::vector<ActOutcome>> done) = 0;

  // not_found: nothing was ever produced to, or set of, this queue.
  virtual void show_queue(std::string queue, Duration timeout, Callback<QueueDetail> done) = 0;
  // Makes the queue if there is none, and changes what is named. invalid_argument: a value is out of
  // its range.
  virtual void set_queue(std::string queue, QueueChange change, Duration timeout,
                         std::function<void(const Status&)> done) = 0;
  // Cancels what waits in the queue now (ready, delayed, blocked); how many tasks those are.
  virtual void purge_queue(std::string queue, Duration timeout, Callback<std::uint64_t> done) = 0;
  virtual void list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                           Duration timeout, Callback<QueuePage> done) = 0;
  virtual void list_managers(Duration timeout, Callback<std::vector<ManagerInfo>> done) = 0;
  // Frees the name of a manager whose store is lost or sealed. conflict: it is up. not_found: no
  // such name (ok when the question had to be repeated: it may be the first one that removed it).
  virtual void remove_manager(std::string name, Duration timeout,
                              std::function<void(const Status&)> done) = 0;
  virtual void center_status(Duration timeout, Callback<CenterInfo> done) = 0;
  // One page of what became of a task. `limit`: 1 to 1,000. not_found: no such task.
  virtual void task_history(TaskId task, std::uint32_t limit, std::string cursor, Duration timeout,
                            Callback<HistoryPage> done) = 0;
  virtual void audit_status(Duration timeout, Callback<AuditInfo> done) = 0;
  // Removes a queue that is empty and unused, with its settings, its idempotency keys and the finished
  // tasks that it keeps; its name makes a new one. conflict: it is in use, and by what. not_found: no
  // such queue (ok when the question had to be repeated).
  virtual void remove_queue(std::string queue, Duration timeout,
                            std::function<void(const Status&)> done);
  // The consumers that wait for tasks, hold some, or did so a moment ago. `limit`: 1 to 1,000.
  virtual void list_consumers(std::uint32_t limit, std::string cursor, Duration timeout,
                              Callback<ConsumerPage> done);

  // The same, blocking. Not inside a callback.
  Result<TaskInfo> task(TaskId task, Duration timeout);
  Result<TaskResult> task_result(TaskId task, Duration timeout);
  Result<std::string> task_payload(TaskId task, Duration timeout);
  Result<TaskInfo> wait_task(TaskId task, Duration timeout);
  Result<Explanation> explain_task(TaskId task, Duration timeout);
  Result<std::vector<ActOutcome>> act(TaskAction action, std::vector<TaskId> tasks,
                                      std::string reason, Duration timeout);
  Result<QueueDetail> show_queue(std::string queue, Duration timeout);
  Status set_queue(std::string queue, QueueChange change, Duration timeout);
  Result<std::uint64_t> purge_queue(std::string queue, Duration timeout);
  Status remove_queue(std::string queue, Duration timeout);
  Result<TaskPage> list_tasks(std::string queue, TaskState state, TaskFilter filter,
                              std::uint32_t limit, std::string cursor, Duration timeout);
  Result<TaskPage> list_tasks(std::string queue, TaskState state, std::uint32_t limit,
                              std::string cursor, Duration timeout);
  Result<QueuePage> list_queues(std::string prefix, std::uint32_t limit, std::string cursor,
                                Duration timeout);
  Result<std::vector<ManagerInfo>> list_managers(Duration timeout);
  Status remove_manager(std::string name, Duration timeout);
  Result<CenterInfo> center_status(Duration timeout);
  Result<ConsumerPage> list_consumers(std::uint32_t limit, std::string cursor, Duration timeout);
  Result<HistoryPage> task_history(TaskId task, std::uint32_t limit, std::string cursor,
                                   Duration timeout);
  Result<AuditInfo> audit_status(Duration timeout);

 protected:
  Admin() = default;
};

}  // namespace baton::client
