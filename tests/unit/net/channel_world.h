// ChannelWorld: a channel to fake daemons, on a manual clock.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/net/channel.h"
#include "common/net/server.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/unit/net/fake_transport.h"

namespace baton::testing {

inline const Address kA{"a", 1};
inline const Address kB{"b", 2};
inline const Address kC{"c", 3};

class ChannelWorld {
 public:
  explicit ChannelWorld(std::vector<Address> addresses = {kA, kB, kC}, std::uint64_t seed = 7,
                        ChannelOptions options = {}) {
    options.addresses = std::move(addresses);
    options.what = "daemon";
    ChannelEvents events;
    events.fill_hello = [](v1::Hello& hello) { hello.set_name("tester"); };
    events.on_open = [this](const v1::HelloOk& answer) {
      log += "open(" + answer.name() + ") ";
      return accept_daemon;
    };
    events.on_frame = [this](const Frame& frame) {
      log += "frame(" + std::to_string(frame.request_id) + ") ";
    };
    events.on_goodbye = [this] { log += "goodbye "; };
    events.on_closed = [this](const Status& reason) { log += "closed(" + reason.message() + ") "; };
    events.on_failed = [this](const Status& reason) { log += "failed(" + reason.message() + ") "; };
    events.on_locked_out = [this](const Status& reason) {
      log += "out(" + reason.message() + ") ";
    };
    channel = Channel::create(loop, transport, logger, seed, options, std::move(events));
  }

  // The daemon at the other end of the latest connection answers HELLO.
  void answer_hello(const std::string& name = "d") {
    v1::HelloOk answer;
    answer.set_version(kProtocolVersion);
    answer.set_name(name);
    answer.set_frame_bytes_max(std::size_t{2} << 20);
    const auto connection = transport.last();
    REQUIRE(connection->sent.front().type == v1::HELLO);
    connection->deliver(v1::HELLO_OK, connection->sent.front().request_id, answer);
  }
  void open() {
    channel->start();
    loop.run_posted();
    answer_hello();
    log.clear();
  }
  std::string take_log() { return std::exchange(log, {}); }

  ManualLoop loop;
  FakeTransport transport{loop};
  CollectingLogger logger;
  Status accept_daemon;
  std::string log;
  std::unique_ptr<Channel> channel;
};

inline v1::Error error_of(v1::ErrorCode code, const std::string& message) {
  v1::Error message_out;
  message_out.set_code(code);
  message_out.set_message(message);
  return message_out;
}

}  // namespace baton::testing
