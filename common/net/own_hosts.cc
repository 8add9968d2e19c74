#include "common/net/own_hosts.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <memory>
#include <sstream>
#include <utility>

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace baton {
namespace {

std::string host_of(const sockaddr& address, socklen_t bytes) {
  std::array<char, NI_MAXHOST> text{};
  const int failed =
      ::getnameinfo(&address, bytes, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return failed != 0 ? std::string() : std::string(text.data());
}

bool is_link_local(const std::string& host) {
  return host.starts_with("169.254.") || host.starts_with("fe80:");
}

struct OwnHost {
  std::string interface;
  std::string host;
};

}  // namespace

std::string default_interface(std::istream& routes) {
  std::string line;
  std::getline(routes, line);  // skip the header
  while (std::getline(routes, line)) {
    std::istringstream fields(line);
    std::string interface;
    std::string destination;
    if (fields >> interface >> destination && destination == "00000000") return interface;
  }
  return "";
}

std::vector<std::string> own_hosts() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> all(first, ::freeifaddrs);
  std::vector<OwnHost> ipv4;
  std::vector<OwnHost> ipv6;
  for (const ifaddrs* at = first; at != nullptr; at = at->ifa_next) {
    // A bridge without members is up but not running.
    const bool runs = (at->ifa_flags & IFF_UP) != 0 && (at->ifa_flags & IFF_RUNNING) != 0;
    if (at->ifa_addr == nullptr || !runs || (at->ifa_flags & IFF_LOOPBACK) != 0) continue;
    const bool is_ipv4 = at->ifa_addr->sa_family == AF_INET;
    if (!is_ipv4 && at->ifa_addr->sa_family != AF_INET6) continue;
    std::string host = host_of(*at->ifa_addr, is_ipv4 ? sizeof(sockaddr_in) : sizeof(sockaddr_in6));
    if (host.empty() || is_link_local(host)) continue;
    (is_ipv4 ? ipv4 : ipv6).push_back({at->ifa_name, std::move(host)});
  }
  std::ifstream routes("/proc/net/route");
  const std::string outside = default_interface(routes);
  const auto main = std::ranges::find(ipv4, outside, &OwnHost::interface);
  if (main != ipv4.end()) return {main->host};
  std::vector<std::string> hosts;
  for (const OwnHost& own : ipv4.empty() ? ipv6 : ipv4) hosts.push_back(own.host);
  return hosts;
}

}  // namespace baton
