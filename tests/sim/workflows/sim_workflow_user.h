// SimWorkflowUser: starts, signals and disturbs workflows, and produces tasks with `latest` or under a rate.
//
// After the healing it only redrives what is dead, and sends the signals that are not confirmed yet.
#pragma once

#include <string>

#include "tests/sim/workflows/sim_workflow_client.h"

namespace baton::sim {

class SimWorkflowUser final : public SimWorkflowClient {
 public:
  using SimWorkflowClient::SimWorkflowClient;
  ~SimWorkflowUser() override { shut_down(); }

 private:
  void on_start() override { take_turn(); }
  void take_turn();
  void start_workflow();
  void produce_latest();
  void produce_rated();
  void disturb();
  void tidy_up();
  void signal(TaskId task, const std::string& name);
  void act(TaskAction action, TaskId task);
};

}  // namespace baton::sim
