// SimInboxWorker: runs workflows with pieces and an inbox, one at a time, with the claims of a door.
//
// A workflow receives as many messages as its payload says, and each further one up to the last with
// `starts`. The worker learns where to go on from the pieces alone.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/bearer/bearer_claims.h"
#include "tests/sim/workflows/sim_workflow_client.h"

namespace baton::sim {

class SimInboxWorker final : public SimWorkflowClient {
 public:
  SimInboxWorker(SimWorld& world, WorkflowBook& book, std::string host,
                 const std::vector<std::string>& managers)
      : SimWorkflowClient(world, book, std::move(host), managers), doors_(managers) {}
  ~SimInboxWorker() override { shut_down(); }

 private:
  struct Save {
    client::ShownClaim claim;
    client::Progress progress;
  };

  void on_start() override;
  void on_gone() override;
  void take();
  void begin(const client::Delivery& delivery);
  void doubt_loss(const Status& loss);
  void go_on_later();
  void go_on();
  void read_news();
  // Adds a line to the journal, and books and returns the save that does the same.
  Save add_step(const std::string& step, WorkflowOptions options = {});
  void save(const Save& sent);
  void suspend(Save sent);
  void ack();
  void release();
  // Returns a callback that takes the next task.
  client::OperationCallback then_take();

  std::vector<std::string> doors_;
  std::unique_ptr<client::BearerClaims> bearer_;
  // These belong to the current claim.
  client::ShownClaim claim_;
  InboxClaim* booked_ = nullptr;
  InboxReading known_;  // with the claim's own saves
  std::size_t wanted_ = 0;
  Save first_save_;
};

}  // namespace baton::sim
