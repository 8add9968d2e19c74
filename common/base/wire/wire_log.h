// Converts the values of log_values.h to and from their messages. The functions are templates so
// that common/base does not depend on protobuf.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "common/base/log_values.h"
#include "common/base/wire/wire_fields.h"

namespace baton {

template <class Message>
void to_wire(const LogRequest& request, Message* out) {
  out->set_task(request.task.value());
  out->set_token(request.from.token.value());
  out->set_offset(request.from.offset);
  out->set_live(request.live);
  out->set_wait_ms(
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(request.wait.count(), 0, UINT32_MAX)));
  out->set_bytes_max(request.bytes_max);
  out->set_last(request.last);
  out->set_all_attempts(request.all_attempts);
}

template <class Message>
LogRequest log_request_from_wire(const Message& wire) {
  const std::uint32_t bytes = wire.bytes_max();
  return {.task = TaskId(wire.task()),
          .from = {Token(wire.token()), wire.offset()},
          .live = wire.live(),
          .wait = Millis(wire.wait_ms()),
          .bytes_max = bytes == 0 ? kLogPageBytesMax : std::min(bytes, kLogPageBytesMax),
          .last = wire.last(),
          .all_attempts = wire.all_attempts()};
}

// The text of a piece is not in the message: it belongs in the frame's payload.
void map_fields(auto& wire, Is<LogPiece> auto& piece) {
  BATON_FIELD(kind, piece.kind);
  BATON_FIELD(attempt, piece.attempt);
  BATON_FIELD(token, piece.at.token);
  BATON_FIELD(offset, piece.at.offset);
  BATON_FIELD(length, piece.length);
  BATON_FIELD(manager, piece.manager);
}

void map_fields(auto& wire, Is<LogPage> auto& page) {
  BATON_FIELD(piece, page.pieces);
  BATON_FIELD(more, page.more);
  BATON_FIELD(ended, page.ended);
  BATON_FIELD(running, page.running);
}

template <class Message>
LogPage log_page_from_wire(const Message& wire, std::string_view payload) {
  LogPage page = from_wire<LogPage>(wire);
  for (LogPiece& piece : page.pieces) {
    if (piece.has_text()) piece.text = payload.substr(0, piece.length);
    payload.remove_prefix(piece.text.size());
  }
  return page;
}

}  // namespace baton
