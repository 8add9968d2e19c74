// Tests connecting by host name: the order of addresses, and the effects of slow lookups.
#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <optional>

#include "common/net/asio_lookup.h"
#include "tests/support/catch.h"
#include "tests/unit/net/test_world.h"

namespace baton::asio_dial_test {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::DeafPort;
using testing::NetWorld;

// A fake resolver whose answers the test sets or holds back. Its threads may outlive the test.
class Names {
 public:
  AsioTransportOptions options(Duration next_address_after) const {
    AsioTransportOptions options;
    options.next_address_after = next_address_after;
    options.lookup = source();
    return options;
  }
  [[nodiscard]] AsioLookup::Source source() const {
    return [state = state_](const std::string& host) { return state->ask(host); };
  }
  ~Names() { answer_all(); }
  Names() = default;
  Names(const Names&) = delete;
  Names& operator=(const Names&) = delete;

  void set(const std::string& host, HostAddresses addresses) {
    const std::lock_guard lock(state_->mutex);
    state_->known[host] = std::move(addresses);
  }
  void forget(const std::string& host, ErrorCode then) {
    const std::lock_guard lock(state_->mutex);
    state_->known.erase(host);
    state_->unknown = then;
  }
  // Lookups of unknown names block until this is called.
  void answer_all() {
    const std::lock_guard lock(state_->mutex);
    state_->silent = false;
    state_->changed.notify_all();
  }
  [[nodiscard]] std::size_t asked() const {
    const std::lock_guard lock(state_->mutex);
    return state_->asked;
  }

 private:
  struct State {
    std::mutex mutex;
    std::condition_variable changed;
    std::map<std::string, HostAddresses> known;
    std::size_t asked = 0;
    bool silent = true;
    ErrorCode unknown = ErrorCode::kUnavailable;

    Result<HostAddresses> ask(const std::string& host) {
      std::unique_lock lock(mutex);
      ++asked;
      changed.wait(lock, [&] { return known.contains(host) || !silent; });
      if (known.contains(host)) return known.at(host);
      return Status(unknown, "no such name");
    }
  };
  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

// Listens on 127.0.0.N and counts the connections.
struct Door {
  int came = 0;
  std::vector<ConnectionPtr> connections;
  std::unique_ptr<Listener> listener;

