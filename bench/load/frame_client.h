// FrameClient: what the adapters for Baton's queues and topics share.
#pragma once

#include <cstdint>
#include <random>
#include <string>
#include <string_view>

#include "bench/load/socket_client.h"
#include "common/net/frame.h"

namespace baton::load {

class FrameClient : public SocketClient {
 public:
  using SocketClient::SocketClient;

 protected:
  virtual void on_frame(const Frame& frame) = 0;

  // Announces the feature unless it is empty, and waits for the answer.
  void say_hello(std::string_view feature) {
    v1::Hello hello;
    hello.set_version_min(1);
    hello.set_version_max(1);
    hello.set_role(v1::ROLE_CLIENT);
    hello.set_software("baton_load");
    if (!feature.empty()) hello.add_feature(std::string(feature));
    append_frame(output_, v1::HELLO, ++request_, hello);
    await_answer();
  }

  static void randomise(v1::Uuid& id) {
    static std::mt19937_64 random{std::random_device()()};
    id.set_hi(random());
    id.set_lo(random());
  }

  // The result is valid until the next frame of its type, whose parsing reuses its memory.
  template <typename Message>
  static const Message& parsed(const Frame& frame) {
    static Message message;
    if (!parse_metadata(frame.metadata, message).ok()) unexpected_answer("malformed metadata");
    return message;
  }

  template <typename Answer>
  static void require_ok(const Answer& answer) {
    if (answer.code() != v1::OK) unexpected_answer(answer.ShortDebugString());
  }

  std::uint64_t request_ = 0;

 private:
  bool take_message(std::string_view& input) override {
    const Status status = decoder_.feed(input, [this](const Frame& frame) {
      answered_ = true;
      on_frame(frame);
      return true;
    });
    if (!status.ok()) unexpected_answer(status.message());
    input = {};
    return true;
  }

  FrameDecoder decoder_{kFrameBytesHardMax};
};

}  // namespace baton::load
