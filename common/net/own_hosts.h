// The addresses of this machine.
#pragma once

#include <istream>
#include <string>
#include <vector>

namespace baton {

// Returns the addresses at which other machines may reach this one: those of running interfaces,
// excluding loopback and link-local ones. If an interface has the default route, returns only its
// address, which leaves out container and VM bridges. Returns IPv6 addresses only if there is no
// IPv4 one, and an empty list on error.
std::vector<std::string> own_hosts();

// Returns the interface of the default route in `routes` (/proc/net/route), or an empty string.
std::string default_interface(std::istream& routes);

}  // namespace baton
