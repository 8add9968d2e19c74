// Runs `baton topic publish`: sends the input's events and prints their offsets in input order.
#pragma once

#include <string>

#include "client/topics.h"
#include "programs/baton/kit/runtime.h"
#include "programs/baton/produce/input_rest.h"
#include "programs/baton/produce/task_source.h"

namespace baton::commands {

struct PublishFlags {
  std::string topic;
  client::NewEvent event;  // the defaults
  TaskInput input;
  bool whole_files = false;
  bool json_lines = false;
  bool exact_lines = false;
  const CLI::App* command = nullptr;
};

// Returns the exit code.
int run_publish(CommonOptions common, const PublishFlags& flags);

std::string published_line(const std::string& topic, Offset offset, OutputFormat format);

// Returns the status to report for an unknown outcome. A refusal would say that nothing was written.
Status as_unknown(const Status& why);

}  // namespace baton::commands
