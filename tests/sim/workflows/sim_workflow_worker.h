// SimWorkflowWorker: runs workflows step by step, and acks the other tasks of their run.
//
// A workflow's payload is a list of WorkflowSteps. The worker learns where to go on from the checkpoint
// alone, and takes a new claim to mean that the saved wait is over.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/workflows/sim_workflow_client.h"

namespace baton::sim {

enum class WorkflowStep : char {
  kWork = 'w',  // It first reads the results of the children that the step before it made.
  kSleep = 'z',
  kWait = 's',
  kTimedWait = 't',
  kGather = 'g',
};

class SimWorkflowWorker final : public SimWorkflowClient {
 public:
  using SimWorkflowClient::SimWorkflowClient;
  ~SimWorkflowWorker() override { shut_down(); }

 private:
  // It does one thing at a time, so nothing refers to it once its claim has ended.
  struct Job {
    client::Claim claim;
    BookedClaim& booked;
    std::size_t position = 0;
    std::vector<TaskId> unread = {};
    std::map<TaskId, std::string> results = {};
  };

  void on_start() override;
  void on_gone() override;
  void on_task(const client::Claim& claim);
  void go_on_later(Job& job);
  void go_on(Job& job);
  void read_result(Job& job);
  void save(Job& job);
  void gather(Job& job);
  void suspend(Job& job, client::SuspendOptions options);
  // Returns what to save when the current step is finished.
  client::Progress progress_of(const Job& job);
  // Forgets the job. The caller must end its claim.
  client::Claim end(Job& job);

  std::unique_ptr<client::Consumer> consumer_;
  std::map<Token, Job> jobs_;
};

}  // namespace baton::sim
