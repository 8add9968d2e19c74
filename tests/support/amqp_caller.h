// AmqpCaller: a client of an AMQP door, in memory, with one channel.
#pragma once

#include <string>
#include <type_traits>

#include "gateway/amqp/wire/frames.h"
#include "gateway/amqp/wire/message.h"
#include "tests/support/memory_stream.h"

namespace baton::testing {

// The bytes with which a client logs in as guest and opens channel 1. It need not wait for answers.
inline std::string amqp_opening(const amqp::Table& client_properties = {}) {
  std::string bytes(amqp::kProtocolHeader);
  write_method(
      bytes, 0,
      amqp::ConnectionStartOk{client_properties, "PLAIN", std::string("\0guest\0guest", 12), ""});
  write_method(bytes, 0, amqp::ConnectionTuneOk());
  write_method(bytes, 0, amqp::ConnectionOpen{"/"});
  write_method(bytes, 1, amqp::ChannelOpen());
  return bytes;
}

inline std::string amqp_publish(const amqp::Message& message) {
  std::string bytes;
  write_method(bytes, 1, amqp::BasicPublish{message.exchange, message.routing_key, true, false});
  write_content(bytes, 1, message.properties, message.body, 4096);
  return bytes;
}

template <class... Methods>
std::string amqp_methods(const Methods&... methods) {
  std::string bytes;
  (write_method(bytes, 1, methods), ...);
  return bytes;
}

class AmqpCaller : public MemoryCaller {
 public:
  // Passes each method that has come to `hear`, if that takes it, and each delivery with its message.
  // Returns false if the door has sent what cannot be read.
  template <class Hear>
  bool listen(Hear hear) {
    const std::string all = receive();
    for (std::string_view bytes = all; !bytes.empty();) {
      const amqp::CutFrame cut = amqp::cut_frame(bytes, SIZE_MAX);
      if (cut.bytes == 0) return false;
      bytes.remove_prefix(cut.bytes);
      if (cut.frame.type != amqp::FrameType::kMethod) continue;
      const auto pass_on = [&]<class Method>(const Method& method) {
        if constexpr (std::is_invocable_v<Hear, Method, amqp::Message>) {
          hear(method, read_content(bytes));
        } else if constexpr (std::is_invocable_v<Hear, Method>) {
          hear(method);
        }
        return amqp::Refusal();
      };
      if (amqp::read_method(cut.frame.payload, pass_on)) return false;
    }
    return true;
  }

 private:
  // REQUIRES: the body has one frame, or none.
  static amqp::Message read_content(std::string_view bytes) {
    amqp::Message message;
    const amqp::CutFrame header = amqp::cut_frame(bytes, SIZE_MAX);
    amqp::Reader in(header.frame.payload.substr(4));
    const bool has_body = in.u64() > 0;
    message.properties.read(in);
    if (has_body)
      message.body = amqp::cut_frame(bytes.substr(header.bytes), SIZE_MAX).frame.payload;
    return message;
  }
};

// Joins lambdas into one that takes what any of them takes.
template <class... Handlers>
struct AnyOf : Handlers... {
  using Handlers::operator()...;
};
template <class... Handlers>
AnyOf(Handlers...) -> AnyOf<Handlers...>;

}  // namespace baton::testing
