// SimAgentInspector: at the end of a run, copies into the AgentBook the log of every task that an
// agent ran, and the history of every task that may have migrated.
#pragma once

#include <set>

#include "client/admin.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

class SimAgentInspector final : public SimClient {
 public:
  using SimClient::SimClient;
  ~SimAgentInspector() override { shut_down(); }

  [[nodiscard]] bool finished() const { return finished_; }

 private:
  void on_start() override;
  void on_gone() override {}
  // Each of these leads to the next, because a center reads one history at a time.
  void read_next_task();
  void read_log(const client::TaskInfo& info);
  void read_history(const client::TaskInfo& info);
  void skip(TaskId task, const Status& why);
  void count_moves(const check::TaskTrail& trail);

  std::set<TaskId> unread_;
  std::set<TaskId> moved_;
  std::set<Token> asked_;  // The claims that the operator wanted to migrate.
  bool finished_ = false;
  int rereads_ = 0;  // Of the current log.
};

}  // namespace baton::sim
