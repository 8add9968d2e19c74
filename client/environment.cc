#include "client/environment.h"

#include <algorithm>
#include <utility>

#include "common/base/text/utf8.h"

namespace baton::client {

ChannelOptions Environment::channel_options(std::size_t first) const {
  ChannelOptions options;
  for (std::size_t i = 0; i < managers.size(); ++i) {
    options.addresses.push_back(managers[(first + i) % managers.size()]);
  }
  options.connect_timeout = connect_timeout;
  options.software = "baton client";
  options.what = "manager";
  return options;
}

Result<std::vector<Address>> manager_addresses(const std::vector<std::string>& managers) {
  if (managers.empty()) return Status(ErrorCode::kInvalidArgument, "no manager is given");
  std::vector<Address> addresses;
  for (const std::string& manager : managers) {
    BATON_ASSIGN_OR_RETURN(Address address, parse_address(manager));
    addresses.push_back(std::move(address));
  }
  return addresses;
}

std::string attachable_name(std::string name) {
  for (std::size_t at = 0; at < name.size();) {
    const std::size_t length = utf8_length(std::string_view(name).substr(at));
    if (length == 0) name[at] = '?';
    at += std::max<std::size_t>(length, 1);
  }
  return std::string(utf8_cut(name, kConsumerNameBytesMax));
}

Status manager_too_old(const Need& need) {
  // A manager withholds this feature while its center or the level lacks it.
  if (need.feature == kAgents) {
    return {ErrorCode::kUnsupportedVersion,
            "the manager or the center is too old for agents, labels, strategies and logs: upgrade "
            "them, then run `baton center finalize`"};
  }
  return {ErrorCode::kUnsupportedVersion,
          "the manager is too old for " + std::string(need.what) + ": upgrade it"};
}

}  // namespace baton::client
