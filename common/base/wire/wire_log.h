// Converts the values of log_values.h to and from their messages. The functions are templates so
// that common/base does not depend on protobuf.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "common/base/log_values.h"
#include "common/base/wire/wire_options.h"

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

// The text of the pieces is not written: it belongs in the frame's payload.
template <class Message>
void to_wire(const LogPage& page, Message* out) {
  for (const LogPiece& piece : page.pieces) {
    auto* wire = out->add_piece();
    wire->set_kind(static_cast<decltype(wire->kind())>(piece.kind));
    wire->set_attempt(piece.attempt);
    wire->set_token(piece.at.token.value());
    wire->set_offset(piece.at.offset);
    wire->set_length(piece.length);
    if (!piece.manager.empty()) wire->set_manager(piece.manager);
  }
  out->set_more(page.more);
  out->set_ended(page.ended);
  out->set_running(page.running.value());
}

template <class Message>
LogPage log_page_from_wire(const Message& wire, std::string_view payload) {
  LogPage page{{}, wire.more(), wire.ended(), Token(wire.running())};
  for (const auto& one : wire.piece()) {
    LogPiece& piece = page.pieces.emplace_back();
    piece.kind = enum_from_wire<LogPiece::Kind>(one.kind());
    piece.attempt = one.attempt();
    piece.at = {Token(one.token()), one.offset()};
    piece.length = one.length();
    piece.manager = one.manager();
    if (piece.has_text()) piece.text = payload.substr(0, piece.length);
    payload.remove_prefix(piece.text.size());
  }
  return page;
}

}  // namespace baton
