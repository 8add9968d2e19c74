// TimeLimit: tells the holder of a claim when the time limit of its delivery has passed.
//
// The ledger ends such a claim too, but only by its ticks and after the shortest lease.
#pragma once

#include <memory>

#include "client/admin.h"
#include "client/consumer.h"
#include "common/base/loop.h"

namespace baton::exec {

class TimeLimit {
 public:
  // The time counts from now. `stop` is called at the limit, if the delivery has one, and must end
  // the work within `grace`. Destroy this object when the work has ended.
  TimeLimit(Loop& loop, client::Admin& admin, client::Claim claim, Duration grace, Closure stop);
  ~TimeLimit() { loop_.cancel(timer_); }
  TimeLimit(const TimeLimit&) = delete;
  TimeLimit& operator=(const TimeLimit&) = delete;

  [[nodiscard]] bool has_passed() const { return has_passed_; }
  [[nodiscard]] Millis limit() const { return limit_; }

 private:
  void aim_at(Millis limit);
  void ask_again();
  void pass();

  Loop& loop_;
  client::Admin& admin_;
  const client::Claim claim_;
  const Duration grace_;
  const Closure stop_;
  const MonoTime began_;
  Millis limit_{0};
  bool has_passed_ = false;
  Loop::TimerId timer_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // Answers hold it weakly.
};

}  // namespace baton::exec
