#include "client/producer/new_task.h"

#include <utility>

#include "proto/broker.pb.h"

#include "common/base/limits.h"
#include "common/base/wire/wire_options.h"

namespace baton::client {
namespace {

Status take_options(const TaskOptions& options, NewTask& task) {
  BATON_RETURN_IF_ERROR(validate_task_options(options));
  if (options.retry_of && !task.payload.empty())
    return {ErrorCode::kInvalidArgument, "a copy of a task must have no payload of its own"};
  v1::TaskOptions wire;
  to_wire(options, &wire);
  task.options = wire.SerializeAsString();
  task.waits = options.waits_for_ledger();
  task.need = &need_of(options);
  return {};
}

}  // namespace

NewTask::NewTask(std::string&& to, std::string&& bytes, const TaskOptions& asked,
                 ProduceCallback&& callback)
    : queue_name(std::move(to)), payload(std::move(bytes)), done(std::move(callback)) {
  if (asked != TaskOptions()) last_error = take_options(asked, *this);
  if (last_error.ok() && payload.size() > kPayloadBytesHardMax) {
    last_error = Status(ErrorCode::kTooLarge, "payload of " + std::to_string(payload.size()) +
                                                  " bytes exceeds the hard limit of 16 MiB");
  }
}

}  // namespace baton::client
