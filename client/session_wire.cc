#include "client/session_wire.h"

#include <algorithm>

#include "common/base/wire_operation.h"
#include "common/base/wire_options.h"
#include "common/net/frame.h"

namespace baton::client {

void write_operation(const PendingOperation& from, v1::Operation* to) {
  to_wire(from, to);
  to->set_length(static_cast<std::uint32_t>(from.bytes.size()));
  if (!from.content_type.empty()) to->set_content_type(from.content_type);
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
