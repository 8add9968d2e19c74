// Delivery: sends the rows of one batch in their order, and collects the outcomes.
//
// It has a producer to itself, because a full queue pauses a whole producer. It gives up on all open
// rows at once, by destroying that producer. If the producer gave up on them one by one, a row could
// overtake an earlier one with its ordering key.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/producer.h"
#include "common/base/loop.h"
#include "common/base/status.h"
#include "common/base/time.h"
#include "programs/baton/outbox/tables.h"

namespace baton::outbox {

class Delivery {
 public:
  static constexpr Duration kTimeLimit = std::chrono::seconds(20);

  // The producer's timeout must be longer than kTimeLimit. `on_end` runs once, never inside this call,
  // and is ok if every row has an outcome. After the destructor nothing is sent or called.
  // `on_most_done` runs when only the last rows of a large batch are open, perhaps inside this call.
  Delivery(Loop& loop, std::unique_ptr<client::Producer> producer, const std::string& queue,
           std::vector<Row> rows, Closure on_most_done, std::function<void(const Status&)> on_end);
  ~Delivery() { loop_.cancel(timer_); }
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // Returns the outcomes since the last call.
  Outcomes take_outcomes() { return std::exchange(outcomes_, {}); }
  // REQUIRES: the delivery has ended with ok.
  std::unique_ptr<client::Producer> take_producer() { return std::move(producer_); }

 private:
  void on_outcome(const RowId& id, const client::ProduceOutcome& outcome);
  void count_outcome();
  void end_after(Duration delay, Status status);

  Loop& loop_;
  Closure on_most_done_;
  std::function<void(const Status&)> on_end_;
  std::size_t open_;
  Outcomes outcomes_;
  Loop::TimerId timer_ = 0;
  std::unique_ptr<client::Producer> producer_;
};

}  // namespace baton::outbox
