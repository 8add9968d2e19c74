// SimInboxUser: starts workflows with an inbox, and sends them messages, signals and requests to cancel.
//
// After the healing it starts none, and sends messages until all have ended.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/workflows/sim_workflow_client.h"

namespace baton::sim {

class SimInboxUser final : public SimWorkflowClient {
 public:
  using SimWorkflowClient::SimWorkflowClient;
  ~SimInboxUser() override { shut_down(); }

 private:
  void on_start() override { take_turn(); }
  void take_turn();
  void start_workflow(const std::string& key, const client::ProduceCallback& done = {});
  // Sends a message to the workflow with this key, and starts one if none can read it. `refused_by`
  // has answered the last try with a conflict.
  void send_by_key(const std::string& key, TaskId refused_by = {});
  void send(TaskId task, const std::string& key = {});
  void repeat(TaskId task, BookedMessage& sent, const std::string& key);
  void request_cancel(TaskId task);
};

}  // namespace baton::sim
