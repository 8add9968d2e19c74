// BearerSession: claims tasks for the open wishes of one consumer on its queues. Use it only on the
// loop.
//
// Its credit is the number of grants received plus the number that the wishes still want. Credit
// cannot be lowered on a line, so the session ends its lines and opens others instead. Each queue has
// a line, and all open and end together. The session forgets each claim after handing it over.
//
// A full wish is answered immediately. Any other wish is answered once it is certain that no more
// tasks are ready. For that the session ends the lines; those answers arrive after the last grant.
// After a short wait it first queries a queue, which waits until the ledger knows all confirmed tasks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/bearer/bearer_link.h"
#include "client/bearer/claim_wish.h"
#include "client/consumer.h"

namespace baton::client {

class BearerSession {
 public:
  using WishId = ClaimWish::Id;

  // These callbacks must not call the session.
  struct Events {
    std::function<void(WishId, Result<std::vector<Delivery>>)> on_answer;
    // Called for a granted task that no wish wants.
    std::function<void(const Delivery&)> on_surplus;
    // Called for a granted task whose checkpoint the callers cannot read.
    std::function<void(const Delivery&)> on_unfit;
  };

  // Takes consumer, queues, lease and `reads_pieces` from `kind`.
  BearerSession(BearerEnvironment& environment, Uuid id, const ClaimWish& kind, Events events);

  // Lower ids are served first.
  void add(WishId id, const ClaimWish& wish);
  // Does nothing if the wish was already answered.
  void withdraw(WishId id);
  void end_waits();

  // Returns true if the session can be destroyed: no wish is open and no grant can be in flight.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] bool has_wishes() const { return !wishes_.empty(); }
  // Returns true if a long wait has ended without a task, and no task has come since.
  [[nodiscard]] bool has_run_dry() const { return has_run_dry_; }
  [[nodiscard]] MonoTime used_at() const { return used_at_; }
  [[nodiscard]] Duration last_wait() const { return last_wait_; }

 private:
  enum class Stage : std::uint8_t {
    kWaiting,
    kAsking,    // waiting for the answer to question_
    kCaughtUp,  // the ledger knows all tasks that this wish should see
    kEnding,    // waiting for the line to end; the wish adds no credit
  };
  struct Wish {
    std::size_t tasks_max = 0;
    bool waits = false;
    bool waits_long = false;
    MonoTime ends_at;
    MonoTime give_up_at;
    Stage stage = Stage::kWaiting;
    std::uint64_t end_request = 0;  // in kEnding, the id of the END_WAIT
    std::uint64_t end_credit = 0;   // in kEnding, the credit of the line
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
  // Answers the wish with its tasks, or with `failure` if it has none. Returns the next wish.
  Wishes::iterator answer(Wishes::iterator wish, const Status& failure = {});
  void answer_all(const Status& failure);

  void turn();
  void give_up(MonoTime now);
  [[nodiscard]] std::uint64_t wanted() const;
  void state_credit();
  void catch_up(MonoTime now);
  void end_caught_up();
  void end_spent_lines();
  void end_lines();

  BearerEnvironment& env_;
  const std::vector<std::string> queues_;
  const Millis lease_;
  const bool reads_pieces_;
  const Events events_;
  Wishes wishes_;
  MonoTime used_at_;
  Duration last_wait_{0};  // that of the newest wish
  bool has_run_dry_ = false;
  // The size of the largest task in the last TASKS frame. The initial value is a guess.
  std::size_t task_bytes_ = std::size_t{64} << 10;
  Status trouble_;  // the last refusal
  MonoTime pause_until_{};

  // Reset at each attach.
  std::uint32_t line_ = 0;  // the newest line; from 1, the numbers go round the queues
  bool lines_open_ = false;
  std::uint64_t credit_ = 0;      // the last total sent
  std::uint64_t came_ = 0;        // grants that were delivered or died
  std::set<std::uint64_t> ends_;  // ids of unanswered END_WAIT requests
  std::uint64_t question_ = 0;    // the id of the query in flight, or 0

  TurnTimer turns_;
  BearerLink link_;
};

}  // namespace baton::client
