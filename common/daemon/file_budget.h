// Divides a process's file descriptors between the stores and connections of its nodes.
//
// A store that cannot open a file fails and takes its daemon down, whereas clients survive a
// refused connection. So the stores' share is reserved first, and connections get the rest.
#pragma once

#include <cstddef>

#include "common/base/logger.h"

namespace baton {

struct FileBudget {
  std::size_t files_max = 0;         // The process's descriptor limit.
  std::size_t connections = 0;       // Established connections per node; at most the number wanted.
  std::size_t handshakes = 0;        // Unfinished handshakes per node.
  std::size_t sockets = 0;           // All sockets per node, including closing and outgoing ones.
  std::size_t tables = 0;            // Open table files of all stores together.
  std::size_t door_connections = 0;  // HTTP connections per process; at most the number wanted.
  std::size_t door_sockets = 0;      // Includes those being refused. Not part of `sockets`.
};

// `door_wanted` is 0 if there is no door. If descriptors are scarce, the door gets half as many as
// a node.
FileBudget share_files(std::size_t files_max, std::size_t nodes, std::size_t connections_wanted,
                       std::size_t door_wanted = 0);

// Raises the descriptor limit to the hard limit, divides it and configures the stores. Call it
// once, before opening any store.
FileBudget claim_files(std::size_t nodes, std::size_t connections_wanted,
                       std::size_t door_wanted = 0);

// Logs that the connection limit was lowered to fit the file limit.
void warn_of_few_files(const FileBudget& budget, std::size_t connections_wanted, Logger& logger);

}  // namespace baton
