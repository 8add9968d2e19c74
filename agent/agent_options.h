// How an Agent is set up, and what it tells its owner.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "agent/exec/run_result.h"
#include "agent/machine.h"
#include "client/consumer.h"

namespace baton::agent {

struct AgentOptions {
  std::vector<std::string> queues = {"default"};
  AgentProfile profile = {};
  MachineLoad overload_at = {};    // See OverloadRule.
  Millis time_limit{0};            // For one attempt. 0 means no limit.
  std::uint64_t output_limit = 0;  // For stdout and stderr together. 0 means no limit.
  std::string result_type = {};
  // From SIGTERM to SIGKILL. It is short because another agent may wait for the task, or run it.
  Millis kill_grace{1000};
};

// The operation with which the agent ends a claim.
enum class Ending : std::uint8_t {
  kAck,
  kNack,
  kRelease,
  kReleaseUnstarted,
  kHandOver,
  kTimeOut,
  kSuspend
};

// All are optional, and none may destroy the agent.
struct AgentEvents {
  // The ledger has accepted the agent for the first time.
  std::function<void()> on_ready = {};
  // The cluster has confirmed a save.
  std::function<void(const client::Claim&, const client::Progress&)> on_saved = {};
  // The agent is about to end a claim. `text` is the result of an ack or the reason of a nack or
  // timeout. The RunResult is empty but for an ack. The returned callback, if any, gets the answer.
  std::function<client::OperationCallback(const client::Claim&, Ending, const std::string& text,
                                          const exec::RunResult&)>
      on_ending = {};
  // Called after drain() or end(), or if the agent is refused. After a refusal, answers may follow.
  std::function<void(const Status&)> on_end = {};
};

}  // namespace baton::agent
