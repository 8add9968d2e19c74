#include "common/daemon/await_address.h"

#include <cerrno>
#include <chrono>
#include <utility>

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/daemon/process.h"

namespace baton {
namespace {

constexpr Duration kAddressTriedEvery = std::chrono::milliseconds(250);

// Returns nothing for other errors, which listening then reports.
std::string why_missing(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &found); error != 0)
    return ::gai_strerror(error);
  const int probe = ::socket(found->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const bool is_missing =
      probe >= 0 && ::bind(probe, found->ai_addr, found->ai_addrlen) != 0 && errno == EADDRNOTAVAIL;
  if (probe >= 0) ::close(probe);
  ::freeaddrinfo(found);
  return is_missing ? "this machine does not have that address" : "";
}

}  // namespace

bool await_own_addresses(
    const std::vector<Address>& addresses,
    const std::function<void(const Address&, const std::string& why)>& on_wait) {
  for (const Address& address : addresses) {
    std::string why = why_missing(address.host);
    if (why.empty()) continue;
    AsioLoop loop;
    const SignalWatch signals(loop, [&loop](int) { loop.stop(); }, [](int) {});
    std::string told;
    Closure look = [&] {
      why = why_missing(address.host);
      if (why.empty()) return loop.stop();
      if (std::exchange(told, why) != why) on_wait(address, why);
      loop.call_after(kAddressTriedEvery, look);
    };
    loop.post(look);
    loop.run();
    if (!why.empty()) return false;
  }
  return true;
}

}  // namespace baton
