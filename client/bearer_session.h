// BearerSession: draws tasks for the open wishes of one consumer on one queue (R10). On the loop only.
//
// Its credit is the grants that came and what the wishes still want, never more. To lower it, it ends
// its line and opens another. It forgets a claim as soon as it has handed it over.
//
// A wish that is full is answered at once. Any other is answered when it is sure that nothing more is
// ready: a question about the queue waits until the ledger knows all that was confirmed (R26), and the
// end of the line then comes behind the last grant.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/bearer_claims.h"
#include "client/bearer_link.h"

namespace baton::client {

class BearerSession {
 public:
  using WishId = BearerClaims::WishId;

  // They must not call the session.
  struct Events {
    std::function<void(WishId, Result<std::vector<Delivery>>)> on_answer;
    // Granted, and nobody wants it.
    std::function<void(const Delivery&)> on_surplus;
  };

  // For the consumer, queue and lease of `kind`.
  BearerSession(BearerEnvironment& environment, Uuid id, const ClaimWish& kind, Events events);

  // Lower ids are served first.
  void add(WishId id, std::uint32_t tasks_max, Duration wait);
  // Ignores a wish that was answered.
  void withdraw(WishId id);
  void end_waits();

  // No wish is open, and no grant can be on its way: it may be destroyed.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] MonoTime used_at() const { return used_at_; }

 private:
  enum class Stage : std::uint8_t {
    kWaiting,
    kAsking,    // for the answer to question_
    kCaughtUp,  // the ledger knows what this wish should see
    kEnding,    // for the end of the line; it has no credit any more
  };
  struct Wish {
    std::size_t tasks_max = 0;
    bool waits = false;
    MonoTime ends_at;
    MonoTime give_up_at;
    Stage stage = Stage::kWaiting;
    std::uint64_t end_request = 0;  // kEnding: of the line
    std::uint64_t end_credit = 0;   // kEnding: what the line had
    std::vector<Delivery> tasks = {};
    std::size_t bytes = 0;
  };
  using Wishes = std::map<WishId, Wish>;

  void on_attached();
  Status on_frame(const Frame& frame);
  Status on_tasks(const Frame& frame);
  Status on_answer(const Frame& frame);
  Status on_error(const Frame& frame);
  void on_line_ended(std::uint64_t request);
  void pause(Status why);
  void start_over();

  void hand_out(Delivery delivery);
  // With the tasks that it has; `failure` counts only if there are none. Returns the next wish.
  Wishes::iterator answer(Wishes::iterator wish, const Status& failure = {});
  void answer_all(const Status& failure);

  void turn();
  void give_up(MonoTime now);
  [[nodiscard]] std::uint64_t wanted() const;
  void state_credit();
  void catch_up(MonoTime now);
  void end_caught_up();
  void end_spent_line();
  void end_line();

  BearerEnvironment& env_;
  const std::string queue_;
  const Millis lease_;
  const Events events_;
  Wishes wishes_;
  MonoTime used_at_;
  // The largest of those that came last; a guess before the first.
  std::size_t task_bytes_ = std::size_t{64} << 10;
  Status trouble_;  // the last refusal
  MonoTime pause_until_{};

  // Since the attach.
  std::uint32_t line_ = 0;  // the newest
  bool line_open_ = false;
  std::uint64_t credit_ = 0;      // as stated last
  std::uint64_t came_ = 0;        // grants, delivered or died
  std::set<std::uint64_t> ends_;  // requests to end a line that have no answer
  std::uint64_t question_ = 0;    // the request that is under way, or 0

  TurnTimer turns_;
  BearerLink link_;
};

}  // namespace baton::client
