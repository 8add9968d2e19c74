#include "manager/service/own_address.h"

#include <algorithm>

namespace baton::manager {
namespace {

bool is_ipv6(const std::string& host) { return host.find(':') != std::string::npos; }

// A listener on 0.0.0.0 does not serve IPv6. An address with a zone (fe80::1%eth0) is meaningless
// on other machines.
bool serves(const Address& listen, const std::string& host) {
  return !host.empty() && host.find('%') == std::string::npos &&
         (is_ipv6(listen.host) || !is_ipv6(host));
}

}  // namespace

Status check_advertise(const Address& advertise) {
  if (!advertise.is_any() && advertise.port != 0) return {};
  return Status(
      ErrorCode::kInvalidArgument,
      "--advertise " + advertise.to_string() +
          " is not an address that others can connect to: give the name or address of this "
          "machine, and the port");
}

bool is_known_at_start(const AddressFacts& facts) {
  return facts.advertise.has_value() || !facts.listen.is_any();
}

Result<Address> own_address(const AddressFacts& facts) {
  if (facts.advertise) return *facts.advertise;
  if (!facts.listen.is_any()) return facts.listen;
  const Address seen{facts.seen_host, facts.listen.port};
  if (serves(facts.listen, seen.host) && !seen.is_loopback()) return seen;

  std::vector<std::string> hosts;
  std::copy_if(facts.hosts.begin(), facts.hosts.end(), std::back_inserter(hosts),
               [&facts](const std::string& host) { return serves(facts.listen, host); });
  if (hosts.empty()) return Address{"127.0.0.1", facts.listen.port};
  if (hosts.size() == 1) return Address{hosts.front(), facts.listen.port};
  std::string listed;
  for (const std::string& host : hosts) listed += (listed.empty() ? "" : ", ") + host;
  return Status(ErrorCode::kConflict,
                "--listen " + facts.listen.to_string() +
                    " leaves this manager's address ambiguous, because the center is on the same "
                    "machine and the machine has several addresses (" +
                    listed + "): pass --advertise HOST:PORT");
}

}  // namespace baton::manager
