// Runs `baton produce`: sends the input's tasks to the cluster and prints their ids in input order.
#pragma once

#include <string>

#include "programs/baton/kit/runtime.h"
#include "programs/baton/produce/task_source.h"

namespace CLI {
class App;
}  // namespace CLI

namespace baton::commands {

struct ProduceOptions {
  std::string queue;
  TaskInput input;
  bool file_per_task = false;
  bool json_lines = false;
  bool exact_lines = false;
  TaskOptions task;  // Applied to every task.
  bool child = false;
  Millis wait{0};
  bool waits = false;  // Whether --wait is given.
  const CLI::App* command = nullptr;
};

inline constexpr char kOneKeyOnly[] =
    "--key names one task, but the input has more; use --json-lines to give each its own key";

// Returns the exit code.
int run_produce(CommonOptions common, const ProduceOptions& options);

}  // namespace baton::commands
