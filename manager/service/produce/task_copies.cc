#include "manager/service/produce/task_copies.h"

#include <string>
#include <utility>

#include "common/base/text/plain_text.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// Returns ok if the center's answer allows the task to be copied.
Status verdict(const Status& status, const v1::ChannelAnswer& answer) {
  BATON_RETURN_IF_ERROR(status);
  BATON_RETURN_IF_ERROR(status_from_wire(answer));
  BATON_RETURN_IF_ERROR(status_from_wire(answer.answer()));
  const v1::TaskInfo& task = answer.answer().task();
  switch (task.state()) {
    case v1::DONE:
    case v1::DEAD:
    case v1::CANCELLED:
      // Not data_loss, which producers repeat until their timeout.
      if (const Status gone = check_payload_exists(answer); !gone.ok())
        return Status(ErrorCode::kNotFound, gone.message());
      // Follow the ledger even if the record still exists, so that the outcome does not depend on
      // when garbage is collected.
      if (task.payload_kept()) return {};
      return Status(
          ErrorCode::kNotFound,
          task.queue().empty()
              ? "the task has finished, and nothing of it is kept"
              : "the payload is not kept: queue " + task.queue() +
                    " keeps the payloads of finished tasks only up to its keep_payload_bytes, "
                    "unless it is set to keep all");
    case v1::QUARANTINED:
      return Status(ErrorCode::kConflict, "the task is quarantined: its payload cannot be read");
    case v1::VOID:
      return Status(ErrorCode::kNotFound, "the task is void: it was never created");
    default:
      return Status(ErrorCode::kConflict, "only a task that has ended can be copied, this one is " +
                                              lower_case(v1::TaskState_Name(task.state())));
  }
}

}  // namespace

void TaskCopies::fetch(TaskId task, Duration timeout, RecordSource::TaskDone done) {
  LogStore* log = logs_.find(task.shard());
  if (log != nullptr && log->never_had(task.offset())) {
    context_.post([task, done = std::move(done)] {
      done(Status(ErrorCode::kNotFound, "task " + to_string(task) + " does not exist"));
    });
    return;
  }
  v1::ChannelQuery query;
  query.mutable_query()->mutable_task_show()->set_task(task.value());
  query.mutable_query()->set_timeout_ms(
      static_cast<std::uint32_t>(std::chrono::duration_cast<Millis>(timeout).count()));
  link_.query(
      query, timeout,
      [this, task, done = std::move(done)](const Status& status, const v1::ChannelAnswer& answer) {
        if (Status said = verdict(status, answer); !said.ok()) return done(said);
        records_.fetch_task(task, done);
      });
}

}  // namespace baton::manager
