// Converts a Status to and from the fields `code`, `cause` and `message`, which every message with an
// error has. The functions are templates so that common/base does not depend on protobuf.
#pragma once

#include "common/base/status.h"

namespace baton {

template <class Message>
Status status_from_wire(const Message& wire) {
  if (wire.code() == 0) return {};
  return {error_code_from_wire(wire.code()), wire.message(),
          error_cause_from_wire(wire.cause(), wire.message())};
}

template <class Message>
void set_cause(ErrorCause cause, Message* out) {
  out->set_cause(static_cast<decltype(out->cause())>(public_cause(cause)));
}

template <class Message>
void set_status(const Status& status, Message* out) {
  out->set_code(static_cast<decltype(out->code())>(status.code()));
  if (status.ok()) return;
  set_cause(status.cause(), out);
  out->set_message(status.message());
}

}  // namespace baton
