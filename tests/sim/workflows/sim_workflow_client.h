// SimWorkflowClient: a program that produces tasks and writes them into the WorkflowBook.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/workflows/workflow_book.h"
#include "tests/support/draw.h"

namespace baton::sim {

class SimWorkflowClient : public SimClient {
 public:
  SimWorkflowClient(SimWorld& world, WorkflowBook& book, std::string host,
                    std::vector<std::string> managers)
      : SimClient(world, std::move(host), std::move(managers)), book_(book) {}

  [[nodiscard]] bool is_answered() const { return unanswered_ == 0; }

 protected:
  static constexpr Millis kRequestLimit{5000};

  void produce(const std::string& queue, std::string payload, TaskOptions options,
               const client::ProduceCallback& done = {}) {
    if (!producer_) {
      producer_ = client().make_producer(
          {.timeout = world_.plan.produce_timeout, .backpressure = client::Backpressure::kRefuse});
    }
    options.name = queue + "-" + std::to_string(book_.produces.size());
    BookedProduce& booked = book_.produces[options.name] = {queue, options, {}};
    unanswered_++;
    producer_->produce(queue, std::move(payload), std::move(options),
                       [this, &booked, done](const client::ProduceOutcome& outcome) {
                         unanswered_--;
                         booked.outcome = outcome;
                         if (done) done(outcome);
                       });
  }
  void on_gone() override {
    producer_.reset();
    unanswered_ = 0;
  }
  Millis millis_up_to(Duration max) { return std::chrono::ceil<Millis>(up_to(random_, max)); }

  WorkflowBook& book_;

 private:
  std::unique_ptr<client::Producer> producer_;
  std::uint64_t unanswered_ = 0;
};

}  // namespace baton::sim
