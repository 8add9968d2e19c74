// Chooses the address that this manager registers with the ledger, and that peers and clients use.
// The first rule that applies wins:
//
// 1. The --advertise address.
// 2. The --listen address, unless it is a wildcard such as 0.0.0.0.
// 3. The address that the center sees, unless it is loopback.
// 4. The machine's only external address (own_hosts.h), or loopback if it has none.
//
// If rule 4 finds several addresses, the user must choose one with --advertise.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/net/transport.h"

namespace baton::manager {

struct AddressFacts {
  Address listen;  // Contains the port that was actually bound.
  std::optional<Address> advertise;
  std::vector<std::string> hosts;  // This machine's addresses, without loopback.
  std::string seen_host;           // The host that the center sees; empty if unknown.
};

// Returns invalid_argument if the address is a wildcard or has no port.
Status check_advertise(const Address& advertise);

// Returns true if own_address() does not depend on the center.
bool is_known_at_start(const AddressFacts& facts);

// Returns conflict, with advice for the user, if the address is ambiguous.
Result<Address> own_address(const AddressFacts& facts);

}  // namespace baton::manager
