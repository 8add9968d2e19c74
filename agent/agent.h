// Agent: claims tasks, runs their programs on a Machine, reports its load and obeys the ledger's
// orders. Attempt has the decisions about a single claim.
//
// Neither touches a process, file or clock, so the simulation runs them as they are. Programs keep
// running while the cluster is unreachable, and are stopped when it says that their claim is lost.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "agent/agent_options.h"
#include "agent/exec/output_limits.h"
#include "agent/machine.h"
#include "agent/overload_rule.h"
#include "client/client.h"
#include "common/base/logger.h"
#include "common/base/loop.h"

namespace baton::agent {

class Attempt;

// The referenced objects must outlive the agent.
struct AgentContext {
  Loop& loop;
  client::Client& client;  // Embedded in `loop`. Its name is the agent's name.
  Machine& machine;
  Logger& logger;
};

class Agent {
 public:
  Agent(AgentContext context, AgentOptions options, AgentEvents events);
  // Like a crash: destroys the programs and leaves their claims to expire.
  ~Agent();
  Agent(const Agent&) = delete;
  Agent& operator=(const Agent&) = delete;

  // Returns invalid_argument if an option is out of range. Must succeed before the calls below.
  Status start();
  // Takes no more tasks, and ends when the running ones have finished or were handed over.
  void drain();
  // Stops the programs, releases their tasks and ends.
  void end();
  [[nodiscard]] std::size_t running() const { return attempts_.size(); }

 private:
  void on_task(client::Claim claim);
  void on_over(Token token);
  void on_orders(const AgentOrders& orders);
  AgentLoad measure_load();

  const AgentContext context_;
  const AgentOptions options_;
  const AgentEvents events_;
  exec::OutputLimits result_limits_;
  OverloadRule overload_;
  AgentOrders orders_;
  bool ready_ = false;
  bool stopping_ = false;
  Status
      refusal_;  // Has ended the consumer while programs ran, and is told once they have stopped.
  std::map<Token, std::shared_ptr<Attempt>> attempts_;
  std::unique_ptr<client::Consumer> consumer_;
};

}  // namespace baton::agent
