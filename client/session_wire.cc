#include "client/session_wire.h"

#include <algorithm>

#include "common/base/wire_options.h"
#include "common/net/frame.h"

namespace baton::client {

void write_operation(const Operation& from, v1::Operation* to) {
  const bool saves = from.kind == OperationKind::kSave;
  to->set_seq(from.seq.value());
  to->set_kind(static_cast<v1::OperationKind>(from.kind));
  to->set_task(from.task.value());
  to->set_token(from.token.value());
  to->set_wants_next(from.wants_next);
  to->set_length(static_cast<std::uint32_t>(from.bytes.size()));
  to->set_lease_ms(static_cast<std::uint32_t>(from.lease.count()));
  to->set_started(from.started);
  if (from.delay) to->set_delay_ms(static_cast<std::uint64_t>(from.delay->count()));
  to->set_dead(from.dead);
  (saves ? to->mutable_progress() : to->mutable_content_type())->assign(from.text);
  to->set_on_failed_child(static_cast<v1::FailurePolicy>(from.on_failed_child));
  if (from.percent) to->set_percent(*from.percent);
  to->set_checkpoint(from.checkpoint);
}

Result<std::vector<std::string_view>> cut_deliveries(const v1::Tasks& tasks,
                                                     std::string_view payload) {
  std::vector<std::uint32_t> lengths;
  for (const v1::Delivery& delivery : tasks.delivery()) {
    lengths.push_back(delivery.length());
    lengths.push_back(delivery.checkpoint_length());
  }
  return cut_payload(payload, lengths);
}

Delivery read_delivery(const v1::Delivery& from, const std::string& queue,
                       const std::string& manager, std::string_view payload,
                       std::string_view checkpoint) {
  Delivery delivery{.task = TaskId(from.task()),
                    .queue = queue,
                    .attempt = from.attempt(),
                    .token = Token(from.token()),
                    .lease = Millis(from.lease_ms()),
                    .payload = std::string(payload),
                    .manager = manager,
                    .options = {},
                    .expiries = from.expiries(),
                    .checkpoint = std::string(checkpoint),
                    .percent = {},
                    .progress = from.progress()};
  if (from.percent() > 0) delivery.percent = std::min(from.percent(), 100U);
  if (from.has_options()) delivery.options = task_options_from_wire(from.options());
  return delivery;
}

Status read_error(std::string_view metadata) {
  v1::Error error;
  if (parse_metadata(metadata, error).ok()) return from_error(error);
  return {ErrorCode::kInternal, "unreadable error"};
}

}  // namespace baton::client
