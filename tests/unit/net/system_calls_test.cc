// Counts the system calls of AsioTransport. The linker sends them here first (see CMakeLists.txt).
#include <atomic>

#include <sys/epoll.h>
#include <sys/socket.h>

#include "tests/support/catch.h"
#include "tests/unit/net/test_world.h"

namespace {
std::atomic<int> epoll_changes = 0;
std::atomic<int> sends = 0;
}  // namespace

// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming)
extern "C" {
decltype(epoll_ctl) __real_epoll_ctl;
decltype(send) __real_send;

int __wrap_epoll_ctl(int epoll, int change, int file, epoll_event* event) {
  ++epoll_changes;
  return __real_epoll_ctl(epoll, change, file, event);
}

ssize_t __wrap_send(int socket, const void* bytes, size_t size, int flags) {
  ++sends;
  return __real_send(socket, bytes, size, flags);
}
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace baton::system_calls_test {
namespace {

TEST_CASE("a connection is registered with epoll once, and the frames of a turn take one send") {
  testing::NetWorld world;
  ConnectionPtr server;
  ConnectionPtr client;
  int answers = 0;
  const auto echo = [&](const Frame& frame) {
    server->send(v1::PONG, frame.request_id, v1::Ping(), {});
  };
  const int changes_at_start = epoll_changes;
  const auto listener = world.transport.listen({"127.0.0.1", 0}, [&](ConnectionPtr accepted) {
    server = std::move(accepted);
    server->start({echo, [](const Status&) {}, {}});
  });
  world.transport.connect(
      listener.value()->address(), std::chrono::seconds(5), [&](Result<ConnectionPtr> made) {
        client = std::move(made).value();
        client->start({[&](const Frame&) { ++answers; }, [](const Status&) {}, {}});
      });
  REQUIRE(world.wait([&] { return server != nullptr && client != nullptr; }));
  const int changes_when_connected = epoll_changes;
  REQUIRE(changes_when_connected > changes_at_start);
  sends = 0;

  for (int round = 1; round <= 100; ++round) {
    for (int frame = 0; frame < 10; ++frame) client->send(v1::PING, 1, v1::Ping(), {});
    REQUIRE(world.wait([&] { return answers == 10 * round; }));
  }

  CHECK(sends == 2 * 100);
  // Asio wakes its own loop through epoll_ctl, which a name lookup or a timer may do meanwhile.
  CHECK(epoll_changes - changes_when_connected < 5);
}

}  // namespace
}  // namespace baton::system_calls_test
