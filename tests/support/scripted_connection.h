// ScriptedConnection: a simulated connection on which the test sends and receives every frame itself.
#pragma once

#include <cstdint>
#include <deque>
#include <span>
#include <string>
#include <string_view>

#include "proto/broker.pb.h"

#include "common/net/frame.h"
#include "tests/support/catch.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"

namespace baton::sim {

class ScriptedConnection {
 public:
  struct Heard {
    v1::FrameType type;
    std::uint64_t request;
    std::string metadata;
    std::string payload;
  };

  ScriptedConnection(SimScheduler& scheduler, SimNetwork& network, const std::string& host);
  ~ScriptedConnection();

  void connect(const Address& to);
  void say(v1::FrameType type, std::uint64_t request, const google::protobuf::MessageLite& message,
           std::span<const std::string_view> payload = {});
  void hang_up();
  void stop_reading() { connection_->pause_reading(); }
  void go_on_reading() { connection_->resume_reading(); }

  // Runs until a frame of this type (and request id, unless 0) arrives, then removes and returns
  // it. Fails the test after 3 s.
  Heard await(v1::FrameType type, std::uint64_t request = 0);
  template <class Message>
  Message await_message(v1::FrameType type, std::uint64_t request = 0) {
    const Heard heard = await(type, request);
    Message message;
    REQUIRE(parse_metadata(heard.metadata, message).ok());
    return message;
  }
  [[nodiscard]] bool has(v1::FrameType type) const;
  [[nodiscard]] bool closed() const { return closed_; }
  [[nodiscard]] bool await_close();

  v1::HelloOk hello_ok;

 private:
  bool take(v1::FrameType type, std::uint64_t request, Heard& out);

  SimScheduler& scheduler_;
  SimNetwork& network_;
  const std::string host_;
  SimLoop loop_;
  SimTransport transport_;
  ConnectionPtr connection_;
  std::deque<Heard> heard_;
  bool closed_ = false;
};

}  // namespace baton::sim
