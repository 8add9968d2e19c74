#include "common/daemon/await_address.h"

#include <array>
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

// Returns the address that listening would take, in one spelling. An unknown name stays as it is.
std::string numeric_host(const std::string& host) {
  addrinfo* found = nullptr;
  const addrinfo any_family{};
  if (::getaddrinfo(host.c_str(), nullptr, &any_family, &found) != 0) return host;
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(found->ai_addr, found->ai_addrlen, text.data(), text.size(), nullptr, 0,
                NI_NUMERICHOST);
  ::freeaddrinfo(found);
  const std::string numeric = text.data();
  return numeric.starts_with("::ffff:") ? numeric.substr(numeric.rfind(':') + 1) : numeric;
}

bool includes_host(const std::string& wide, const std::string& host) {
  return wide == host || wide == "::" || (wide == "0.0.0.0" && host.find(':') == std::string::npos);
}

}  // namespace

bool listeners_collide(const Address& one, const Address& other) {
  if (one.port == 0 || one.port != other.port) return false;
  const std::string first = numeric_host(one.host);
  const std::string second = numeric_host(other.host);
  return includes_host(first, second) || includes_host(second, first);
}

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
