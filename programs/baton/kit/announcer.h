// Announcer: tells the cluster every 10 s what this worker is, for `baton worker ls`.
//
// It has a client of its own, so its retries delay no other request, and it ignores every error.
// The library sends nothing to a manager that is too old.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "common/base/application_values.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

// Returns the name of this machine, as harmless text.
std::string host_name();

class Announcer {
 public:
  explicit Announcer(Runtime& runtime) : runtime_(runtime) {}

  // The first announcement follows after a second, so that a short run opens no further connection.
  void start(std::string name, std::size_t concurrency, std::vector<client::ServedQueue> queues);
  // Says that the worker is leaving, and finishes the run with `exit_code` within 20 ms.
  void leave_and_finish(int exit_code);

 private:
  void announce();

  Runtime& runtime_;
  std::unique_ptr<client::Client> client_;
  std::string name_;
  client::WorkerProfile profile_;
  Loop::TimerId timer_ = 0;
  bool has_announced_ = false;
};

}  // namespace baton::commands
