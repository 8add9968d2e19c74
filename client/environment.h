// Environment: what every engine of one client shares. Lives on the client's loop and outlives
// them.
#pragma once

#include <string>
#include <vector>

#include "client/metrics.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/net/channel.h"
#include "common/net/transport.h"

namespace baton::client {

struct Environment {
  Loop& loop;
  Transport& transport;
  Logger& logger;
  std::vector<Address> managers;  // in order of preference, at least one
  std::string name;
  Duration connect_timeout;
  Duration answer_timeout;
  Random random;
  ClientMetrics metrics;

  // What all channels to managers have in common; `first` is the manager to begin with.
  [[nodiscard]] ChannelOptions channel_options(std::size_t first = 0) const;
};

// invalid_argument: there is none, or one is no address.
Result<std::vector<Address>> manager_addresses(const std::vector<std::string>& managers);
// What an attach may carry of a name: whole characters, and a '?' for each byte that is of none.
std::string attachable_name(std::string name);
// The refusal of something that needs a feature which the manager lacks.
Status manager_too_old(const std::string& what);

}  // namespace baton::client
