#include "common/net/local_transport.h"

#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"

namespace baton {
namespace {

struct NoNetwork final : Transport {
  struct Port final : Listener {
    [[nodiscard]] Address address() const override { return {"here", 1}; }
  };
  void connect(const Address&, Duration, std::function<void(Result<ConnectionPtr>)>) override {
    ++dialled;
  }
  Result<std::unique_ptr<Listener>> listen(const Address&,
                                           std::function<void(ConnectionPtr)>) override {
    return std::unique_ptr<Listener>(std::make_unique<Port>());
  }
  int dialled = 0;
};

struct LocalPair {
  LocalPair() {
    transport.connect(listener->address(), {},
                      [this](Result<ConnectionPtr> made) { client = made.value(); });
    loop.run_posted();
    client->start({[](const Frame&) {}, [](const Status&) {}});
    server->start({[this](const Frame& frame) { heard += frame.payload; },
                   [this](const Status& why) { heard += to_string(why.code()); }});
  }
  void send(std::string_view payload) { client->send(v1::PING, 1, v1::Ping(), {&payload, 1}); }
  const std::string& hear() {
    loop.run_posted();
    return heard;
  }

  testing::ManualLoop loop;
  NoNetwork outer;
  LocalTransport transport{loop, outer};
  ConnectionPtr client;
  ConnectionPtr server;
  std::string heard;
  std::unique_ptr<Listener> listener =
      transport.listen({"here", 0}, [this](ConnectionPtr came) { server = came; }).value();
};

TEST_CASE("local frames arrive in a later turn, in order, and before the end") {
  LocalPair pair;
  pair.send("a ");
  pair.send("b ");
  pair.client.reset();
  CHECK(pair.server->is_in_process());
  CHECK(pair.heard.empty());
  CHECK(pair.hear() == "a b unavailable");
}

TEST_CASE("a local connection has backpressure and a limit for frames") {
  LocalPair pair;
  pair.server->pause_reading();
  pair.send("a ");
  CHECK(pair.hear().empty());
  CHECK(pair.client->bytes_queued() == 2);
  pair.server->resume_reading();
  pair.send(std::string(5000, 'x'));
  CHECK(pair.hear() == "a too_large");
}

TEST_CASE("only other addresses go to the network, also when the listener is gone") {
  LocalPair pair;
  pair.listener.reset();
  Status status;
  pair.transport.connect({"here", 1}, {},
                         [&](const Result<ConnectionPtr>& made) { status = made.status(); });
  pair.transport.connect({"there", 1}, {}, {});
  pair.hear();
  CHECK(status.code() == ErrorCode::kUnavailable);
  CHECK(pair.outer.dialled == 1);
}

}  // namespace
}  // namespace baton
