// Handshake: the methods that open a connection, from the log-in to the virtual host.
#pragma once

#include <cstdint>
#include <string_view>

#include "gateway/amqp/channel/connection_state.h"

namespace baton::amqp {

class Handshake {
 public:
  explicit Handshake(ConnectionState& connection) : connection_(connection) {}

  // Answers the protocol header.
  void begin();
  // Takes the payload of a method on channel 0, and fills the connection in.
  Refusal on_method(std::string_view payload);
  [[nodiscard]] bool is_done() const { return expected_ == 0; }

  std::uint16_t channels_max = 2047;
  Duration heartbeat{0};  // 0 means none
  bool takes_blocked = false;

 private:
  Refusal on(const ConnectionStartOk& method);
  Refusal on(const ConnectionTuneOk& method);
  Refusal on(const ConnectionOpen& method);
  Refusal log_in(std::string_view mechanism, std::string_view response);

  ConnectionState& connection_;
  std::uint32_t expected_ = ConnectionStartOk::kId;
};

}  // namespace baton::amqp
