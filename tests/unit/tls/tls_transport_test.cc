#include <deque>

#include "common/net/tls/tls.h"
#include "tests/support/catch.h"
#include "tests/support/temp_directory.h"
#include "tests/unit/net/test_world.h"
#include "tests/unit/tls/issuer.h"

namespace baton::tls_transport_test {
namespace {

using Catch::Contains;
using testing::manager;

constexpr Protection kRequired{.tls = true};
constexpr Protection kOptional{.tls = true, .tls_optional = true};

struct End {
  void start(ConnectionPtr in) {
    connection = std::move(in);
    connection->set_frame_bytes_max(kFrameBytesHardMax);
    connection->start({[this](const Frame& frame) { payloads.emplace_back(frame.payload); },
                       [this](const Status& why) { ended = why; }, [] {}});
  }
  void send(std::string_view payload) const {
    connection->send(v1::PRODUCE, 1, v1::Ping(), {&payload, 1});
  }

  ConnectionPtr connection;
  std::vector<std::string> payloads;
  std::optional<Status> ended;
};

// The world's own transport dials. A second one listens, as the manager m1.
struct World : testing::NetWorld {
  explicit World(Protection protection, AsioTransportOptions options = {})
      : serving(loop, logger, std::move(options)) {
    if (protection.tls) serving.use_tls(tls = daemon("m1", protection));
    listener =
        serving
            .listen({"127.0.0.1", 0},
                    [this](ConnectionPtr in) { accepted.emplace_back().start(std::move(in)); })
            .value();
  }

  std::shared_ptr<Tls> daemon(const std::string& name, Protection protection) {
    testing::write_files(issuer.files(manager(name)), folder.path + "/" + name);
    return Tls::of_daemon(folder.path + "/" + name, Principal::Role::kManager, protection, loop,
                          worker, logger)
        .value();
  }
  void dial_as_client() {
    testing::write_files(issuer.trust(), folder.path + "/client");
    transport.use_tls(Tls::of_client(folder.path + "/client").value());
  }
  // Returns once both ends have the connection.
  Status dial(End& end) {
    std::optional<Status> status;
    transport.connect(listener->address(), std::chrono::seconds(10),
                      [&](Result<ConnectionPtr> result) {
                        status = result.status();
                        if (result.ok()) end.start(result.value());
                      });
    REQUIRE(wait([&] { return status.has_value(); }));
    if (status->ok()) pass(end, "dialled " + std::to_string(++dialled));
    return *status;
  }
  void pass(const End& from, const std::string& payload) {
    from.send(payload);
    REQUIRE(wait([&] {
      return std::ranges::any_of(accepted, [&](const End& end) {
        return !end.payloads.empty() && end.payloads.back() == payload;
      });
    }));
  }

