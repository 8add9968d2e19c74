// SimAgentOperator: migrates tasks, drains and overloads agents, changes strategies and reads logs
// according to the plan. It also kills agents in the middle of a migration, which random faults
// seldom do. After healing it recovers every agent.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/admin.h"
#include "tests/sim/cluster/sim_agent.h"

namespace baton::sim {

class SimAgentOperator final : public SimClient {
 public:
  SimAgentOperator(SimWorld& world, std::vector<std::string> managers,
                   std::vector<SimAgent*> agents);
  ~SimAgentOperator() override { shut_down(); }

  // Returns true if, after healing, all agents are idle and the ledger lists them so.
  [[nodiscard]] bool all_idle() const;

 private:
  void on_start() override;
  void on_gone() override {}
  void take_turn();
  void set_strategy(std::uint64_t queue);
  void migrate(Token token, bool now);
  // Forces the migration once the program is being stopped, so that it races with the hand-over.
  void lose_patience(Token token);
  void kill_soon(const std::string& name, const char* event);
  void close(SimAgent& agent, AgentAction action);
  void recover(const std::string& name);
  void recover_all();
  void terminate(SimAgent& agent);
  void read_log();

  SimAgent& any_agent() { return *agents_[random_.below(agents_.size())]; }
  // Returns the token of a running or recent program. It is unset if there is none.
  Token any_claim();

  const std::vector<SimAgent*> agents_;
  std::set<std::string> recovered_;  // A copy of that request may arrive at any later time.
  bool listed_idle_ = false;
};

}  // namespace baton::sim
