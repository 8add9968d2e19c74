#include "client/consumer/session_wire.h"

#include <algorithm>

#include "common/base/features.h"
#include "common/base/task_uid.h"
#include "common/base/wire/wire_ledger.h"
#include "common/base/wire/wire_operation.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_signal.h"
#include "common/net/frame.h"

namespace baton::client {

void fill_session_hello(v1::Hello& hello) { hello.add_feature(std::string(kRuns)); }

void write_operation(const PendingOperation& from, v1::Operation* to) {
  to_wire(from, to);
  to->set_length(static_cast<std::uint32_t>(from.bytes.size()));
  if (!from.content_type.empty()) to->set_content_type(from.content_type);
}

Status check_deliveries(const v1::Tasks& tasks, std::string_view payload) {
  BATON_RETURN_IF_ERROR(count_grants(tasks.delivery(), kHeldMax).status());
  std::uint64_t bytes = 0;
  for (const v1::Delivery& run : tasks.delivery()) {
    bytes += run.checkpoint_length();
    for (std::uint32_t i = 0; i < run_size(run); ++i) bytes += length_in_run(run, i);
  }
  if (bytes == payload.size()) return {};
  return {ErrorCode::kInvalidArgument, "the lengths of the tasks do not add up to the payload"};
}

Delivery read_delivery(const v1::Delivery& from, std::uint32_t index, const std::string& queue,
                       const std::string& manager, std::string_view& payload) {
  const std::size_t length = length_in_run(from, index);
  Delivery delivery{.task = TaskId(from.task() + index),
                    .queue = queue,
                    .attempt = from.attempt(),
                    .token = Token(from.token() + index),
                    .lease = Millis(from.lease_ms()),
                    .payload = std::string(payload.substr(0, length)),
                    .manager = manager,
                    .options = {},
                    .expiries = from.expiries(),
                    .checkpoint = {},
                    .percent = {},
                    .progress = {},
                    .time_limit = millis_from_wire(from.time_limit_ms()),
                    .failures = from.failures(),
                    .created = WallTime{from.created_wall_ms()},
                    .attempt_limit = from.attempt_limit(),
                    .checkpoint_pieces = from.checkpoint_pieces()};
  if (from.checkpoint_length() > 0)
    delivery.checkpoint = payload.substr(length, from.checkpoint_length());
  payload.remove_prefix(length + from.checkpoint_length());
  if (!from.progress().empty()) delivery.progress = from.progress();
  if (from.percent() > 0) delivery.percent = std::min(from.percent(), 100U);
  if (!from.signal().empty()) delivery.signals = from_wire<std::vector<Signal>>(from.signal());
  if (from.has_options()) delivery.options = from_wire<TaskOptions>(from.options());
  return delivery;
}

std::string Delivery::uid() const {
  return options.uid.empty() && uid_base != 0 ? uid_of_task(uid_base, task) : options.uid;
}

Status read_error(std::string_view metadata) {
  v1::Error error;
  if (parse_metadata(metadata, error).ok()) return from_error(error);
  return {ErrorCode::kInternal, "unreadable error"};
}

}  // namespace baton::client
