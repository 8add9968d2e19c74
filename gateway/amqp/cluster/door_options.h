// The settings of an AMQP door, what it needs from its manager, and what it counts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "common/access/catalog_access.h"
#include "common/access/gate.h"
#include "gateway/amqp/cluster/drops.h"
#include "gateway/own_manager.h"

namespace baton::amqp {

// The referenced objects must outlive the door.
struct DoorOptions {
  OwnManager manager;
  Gate& gate;
  CatalogAccess& catalog;
  std::vector<std::string> vhosts = {};  // besides "/"
  std::size_t connections_max = 4096;
  // Each takes a connection of the manager, which others need too.
  std::size_t receivers_max = 5000;
  std::string version = {};  // told to clients
};

struct DoorCounts {
  std::size_t connections = 0;
  std::size_t channels = 0;
  std::size_t consumers = 0;
  std::uint64_t published = 0;   // messages that are durable in all of their queues
  std::uint64_t unroutable = 0;  // that reached none
  std::uint64_t failed = 0;      // that were rejected, or whose outcome is unknown
  std::uint64_t delivered = 0;
  std::uint64_t late_acks = 0;  // Their claim was over, so the message is delivered again.
  std::uint64_t dead_letters = 0;
  DropCounts dropped{};
  std::uint64_t errors = 0;  // that closed a channel or a connection
};

}  // namespace baton::amqp
