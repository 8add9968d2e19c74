#include "client/environment.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <utility>

#include "common/base/text/utf8.h"
#include "common/net/tls/secret.h"

namespace baton::client {

void Environment::spread() {
  known.spreads = known.learns = true;
  shuffle(managers, random);
}

ChannelOptions Environment::channel_options(std::size_t first) {
  ChannelOptions options = task_channel_options(first);
  options.needs_no_shard = true;
  return options;
}

ChannelOptions Environment::task_channel_options(std::size_t first) {
  ChannelOptions options;
  for (std::size_t i = 0; i < managers.size(); ++i) {
    options.addresses.push_back(managers[(first + i) % managers.size()]);
  }
  options.connect_timeout = connect_timeout;
  options.next_address_after = std::chrono::milliseconds(500);
  options.on_silent = on_silent;
  options.software = "baton client";
  options.what = "manager";
  options.secret = secret;
  options.detours = std::make_shared<ManagerSearch>(loop, random, managers, known);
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

Result<std::function<std::string()>> secret_source(const ClientOptions& options) {
  using Source = std::function<std::string()>;
  if (!options.secret.empty()) {
    BATON_ASSIGN_OR_RETURN(std::string secret, parse_secret(options.secret));
    return Source([secret = std::move(secret)] { return secret; });
  }
  if (options.secret_file.empty()) return Source();
  BATON_ASSIGN_OR_RETURN(std::string first, read_secret_file(options.secret_file));
  std::error_code error;  // The program may change its working directory later.
  return Source([path = std::filesystem::absolute(options.secret_file, error).string(),
                 last = std::make_shared<std::string>(std::move(first))] {
    if (std::error_code ignored; !std::filesystem::is_regular_file(path, ignored)) return *last;
    if (const Result<std::string> read = read_secret_file(path); read.ok()) *last = read.value();
    return *last;
  });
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
