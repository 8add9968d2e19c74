// SimWorkflows: the operator of a run with workflows. It sets up their queues, books the center's feed,
// and owns the programs that meet faults.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/workflows/sim_workflow_client.h"

namespace baton::sim {

class SimWorkflows final : public SimClient {
 public:
  SimWorkflows(SimWorld& world, const SimCenters& centers,
               const std::vector<std::string>& managers);
  ~SimWorkflows() override { shut_down(); }

  // The caller starts them.
  [[nodiscard]] std::vector<SimClient*> programs() const;
  // Call it after every event.
  void look_after();
  // Lets every task end, and then fails the run for what the checkers find. `await` runs the world
  // until its argument holds, or returns false.
  void finish(const std::function<bool(const std::function<bool()>&)>& await);

 private:
  void on_start() override;
  void on_gone() override { reader_.reset(); }
  void set_up(const std::string& queue, const QueueChange& change);
  void on_event(const client::Event& event);
  // Returns a task that is confirmed or in the feed and has not ended, or no task.
  [[nodiscard]] TaskId open_task() const;
  // Books the pieces and the unread messages of a workflow that has ended.
  void read_end(TaskId task);

  const SimCenters& centers_;
  WorkflowBook book_;
  std::vector<std::unique_ptr<SimWorkflowClient>> programs_;
  std::unique_ptr<client::EventReader> reader_;
  std::size_t settings_open_ = 0;
  std::size_t ends_open_ = 0;
};

}  // namespace baton::sim
