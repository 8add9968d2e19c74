// SimScheduleWorker: works on the runs of schedules. Until the healing, some take seconds and some die.
#pragma once

#include <map>
#include <memory>

#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/schedules/schedule_book.h"
#include "tests/support/draw.h"

namespace baton::sim {

class SimScheduleWorker final : public SimClient {
 public:
  using SimClient::SimClient;
  ~SimScheduleWorker() override { shut_down(); }

 private:
  void on_start() override {
    const auto on_task = [this](const client::Claim& claim) {
      const client::Delivery& task = claim.delivery();
      if (task.payload != task.options.type)
        world_.fail("S1 a run has another's payload", task.task);
      claims_.emplace(task.token, claim);
      loop().call_after(up_to(random_, is_unlucky() ? 4s : 5ms),
                        [this, token = task.token] { end(token); });
    };
    const auto lease = std::chrono::ceil<Millis>(world_.plan.lease);
    consumer_ = client()
                    .make_consumer({.queues = kScheduledQueues, .lease = lease, .concurrency = 32},
                                   {.on_task = on_task})
                    .value();
  }
  void on_gone() override {
    consumer_.reset();
    claims_.clear();
  }
  void end(Token token) {
    const client::Claim claim = claims_.extract(token).mapped();
    is_unlucky() ? claim.nack("failed", {.dead = random_.one_in(2)}, {}) : claim.ack();
  }
  bool is_unlucky() { return !world_.healed && random_.one_in(4); }

  std::unique_ptr<client::Consumer> consumer_;
  std::map<Token, client::Claim> claims_;
};

}  // namespace baton::sim
