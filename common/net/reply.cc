#include "common/net/reply.h"

#include "common/net/frame.h"

namespace baton {

void Outbox::fail(ConnectionId connection, std::uint64_t request, const Status& status,
                  Millis retry_after) {
  v1::Error error = to_error(status);
  error.set_retry_after_ms(static_cast<std::uint32_t>(retry_after.count()));
  answer(connection, request, error);
}

}  // namespace baton
