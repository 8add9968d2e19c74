// SimAgent: a machine that runs the real Agent with simulated programs and a simulated load, and
// writes down what they do. Its name stays the same over restarts, but its profile may change.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "agent/agent.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/cluster/sim_program.h"

namespace baton::sim {

// Gives a task a type and labels according to the plan.
void wish_needs(const AgentPlan& plan, TaskOptions& options, Random& random);

class SimAgent final : public SimClient, private agent::Machine {
 public:
  // A run needs one agent that `serves_all`, so that every task can end.
  SimAgent(SimWorld& world, std::string host, std::vector<std::string> managers, bool serves_all);
  ~SimAgent() override { shut_down(); }

  // Like SIGTERM: the first drains the agent, the second ends it. It is then started again.
  void terminate();
  // Keeps the load over the agent's threshold for a while.
  void strain(Duration length) { strained_until_ = world_.scheduler.now() + length; }
  [[nodiscard]] bool idle() const { return up() && signals_ == 0 && agent_->running() == 0; }
  [[nodiscard]] bool in_first_life() const { return up() && !has_died_; }

 private:
  [[nodiscard]] std::string client_name() const override { return host(); }
  void on_start() override;
  void on_gone() override;
  Result<std::unique_ptr<agent::Program>> start(const client::Delivery& task,
                                                agent::ProgramEvents events) override;
  agent::MachineLoad load() override;

  agent::AgentOptions draw_options();
  void on_saved(const client::Claim& claim, const client::Progress& progress);
  client::OperationCallback on_ending(const client::Claim& claim, agent::Ending ending,
                                      const std::string& text);

  const bool serves_all_;
  bool has_died_ = false;
  SimTime strained_until_{};
  // The rest belongs to one life.
  AgentProfile profile_;
  std::uint64_t process_ = 0;
  std::uint32_t signals_ = 0;
  std::map<Token, ProgramNotes> notes_;
  std::unique_ptr<agent::Agent> agent_;
};

}  // namespace baton::sim
