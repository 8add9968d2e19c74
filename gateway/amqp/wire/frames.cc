#include "gateway/amqp/wire/frames.h"

namespace baton::amqp {

CutFrame cut_frame(std::string_view bytes, std::size_t frame_bytes_max) {
  const auto refuse = [](std::string why) {
    return CutFrame{.refusal = {Code::kFrameError, std::move(why)}};
  };
  Reader in(bytes);
  const auto type = static_cast<FrameType>(in.u8());
  const std::uint16_t channel = in.u16();
  const std::size_t size = in.u32();
  if (!in.ok()) return {};
  if ((type < FrameType::kMethod || type > FrameType::kBody) && type != FrameType::kHeartbeat)
    return refuse("there is no frame of type " + std::to_string(static_cast<int>(type)));
  // Some clients take the limit for that of the payload, and RabbitMQ lets them.
  if (size > frame_bytes_max) {
    return refuse("a frame has " + std::to_string(size) + " bytes, the limit is " +
                  std::to_string(frame_bytes_max));
  }
  const std::string_view payload = in.take(size);
  const std::uint8_t end = in.u8();
  if (!in.ok()) return {};
  if (end != 0xce) return refuse("a frame does not end where its size says");
  return {{type, channel, payload}, size + kFrameOverhead};
}

void write_content(std::string& bytes, std::uint16_t channel, const Properties& properties,
                   std::string_view body, std::size_t frame_bytes_max) {
  write_frame(bytes, FrameType::kHeader, channel, [&](Writer& out) {
    out.u16(kBasicClass);
    out.u16(0);
    out.u64(body.size());
    properties.write(out);
  });
  while (!body.empty()) {
    const std::string_view piece = body.substr(0, frame_bytes_max - kFrameOverhead);
    write_frame(bytes, FrameType::kBody, channel, [piece](Writer& out) { out.bytes(piece); });
    body.remove_prefix(piece.size());
  }
}

}  // namespace baton::amqp