  const testing::Issuer issuer;
  const testing::TempDirectory folder;
  AsioWorker worker{loop, "tls"};
  AsioTransport serving;
  std::shared_ptr<Tls> tls;
  std::unique_ptr<Listener> listener;
  std::deque<End> accepted;
  int dialled = 0;
};

TEST_CASE("large frames pass a reader that pauses, and all that was queued precedes the close") {
  World world(kRequired);
  world.dial_as_client();
  End client;
  REQUIRE(world.dial(client).ok());
  CHECK(client.connection->is_encrypted());
  End& server = world.accepted.back();
  std::string large(std::size_t{6} << 20, 0);
  for (std::size_t i = 0; i < large.size(); i += 1000) large[i] = static_cast<char>(i % 251);

  client.connection->pause_reading();
  server.send(large);
  world.pass(client, "meanwhile");
  CHECK(server.connection->bytes_queued() > 0);
  client.connection->resume_reading();
  REQUIRE(world.wait([&] { return !client.payloads.empty(); }));
  server.send("last");
  server.connection->close(Status(ErrorCode::kUnavailable, "stopping"));

  REQUIRE(world.wait([&] { return client.ended.has_value(); }));
  CHECK((client.payloads == std::vector<std::string>{large, "last"}));
}

TEST_CASE("each daemon learns the name of the other") {
  World world(kRequired);
  world.transport.use_tls(world.daemon("m2", kRequired));
  End dialler;
  REQUIRE(world.dial(dialler).ok());
  CHECK(dialler.connection->admit(v1::ROLE_MANAGER, "m1").ok());
  CHECK_FALSE(dialler.connection->admit(v1::ROLE_CENTER, std::nullopt).ok());
  CHECK(world.accepted.back().connection->admit(v1::ROLE_MANAGER, "m2").ok());
  CHECK_FALSE(world.accepted.back().connection->admit(v1::ROLE_MANAGER, "m1").ok());
  CHECK(world.tls->counts.handshakes == 1);
  CHECK(world.tls->counts.callers_refused == 1);
}

TEST_CASE("only a daemon that changes over falls back to plain") {
  World world({});
  End end;
  SECTION("a client") {
    world.dial_as_client();
    CHECK_THAT(world.dial(end).message(), Contains("does it run with --tls-dir?"));
  }
  SECTION("a daemon that requires TLS, or --auth") {
    const bool auth = GENERATE(false, true);
    world.transport.use_tls(world.daemon("m2", {.tls = true, .tls_optional = auth, .auth = auth}));
    CHECK(world.dial(end).code() == ErrorCode::kUnavailable);
  }
  SECTION("--tls-optional") {
    world.transport.use_tls(world.daemon("m2", kOptional));
    REQUIRE(world.dial(end).ok());
    CHECK_FALSE(end.connection->is_encrypted());
  }
}

TEST_CASE("a plain caller loses no byte to the look at its first, and is counted while it stays") {
  World world(kOptional);
  End client;
  REQUIRE(world.dial(client).ok());
  CHECK(world.accepted.back().connection->admit(v1::ROLE_CLIENT, std::nullopt).ok());
  CHECK(world.tls->counts.plain_open == 1);
  client.connection.reset();
  CHECK(world.wait([&] { return world.tls->counts.plain_open == 0; }));
  CHECK(world.tls->counts.plain_admitted == 1);
}

TEST_CASE("a handshake that stalls is closed") {
  World world(kRequired, {.handshake_timeout = std::chrono::milliseconds(50)});
  testing::RawClient stranger(world.listener->address().port);
  stranger.write(GENERATE(as<std::string>(), "", "\x16\x03\x01"));
  CHECK(world.wait([&] { return stranger.read(), stranger.closed(); }));
  CHECK(world.accepted.empty());
}

TEST_CASE("silent strangers cannot use up the sockets") {
  World world(kRequired, {.handshake_timeout = std::chrono::hours(1)});
  world.serving.set_sockets_max(16);
  std::deque<testing::RawClient> strangers;
  for (int i = 0; i < 40; ++i) strangers.emplace_back(world.listener->address().port);
  world.dial_as_client();
  End client;
  CHECK(world.dial(client).ok());
}

TEST_CASE("changed files serve new connections, unusable ones do not, and open ones go on") {
  World world(kRequired);
  world.dial_as_client();
  End open;
  REQUIRE(world.dial(open).ok());
  const std::string folder = world.folder.path + "/m1";

  TlsFiles unfit = world.issuer.files(manager("m1"));
  unfit.key = world.issuer.files(manager("m1")).key;
  for (const auto& [files, reason] :
       {std::pair(unfit, "/m1/tls.key is not the key of"),
        {world.issuer.files(manager("m2")), "but this is baton://"}}) {
    testing::write_files(files, folder);
    REQUIRE(world.wait([&, text = reason] { return world.logger.contains(text); }));
    CHECK(world.tls->refuses_files());
    End later;
    CHECK(world.dial(later).ok());
  }

  testing::write_files(world.issuer.files(manager("m1"), {"elsewhere.test"}), folder);
  REQUIRE(world.wait([&] { return world.logger.contains("TLS files taken up"); }));
  CHECK_FALSE(world.tls->refuses_files());
  End later;
  CHECK_THAT(world.dial(later).message(), Contains("IP address mismatch"));
  world.pass(open, "still here");
}

}  // namespace
}  // namespace baton::tls_transport_test
