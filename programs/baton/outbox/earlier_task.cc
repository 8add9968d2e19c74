#include "programs/baton/outbox/earlier_task.h"

#include <memory>
#include <utility>

#include "common/base/ids.h"
#include "common/base/list_values.h"
#include "common/base/task_state.h"

namespace baton::outbox {
namespace {

using client::TaskInfo;
using client::TaskState;

struct Check {
  client::Admin* admin;
  Row row;
  Duration timeout;
  std::function<void(Result<Row>)> done;
};
using CheckPtr = std::shared_ptr<Check>;

// Unless the payloads are known to be equal, the row is sent, and the cluster compares them.
void on_payload(const CheckPtr& check, const Result<std::string>& payload) {
  check->row.has_task = payload.ok() && payload.value() == check->row.payload;
  check->done(std::move(check->row));
}

void on_task(const CheckPtr& check, TaskId id, const Result<TaskInfo>& task) {
  if (!task.ok() && task.status().code() != ErrorCode::kNotFound) return check->done(task.status());
  // A task that its queue has not kept reads as done, even if it was cancelled.
  const bool is_kept = task.ok() && !task.value().queue.empty();
  const TaskState state = is_kept ? task.value().state : TaskState::kCancelled;
  const bool failed = state == TaskState::kDead || state == TaskState::kCancelled ||
                      state == TaskState::kQuarantined;
  if (!failed)
    return check->admin->task_payload(id, check->timeout, std::bind_front(on_payload, check));
  check->row.options =
      Status(ErrorCode::kConflict,
             "this row may already have made task " + to_string(id) +
                 ", which has failed, was cancelled or is no longer kept. "
                 "With failed_keys=free, sending the row again could make another task");
  check->done(std::move(check->row));
}

void on_key(const CheckPtr& check, const Result<TaskId>& id) {
  if (!id.ok()) return check->done(id.status());
  if (!id.value()) return check->done(std::move(check->row));
  check->admin->task(id.value(), check->timeout, std::bind_front(on_task, check, id.value()));
}

}  // namespace

void check_earlier_task(client::Admin& admin, const std::string& queue, Row row, Duration timeout,
                        std::function<void(Result<Row>)> done) {
  const auto check =
      std::make_shared<Check>(Check{&admin, std::move(row), timeout, std::move(done)});
  admin.find_key(queue, check->row.options.value().key, timeout, std::bind_front(on_key, check));
}

}  // namespace baton::outbox
