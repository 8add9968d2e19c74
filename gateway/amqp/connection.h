// Connection: one AMQP client, from its bytes to its channels: frames, flow, heartbeats and closing.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/amqp/channel/channel.h"
#include "gateway/amqp/handshake.h"

namespace baton::amqp {

class Connection {
 public:
  static constexpr Duration kTickEvery = std::chrono::milliseconds(250);

  // `broker` must outlive this object. `on_over` runs once, in a turn of its own, and may destroy it.
  // With `refusal`, the client is only told that.
  Connection(Broker& broker, std::uint64_t number, std::shared_ptr<ByteStream> stream,
             Refusal refusal, Closure on_over);

  // Call it every kTickEvery.
  void tick();
  // Stops reading and delivering, confirms what it has taken, and then closes with this reason.
  void wind_up(const Refusal& why);

 private:
  enum class State : std::uint8_t {
    kNew,        // before the protocol header
    kOpen,       // with the handshake
    kWindingUp,  // It reads nothing, and waits for the ledger.
    kClosing,    // It has sent connection.close or close-ok.
    kOver,
  };

  void on_bytes(std::string_view bytes);
  // Returns what is left of the bytes.
  std::string_view read(std::string_view bytes);
  void read_header(std::string_view& bytes);
  [[nodiscard]] bool must_wait(const Frame& frame);
  Refusal on_frame(const Frame& frame);
  Refusal on_channel_frame(const Frame& frame);
  void turn();
  [[nodiscard]] bool is_busy() const;
  void watch_heartbeats(MonoTime now);

  void release();
  void fail(const Refusal& refusal, std::uint32_t method);
  void await_hang_up();
  void end();

  ConnectionState connection_;
  const Refusal refusal_;
  const Closure on_over_;
  Handshake handshake_{connection_};
  State state_ = State::kNew;
  std::map<std::uint16_t, std::unique_ptr<Channel>> channels_;

  std::string input_;
  bool is_waiting_ = false;  // The next frame cannot be handled yet, so nothing is read.
  bool has_ended_ = false;   // The client sends no more.
  bool is_blocked_ = false;
  bool is_held_ = false;  // while the door wakes
  MonoTime deadline_;     // of the handshake, or of closing
  MonoTime heard_at_;
  MonoTime sent_at_;
  client::TurnTimer turns_;
  JobGate gate_;
};

}  // namespace baton::amqp
