// Lets a daemon that starts before its network wait for the addresses that it listens on.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "common/net/transport.h"

namespace baton {

// Blocks until each host can be looked up, and is an address of this machine. Meanwhile `on_wait`
// hears of each new reason. Returns false if a signal ends the wait. REQUIRES: no SignalWatch exists.
bool await_own_addresses(
    const std::vector<Address>& addresses,
    const std::function<void(const Address&, const std::string& why)>& on_wait);

// Returns true if a process could not listen on both. It may look up their names.
bool listeners_collide(const Address& one, const Address& other);

}  // namespace baton
