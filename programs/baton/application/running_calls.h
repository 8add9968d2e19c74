// RunningCalls: the table of running calls below a list of workers or agents on a terminal.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "programs/baton/kit/query.h"

namespace baton::commands {

class RunningCalls {
 public:
  void add(const client::ConsumerInfo& worker);
  // Prints the table if a person is reading and a task has a type, and finishes the query.
  void print_and_finish(Query& query) &&;

 private:
  struct Running {
    std::string worker;
    client::HeldTask task;
  };

  std::vector<Running> shown_;
  std::uint64_t claims_ = 0;
};

}  // namespace baton::commands
