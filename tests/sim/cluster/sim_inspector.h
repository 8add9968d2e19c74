// SimInspector: queries the final state of tasks at the end of a run, through its own client.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/admin.h"
#include "tests/sim/cluster/sim_client.h"

namespace baton::sim {

class SimInspector final : public SimClient {
 public:
  using SimClient::SimClient;
  ~SimInspector() override { shut_down(); }

  // Polls these tasks every second until they finish. REQUIRES: all_finished(), except on the first
  // call.
  void watch(std::vector<TaskId> tasks);
  // Stops polling the tasks that are not among these, which must be sorted.
  void keep_only(const std::vector<TaskId>& tasks);
  // Returns true if every task is in a state that will not change by itself.
  [[nodiscard]] bool all_finished() const {
    return watching_ && open_.empty() && results_awaited_ == 0;
  }
  // Asks the cluster to explain some unfinished tasks and reports the answers as failures.
  void explain_open();
  // Records the remaining observations.
  void note_states();

 private:
  void on_start() override {}
  void on_gone() override {}
  [[nodiscard]] bool is_end(client::TaskState state) const;
  void ask_again();
  void ask_next();
  // Writes the answer into the history.
  void note_look(std::uint64_t operation, const Result<client::TaskInfo>& answer);
  void learn(TaskId task, const Result<client::TaskInfo>& answer);
  void look_at_result(TaskId task, const client::TaskInfo& info);
  // Records which attempts timed out according to the ledger, and after how long.
  void look_at_attempts(TaskId task);
  void read_next_history();
  // Checks that no queue keeps more finished tasks than allowed.
  void look_at_queues();
  // Checks that waiting for a finished task returns at once.
  void wait_for_end(TaskId task, client::TaskState end);

  bool watching_ = false;
  std::map<TaskId, check::FinalState> states_;
  std::map<TaskId, std::uint64_t> expiries_;
  std::set<TaskId> open_;            // not finished as of the last answer
  std::vector<TaskId> to_ask_;       // in this round
  std::size_t unanswered_ = 0;       // of this round
  std::size_t results_awaited_ = 0;  // Includes waits for a task's end.
  std::deque<TaskId> histories_;     // to be read; the first one is being read
};

}  // namespace baton::sim
