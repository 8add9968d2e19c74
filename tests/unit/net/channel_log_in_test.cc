// Tests whom a channel shows its secret, and when it believes that its log-in is refused for good.
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "tests/support/catch.h"
#include "tests/unit/net/channel_world.h"

namespace baton::channel_log_in_test {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::ChannelWorld;
using testing::error_of;

TEST_CASE("a secret is sent in plain to loopback alone") {
  const auto [host, is_sent] = GENERATE(table<std::string, bool>({{"127.0.0.1", true},
                                                                  {"::1", true},
                                                                  {"localhost", true},
                                                                  {"192.0.2.1", false},
                                                                  {"127.0.0.1.example", false},
                                                                  {"localhost.example", false}}));
  CAPTURE(host);
  ChannelOptions options;
  options.secret = [] { return std::string("hush"); };
  ChannelWorld world({{host, 1}}, 7, options);
  world.channel->start();
  const auto connection = world.transport.last();
  world.loop.run_posted();
  CHECK(world.log.starts_with("failed(a secret is not sent in plain to ") == !is_sent);
  REQUIRE(connection->sent.size() == (is_sent ? 1U : 0U));
  if (is_sent) CHECK_THAT(connection->sent[0].metadata, Catch::Contains("hush"));
}

// Each letter is a daemon: it `r`efuses the log-in, is `d`own or `s`ilent, or `l`ets the channel in.
class LogInWorld : public ChannelWorld {
 public:
  LogInWorld(const std::string& kinds, bool was_open)
      : ChannelWorld(addresses_of(kinds)), daemons(kinds) {
    if (was_open) {
      open();
      transport.last()->break_off(Status(ErrorCode::kUnavailable, "reset"));
      transport.connects.clear();
    }
    transport.reachable = [this](const Address& address) {
      return daemons.at(address.port) != 'd';
    };
    if (!was_open) channel->start();
    loop.run_posted();
  }

  [[nodiscard]] bool is_out() const { return log.find("out(") != std::string::npos; }
  // Returns early when the channel is open or locked out.
  Duration run_for(Duration length) {
    const MonoTime begin = loop.now();
    for (; loop.now() < begin + length && !channel->is_open() && !is_out();
         loop.advance(milliseconds(10))) {
      if (std::exchange(attempts_, transport.connects.size()) == transport.connects.size())
        continue;
      loop.run_posted();
      const char kind = daemons.at(transport.connects.back().port);
      if (kind == 'l') answer_hello();
      if (kind == 'r')
        transport.last()->deliver(v1::ERROR, 0, error_of(v1::UNAUTHENTICATED, "gone"));
    }
    return loop.now() - begin;
  }

  std::string daemons;

 private:
  static std::vector<Address> addresses_of(const std::string& kinds) {
    std::vector<Address> addresses;
    while (addresses.size() < kinds.size())
      addresses.push_back({"d", static_cast<std::uint16_t>(addresses.size())});
    return addresses;
  }

  std::size_t attempts_ = 0;
};

TEST_CASE("a channel is locked out if most daemons say so and the others are down") {
  const std::string daemons = GENERATE("r", "rrr", "rrd", "drr");
  const bool was_open = GENERATE(false, true);
  CAPTURE(daemons, was_open);
  LogInWorld world(daemons, was_open);
  const Duration took = world.run_for(seconds(6));
  CHECK(world.log.ends_with("out(gone) "));
  CHECK((took >= seconds(3)) == (was_open && daemons.find('d') != std::string::npos));
}

TEST_CASE("a silent daemon counts as one that is down, once its attempt has timed out") {
  const std::string daemons = GENERATE("rrs", "rsr", "srr");
  const bool was_open = GENERATE(false, true);
  CAPTURE(daemons, was_open);
  LogInWorld world(daemons, was_open);
  CHECK(world.run_for(seconds(15)) >= seconds(5));
  CHECK(world.log.ends_with("out(gone) "));
}

TEST_CASE("a channel is not locked out by half of the daemons, nor while one lets it in") {
  const std::string daemons = GENERATE("rd", "rdd", "rs", "rss", "rsl", "rl", "rrl", "lrr");
  const bool was_open = GENERATE(false, true);
  CAPTURE(daemons, was_open);
  LogInWorld world(daemons, was_open);
  world.run_for(seconds(120));
  CHECK_FALSE(world.is_out());
  CHECK(world.channel->is_open() == (daemons.find('l') != std::string::npos));
}

TEST_CASE("a daemon that returns and refuses has three seconds, however long the back-off was") {
  const bool catches_up = GENERATE(false, true);
  const int outage = GENERATE(range(60, 90, 3));
  CAPTURE(catches_up, outage);
  LogInWorld world("rdd", /*was_open=*/true);
  world.run_for(seconds(outage));
  world.daemons = "rrd";
  const auto& connects = world.transport.connects;
  const std::size_t before = connects.size();
  for (int i = 0; i < 6000 && (connects.size() == before || connects.back().port != 1); ++i)
    world.run_for(milliseconds(10));
  world.run_for(milliseconds(2900));
  CHECK_FALSE(world.is_out());
  if (catches_up) world.daemons = "rld";
  world.run_for(seconds(2));
  CHECK(world.channel->is_open() == catches_up);
  CHECK(world.is_out() == !catches_up);
}

TEST_CASE("a channel that is locked out backs off as usual") {
  LogInWorld world("rrd", /*was_open=*/true);
  for (int i = 0; i < 6000; ++i) {
    world.log.clear();
    world.run_for(milliseconds(10));
  }
  CHECK(world.transport.connects.size() < 40);
}

}  // namespace
}  // namespace baton::channel_log_in_test
