#include "center/service/peers.h"

#include "common/base/limits.h"
#include "common/base/text/duration_text.h"

namespace baton::center {
namespace {

Status bad_peers(const std::string& why) {
  return {ErrorCode::kInvalidArgument, "--peers: " + why};
}

std::string trimmed(const std::string& text) {
  const std::size_t first = text.find_first_not_of(" \t");
  return first == std::string::npos ? ""
                                    : text.substr(first, text.find_last_not_of(" \t") + 1 - first);
}

}  // namespace

Result<Peers> parse_peers(const std::vector<std::string>& items, const std::string& own_name) {
  if (items.size() > kCentersMax)
    return bad_peers("at most " + std::to_string(kCentersMax) + " centers");
  Peers peers;
  for (const std::string& item : items) {
    const std::size_t equals = item.find('=');
    if (equals == std::string::npos || item.find_first_of("=/;", equals + 1) != std::string::npos)
      return bad_peers("'" + item.substr(0, 200) +
                       "' is not NAME=HOST:PORT; commas part the centers");
    const std::string name = trimmed(item.substr(0, equals));
    if (const Status valid = validate_center_name(name); !valid.ok())
      return bad_peers(valid.message());
    const Result<Address> address = parse_center_address(trimmed(item.substr(equals + 1)));
    if (!address.ok()) return bad_peers(address.status().message());
    for (const auto& [other, taken] : peers) {
      if (other == name) return bad_peers(name + " is named twice");
      if (taken == address.value())
        return bad_peers(
            std::string(other).append(" and ").append(name).append(" have the same address"));
    }
    peers[name] = address.value();
  }
  if (!peers.empty() && !peers.contains(own_name))
    return bad_peers("it must also name this center, whose --name is " + own_name);
  return peers;
}

}  // namespace baton::center
