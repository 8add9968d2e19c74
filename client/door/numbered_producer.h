// NumberedProducer: produces for callers that number their tasks themselves, and so can repeat them at
// any manager without making a second task.
//
// It repeats a request only if its connection closes, and keeps nothing about a caller. For embedded
// clients only; this header is not installed.
// Each callback runs once, in a later turn of the loop, and must not destroy this object.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "client/embedded.h"

namespace baton::client {

struct ProducerNumbers {
  ProducerId producer;
  std::uint64_t resolved_below = 1;  // The caller will not send a lower number again.
  bool repeat = false;  // An earlier try may have stored the tasks, so the ledger must decide.
  bool from_handler = false;  // A running task sends them.
};

struct NumberedTask {
  std::uint64_t seq = 0;
  std::string queue;
  std::string payload;
  TaskOptions options;
  ProduceCallback done;  // kFailed means that this try has stored nothing.
};

class NumberedProducer {
 public:
  struct Options {
    Address manager;
    std::size_t payload_bytes_max = 0;  // that of the manager
    Duration timeout{};
    std::uint64_t seed = 0;
  };
  static std::unique_ptr<NumberedProducer> open(const EmbeddedContext& context, Options options);
  virtual ~NumberedProducer() = default;

  // The tasks reach the manager in their order. REQUIRES: at most 1,024, with valid names of queues.
  virtual void produce(const ProducerNumbers& numbers, std::vector<NumberedTask> tasks) = 0;
};

}  // namespace baton::client
