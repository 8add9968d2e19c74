// Peers: the centers that --peers names, with their addresses, and how long they wait for a leader.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/net/transport.h"

namespace baton::center {

using Peers = std::map<std::string, Address>;

// Parses items of the form NAME=HOST:PORT. Fails with invalid_argument, also for a name or an address
// that occurs twice, and if there are items but none for `own_name`.
Result<Peers> parse_peers(const std::vector<std::string>& items, const std::string& own_name);

}  // namespace baton::center
