// The frames of AMQP 0-9-1: cutting them from bytes, and writing methods and messages as frames.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "amqp_methods.h"
#include "gateway/amqp/wire/refusal.h"

namespace baton::amqp {

inline constexpr std::string_view kProtocolHeader{"AMQP\0\0\x09\x01", 8};
inline constexpr std::size_t kFrameOverhead = 8;
inline constexpr std::uint16_t kBasicClass = BasicPublish::kId >> 16;

enum class FrameType : std::uint8_t { kMethod = 1, kHeader = 2, kBody = 3, kHeartbeat = 8 };

struct Frame {
  FrameType type = FrameType::kHeartbeat;
  std::uint16_t channel = 0;
  std::string_view payload{};
};

struct CutFrame {
  Frame frame{};
  std::size_t bytes = 0;  // 0 if the frame has not come whole yet
  Refusal refusal{};
};
// Reads the first frame of `bytes`. One that is too large is refused by its first seven bytes.
CutFrame cut_frame(std::string_view bytes, std::size_t frame_bytes_max);

// Calls `handle` with the method in a frame's payload, and returns what that returns.
template <class Handle>
Refusal read_method(std::string_view payload, Handle handle) {
  Reader in(payload);
  Refusal outcome{Code::kFrameError};
  std::string_view unreadable;  // the name of a method that is malformed
  const bool is_known = with_method(in.u32(), [&](auto method) {
    method.read(in);
    if (in.at_end()) {
      outcome = handle(method);
    } else {
      unreadable = method.kName;
    }
  });
  if (!unreadable.empty())
    outcome.why = "cannot read " + std::string(unreadable) + ", or a table in it";
  return is_known ? outcome : Refusal{Code::kFrameError, "there is no such method"};
}

// Appends a frame whose payload `write` writes.
template <class Write>
void write_frame(std::string& bytes, FrameType type, std::uint16_t channel, Write write) {
  Writer out(bytes);
  out.u8(static_cast<std::uint8_t>(type));
  out.u16(channel);
  out.sized([&] { write(out); });
  out.u8(0xce);
}

template <class Method>
void write_method(std::string& bytes, std::uint16_t channel, const Method& method) {
  write_frame(bytes, FrameType::kMethod, channel, [&method](Writer& out) {
    out.u32(Method::kId);
    method.write(out);
  });
}

// Appends the frames that follow a method with content.
void write_content(std::string& bytes, std::uint16_t channel, const Properties& properties,
                   std::string_view body, std::size_t frame_bytes_max);

}  // namespace baton::amqp
