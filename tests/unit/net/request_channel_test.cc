// Each request of a RequestChannel gets one answer, or one failure.
#include "common/net/request_channel.h"

#include <memory>
#include <string>

#include "tests/unit/net/channel_world.h"

namespace baton::testing::request_channel_test {
namespace {

class Requests {
 public:
  Requests() {
    ChannelOptions options;
    options.addresses = {kA};
    channel =
        std::make_unique<RequestChannel>(loop, transport, logger, 1, options, ChannelEvents());
    loop.run_posted();
    v1::HelloOk hello;
    hello.set_version(kProtocolVersion);
    hello.set_frame_bytes_max(std::size_t{2} << 20);
    daemon = transport.last();
    daemon->deliver(v1::HELLO_OK, daemon->sent.front().request_id, hello);
    REQUIRE(channel->is_open());
  }

  // Returns the id of the last frame that was sent.
  std::uint64_t ask(const std::string& name, std::string_view payload = {}) {
    channel->ask(v1::QUERY, v1::ANSWER, v1::Query(), payload, Millis(100),
                 [this, name](const Status& status, const Frame&) {
                   log += name + ":" + std::string(to_string(status.code())) + " ";
                   if (name == "last") channel.reset();
                 });
    return daemon->sent.back().request_id;
  }

  ManualLoop loop;
  FakeTransport transport{loop};
  CollectingLogger logger;
  std::shared_ptr<FakeConnection> daemon;
  std::unique_ptr<RequestChannel> channel;
  std::string log;
};

TEST_CASE("answers find their requests in any order, and a late one is dropped") {
  Requests requests;
  const std::uint64_t late = requests.ask("late");
  const std::uint64_t refused = requests.ask("refused");
  requests.daemon->deliver(v1::ANSWER, requests.ask("answered"), v1::Answer());
  requests.daemon->deliver(v1::ERROR, refused, error_of(v1::DENIED, "no"));
  requests.loop.advance(Millis(100));
  requests.daemon->deliver(v1::ANSWER, late, v1::Answer());
  CHECK(requests.log == "answered:ok refused:denied late:unavailable ");
}

TEST_CASE("a frame of another type is not taken for the answer") {
  Requests requests;
  const std::uint64_t id = requests.ask("query");
  requests.daemon->deliver(v1::ATTACHED, id, v1::Attached());
  CHECK(requests.log.empty());
  requests.daemon->deliver(v1::ANSWER, id, v1::Answer());
  CHECK(requests.log == "query:ok ");
}

TEST_CASE("a request that cannot fit into a frame fails later, and is not sent") {
  Requests requests;
  requests.ask("large", std::string(std::size_t{3} << 20, 'x'));
  CHECK(requests.log.empty());
  requests.loop.advance(Millis(1));
  CHECK(requests.log == "large:too_large ");
  CHECK(requests.daemon->count_sent(v1::QUERY) == 0);
}

TEST_CASE("a closed connection fails the requests until a callback destroys the channel") {
  Requests requests;
  for (const char* name : {"first", "last", "dropped"}) requests.ask(name);
  requests.daemon->break_off({ErrorCode::kUnavailable, "reset"});
  requests.loop.advance(Millis(1000));
  CHECK(requests.log == "first:unavailable last:unavailable ");
}

}  // namespace
}  // namespace baton::testing::request_channel_test