  Door(NetWorld& world, int n, std::uint16_t port) {
    auto result = world.transport.listen(Address{"127.0.0." + std::to_string(n), port},
                                         [this](ConnectionPtr connection) {
                                           ++came;
                                           connections.push_back(std::move(connection));
                                         });
    if (result.ok()) listener = std::move(result).value();
  }
  [[nodiscard]] std::uint16_t port() const { return listener->address().port; }
};

// The outcome of one connect().
std::optional<Result<ConnectionPtr>> connect(NetWorld& world, const Address& address,
                                             Duration timeout = seconds(9)) {
  std::optional<Result<ConnectionPtr>> outcome;
  world.transport.connect(
      address, timeout, [&](Result<ConnectionPtr> result) { outcome.emplace(std::move(result)); });
  CHECK_FALSE(outcome.has_value());
  REQUIRE(world.wait([&] { return outcome.has_value(); }));
  return outcome;
}

TEST_CASE("IPv6 and IPv4 addresses of a name take turns, each once") {
  CHECK(in_turns({"::1", "::2", "::1", "10.0.0.1", "10.0.0.2", "10.0.0.3"}) ==
        HostAddresses{"::1", "10.0.0.1", "::2", "10.0.0.2", "10.0.0.3"});
  CHECK(in_turns({"10.0.0.1", "::1"}) == HostAddresses{"10.0.0.1", "::1"});
}

TEST_CASE("a silent address delays the next one only briefly") {
  Names names;
  NetWorld world(names.options(milliseconds(20)));
  Door alive(world, 1, 0);
  REQUIRE(alive.listener);
  const DeafPort dead(Address{"127.0.0.2", alive.port()});
  REQUIRE(dead.ok());
  names.set("cluster", {"127.0.0.2", "127.0.0.1"});

  const auto connected = connect(world, Address{"cluster", dead.port()});

  REQUIRE(connected->ok());
  CHECK(connected->value()->remote_address() == "127.0.0.1:" + std::to_string(dead.port()));
  REQUIRE(world.wait([&] { return alive.came == 1; }));
}

TEST_CASE("an address that refuses is followed by the next one at once") {
  Names names;
  NetWorld world(names.options(hours(1)));
  Door alive(world, 1, 0);
  names.set("cluster", {"127.0.0.2", "127.0.0.1"});
  CHECK(connect(world, Address{"cluster", alive.port()})->ok());
}

TEST_CASE("when every address of a name refuses, the last error is reported") {
  Names names;
  NetWorld world(names.options(hours(1)));
  const std::uint16_t nobody = Door(world, 1, 0).port();
  names.set("cluster", {"127.0.0.2", "127.0.0.1"});
  const Status status = connect(world, Address{"cluster", nobody})->status();
  CHECK(status.code() == ErrorCode::kUnavailable);
  CHECK(status.message() ==
        "cannot connect to cluster:" + std::to_string(nobody) + ": Connection refused");
}

TEST_CASE("while a connection to a name lasts, others go to the same address at once") {
  Names names;
  NetWorld world(names.options(milliseconds(20)));
  Door alive(world, 1, 0);
  Door other(world, 3, alive.port());
  REQUIRE((alive.listener && other.listener));
  const DeafPort dead(Address{"127.0.0.2", alive.port()});
  REQUIRE(dead.ok());
  names.set("cluster", {"127.0.0.2", "127.0.0.1", "127.0.0.3"});
  const Address cluster{"cluster", dead.port()};
  std::vector<std::optional<Result<ConnectionPtr>>> connections;
  for (int i = 0; i < 3; ++i) {
    connections.push_back(connect(world, cluster));
    REQUIRE(connections.back()->ok());
    CHECK(connections.back()->value()->remote_address() ==
          "127.0.0.1:" + std::to_string(dead.port()));
  }
  connections.front()->value()->start({[](const Frame&) {}, [](const Status&) {}});
  connections.front()->value()->close(Status(ErrorCode::kUnavailable, "it does not answer"));
  CHECK(connect(world, cluster)->value()->remote_address() ==
        "127.0.0.3:" + std::to_string(dead.port()));
}

TEST_CASE("after a connection ends, the name's next address is tried first") {
  Names names;
  NetWorld world(names.options(hours(1)));
  Door first(world, 1, 0);
  Door second(world, 2, first.port());
  REQUIRE(second.listener);
  names.set("cluster", {"127.0.0.1", "127.0.0.2"});
  const Address cluster{"cluster", first.port()};
  for (int round = 1; round <= 2; ++round) {
    CHECK(connect(world, cluster)->ok());
    REQUIRE(world.wait([&] { return first.came == round; }));
    CHECK(connect(world, cluster)->ok());
    REQUIRE(world.wait([&] { return second.came == round; }));
  }
}

TEST_CASE("an unknown name is unavailable, with the reason") {
  Names names;
  names.answer_all();
  NetWorld world(names.options(hours(1)));
  const Status status = connect(world, Address{"nowhere", 7101})->status();
  CHECK(status.code() == ErrorCode::kUnavailable);
  CHECK(status.message() == "cannot connect to nowhere:7101: no such name");
}

TEST_CASE("a lookup that hangs holds up neither other names nor the end of the program") {
  Names names;
  std::optional<Status> hanging;
  {
    NetWorld world(names.options(milliseconds(20)));
    Door alive(world, 1, 0);
    names.set("cluster", {"127.0.0.1"});
    world.transport.connect(
        Address{"hangs", alive.port()}, hours(1),
        [&](const Result<ConnectionPtr>& result) { hanging = result.status(); });
    REQUIRE(world.wait([&] { return names.asked() == 1; }));
    CHECK(connect(world, Address{"cluster", alive.port()})->ok());
  }  // everything is destroyed while the lookup is still running
  CHECK_FALSE(hanging.has_value());
}

TEST_CASE("the result of a timed-out lookup serves the next request") {
  Names names;
  NetWorld world(names.options(milliseconds(20)));
  Door alive(world, 1, 0);
  const Address slow{"slow", alive.port()};
  const Status status = connect(world, slow, milliseconds(20))->status();
  CHECK(status.code() == ErrorCode::kDeadlineExceeded);
  CHECK(status.message() ==
        "no answer from " + slow.to_string() + ": the name lookup has not finished");
  names.set("slow", {"127.0.0.1"});
  names.answer_all();
  CHECK(connect(world, slow)->ok());
  CHECK(names.asked() == 1);
}

TEST_CASE("while the name server hangs or fails, a name may keep its last addresses") {
  Names names;
  AsioTransportOptions options = names.options(milliseconds(20));
  options.recall_after = milliseconds(200);
  NetWorld world(options);
  Door alive(world, 1, 0);
  const Address center{"center", alive.port()};
  names.set("center", {"127.0.0.1"});
  REQUIRE(connect(world, center)->ok());

  names.forget("center", ErrorCode::kRetryLater);
  CHECK(connect(world, center, seconds(2))->ok());
  names.answer_all();
  CHECK(connect(world, center)->ok());
  CHECK(connect(world, Address{"other", 1})->status().code() == ErrorCode::kUnavailable);

  names.forget("center", ErrorCode::kUnavailable);
  connect(world, center);  // If the answer is too late for this one, it is kept for the next.
  CHECK_FALSE(connect(world, center)->ok());
}

TEST_CASE("by default an old address is not used, since it may be a stranger's by now") {
  Names names;
  NetWorld world(names.options(milliseconds(20)));
  Door alive(world, 1, 0);
  names.set("manager", {"127.0.0.1"});
  REQUIRE(connect(world, Address{"manager", alive.port()})->ok());
  names.forget("manager", ErrorCode::kRetryLater);
  names.answer_all();
  CHECK_FALSE(connect(world, Address{"manager", alive.port()})->ok());
}

TEST_CASE("names are looked up in parallel, up to the thread limit") {
  Names names;
  AsioLoop loop;
  const auto lookup = std::make_shared<AsioLookup>(loop, names.source());
  const auto asker = std::make_shared<int>();
  const std::size_t all = AsioLookup::kThreadsMax + 5;
  std::size_t answered = 0;
  for (std::size_t i = 0; i < all; ++i) {
    lookup->find("name" + std::to_string(i), asker, [&](const Result<HostAddresses>& addresses) {
      if (!addresses.ok()) ++answered;
    });
  }
  REQUIRE(loop.run_until([&] { return names.asked() == AsioLookup::kThreadsMax; }, seconds(10)));
  loop.run_until([] { return false; }, milliseconds(20));
  CHECK(names.asked() == AsioLookup::kThreadsMax);
  names.answer_all();
  CHECK(loop.run_until([&] { return answered == all; }, seconds(10)));
  lookup->close();
}

}  // namespace
}  // namespace baton::asio_dial_test
