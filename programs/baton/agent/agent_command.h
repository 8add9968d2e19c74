// One run of `baton agent`: connects an Agent with its Host, the signals and the log.
#pragma once

#include <optional>
#include <string>

#include "agent/agent_options.h"
#include "agent/host/host.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

struct AgentSetup {
  std::string name;
  agent::AgentOptions agent;
  agent::HostOptions host;
  std::optional<Millis> drain;  // If unset, a drain takes as long as its tasks.
  LogOptions log;
};

// Returns the exit code.
int run_agent(const AgentSetup& setup, CommonOptions common);

}  // namespace baton::commands
