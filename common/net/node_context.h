// NodeContext: a daemon's environment. Nodes use no globals, so `baton dev` and the simulator can
// run many of them in one process.
#pragma once

#include <cstdint>

#include "common/base/ids.h"
#include "common/base/log_workers.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/net/transport.h"

namespace leveldb {
class Env;
}  // namespace leveldb

namespace baton {

// All referenced objects must outlive the node.
struct NodeContext {
  Loop& loop;
  Worker& worker;  // the storage thread
  Transport& transport;
  leveldb::Env& env;  // every file operation
  Logger& logger;
  std::uint64_t seed = 0;  // seeds the node's random numbers
  // A thread for slow, optional work. If null, that work is skipped.
  Worker* background = nullptr;
  // The machine's boot id, or zero if unknown. Processes with the same boot id can compare their
  // monotonic clocks.
  Uuid boot{};
  LogWorkers log_workers{};
};

}  // namespace baton
