// Environment: the state that all engines of one client share. It is used only on the client's loop
// and outlives the engines.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/manager_search.h"
#include "client/metrics.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/compat/needs.h"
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
  std::function<std::string()> secret = {};            // See ChannelOptions.
  std::function<void(const Address&)> on_silent = {};  // Likewise.
  KnownManagers known = {};

  // Returns the options for a channel that tries managers[first] first.
  [[nodiscard]] ChannelOptions channel_options(std::size_t first = 0);
  // The same for a channel that produces or consumes.
  [[nodiscard]] ChannelOptions task_channel_options(std::size_t first = 0);
  // Call it before the first channel is made. See ClientOptions::spread.
  void spread();
  [[nodiscard]] bool has_other_managers() const {
    return managers.size() + known.learnt.size() > 1;
  }
};

// Parses the addresses. Returns invalid_argument if the list is empty or an address is malformed.
Result<std::vector<Address>> manager_addresses(const std::vector<std::string>& managers);
// Returns an empty function if the options have no secret, and invalid_argument for a malformed one.
Result<std::function<std::string()>> secret_source(const ClientOptions& options);
// Makes a name valid for ATTACH: replaces each invalid UTF-8 byte with '?' and truncates the name
// at a character boundary.
std::string attachable_name(std::string name);
// Returns the error for a request that needs a feature which the manager lacks.
Status manager_too_old(const Need& need);

}  // namespace baton::client
