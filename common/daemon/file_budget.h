// How the files that a process may have open are shared between the connections and the stores of
// its nodes.
//
// A store that gets no file when it needs one has failed, and its daemon ends (I15). So room for it
// is kept, and connections get what is left: those beyond it are refused, which clients survive.
#pragma once

#include <cstddef>

#include "common/base/logger.h"

namespace baton {

struct FileBudget {
  std::size_t files_max = 0;    // what the system allows the process
  std::size_t connections = 0;  // of each node, with a finished handshake: what was wanted, or less
  std::size_t handshakes = 0;   // of each node, unfinished ones
  std::size_t sockets = 0;  // of each node in all, with those that are closing or lead to others
  std::size_t tables = 0;   // that all stores together keep open
  std::size_t door_connections = 0;  // over HTTP, of the whole process: what was wanted, or less
  std::size_t door_sockets = 0;      // with those that are being refused; beside `sockets`
};

// `door_wanted` 0: there is no door. Where files are too few for all, it gets half of a node's.
FileBudget share_files(std::size_t files_max, std::size_t nodes, std::size_t connections_wanted,
                       std::size_t door_wanted = 0);

// Raises the limit of this process as far as it may, shares it, and tells the stores. Once, before
// the first store is opened.
FileBudget claim_files(std::size_t nodes, std::size_t connections_wanted,
                       std::size_t door_wanted = 0);

// Says what was lowered, and why.
void warn_of_few_files(const FileBudget& budget, std::size_t connections_wanted, Logger& logger);

}  // namespace baton
