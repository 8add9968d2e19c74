// Pending: lets a connection wait until the ledger has done what it has asked for so far.
//
// Each request holds a ticket until it is answered. A wait ends when the tickets that were given out
// before it are gone.
#pragma once

#include <chrono>
#include <memory>
#include <utility>

#include "common/base/loop.h"

namespace baton::amqp {

using Ticket = std::shared_ptr<void>;

class Pending {
 public:
  // A publish to a full queue can take a minute, and should not hold up everything else.
  static constexpr Duration kPatience = std::chrono::seconds(5);

  explicit Pending(Loop& loop) : loop_(loop) {}

  [[nodiscard]] Ticket ticket() const { return round_; }

  // Runs `done` once, in a later turn, and after kPatience at the latest.
  void then(Closure done) {
    if (round_.use_count() == 1) return loop_.post(std::move(done));
    const auto once = [done = std::make_shared<Closure>(std::move(done))] {
      if (*done) std::exchange(*done, nullptr)();
    };
    round_->on_over = [&loop = loop_, once, timer = loop_.call_after(kPatience, once)] {
      loop.cancel(timer);
      loop.post(once);
    };
    round_->next = std::make_shared<Round>();
    round_ = std::shared_ptr(round_->next);
  }

 private:
  struct Round {
    Closure on_over;
    std::shared_ptr<Round> next;  // so that it cannot end before this one

    ~Round() {
      if (on_over) on_over();
      // Without recursion, since the chain may be long.
      while (next.use_count() == 1) next = std::exchange(next->next, nullptr);
    }
  };

  Loop& loop_;
  std::shared_ptr<Round> round_ = std::make_shared<Round>();
};

}  // namespace baton::amqp
