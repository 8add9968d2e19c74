// Receiver: claims tasks for a door's caller. Its queues and its limit may change at any time.
//
// Tasks come in the order of their grants. Their claims are renewed until they are ended, also past
// their time limit. A session holds 1,024 claims, so a receiver borrows as many as it needs from its
// SessionPool; only one of them waits for tasks at a time.
//
// For embedded clients only; this header is not installed. No callback runs inside a call, and one
// may destroy the receiver.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/door/session_pool.h"

namespace baton::client {

class Receiver final : private SessionPool::Borrower {
 public:
  struct Events {
    Closure on_ready = {};                               // next() has something
    std::function<void(const Status&)> on_refused = {};  // for good
  };
  enum class End : std::uint8_t {
    kAck,
    kRequeue,
    kCutOff,  // Like kRequeue, but nobody knows what the attempt did.
    kUnseen,  // Like kRequeue, but the attempt does not count.
    kDead,
  };
  // Whoever hands one in learns from its release that the ledger has done what was asked.
  using Ticket = std::shared_ptr<void>;

  // `pool` must outlive this object. `name` is shown to people.
  Receiver(SessionPool& pool, std::string name, Events events);
  // Ends the open claims as cut off.
  ~Receiver();
  Receiver(const Receiver&) = delete;
  Receiver& operator=(const Receiver&) = delete;

  // At most 64 distinct ones, or none. Keeps `ticket` until what it had claimed from others is back.
  void set_queues(std::vector<std::string> queues, Ticket ticket = {});
  // Sets how many claims it may have, counting those that next() has yet to return.
  void set_limit(std::size_t limit);
  // Keeps `ticket` until the center knows the current queues and limit. See Session::confirm_demand.
  void confirm_demand(Ticket ticket);
  // Claims up to `count` tasks, at most 500, that are ready in `queue`, without waiting for any.
  // They are in next() when `done` runs. REQUIRES: it has no queues, and no earlier take is open.
  void take(std::string queue, std::size_t count, Closure done);

  // Tasks that are left here for a second are given back.
  std::optional<Delivery> next();
  // Returns how many claims next() has returned and end() has not ended.
  [[nodiscard]] std::size_t open() const { return claims_.size() - ready_.size(); }
  // `done` may run after the receiver is gone. `reason` is for kDead.
  void end(Token token, End how, OperationCallback done = {}, std::string reason = {});

 private:
  using Lane = SessionPool::Lane;
  struct Held {
    TaskId task;
    Lane* lane = nullptr;
    MonoTime since;
    MonoTime extend_at;
  };
  struct Take {
    std::string queue;
    std::size_t left = 0;
    Closure done;
  };

  void on_delivery(Lane& lane, Delivery&& delivery, MonoTime now) override;
  void on_change(Lane& lane) override;
  void on_refused(Lane& lane, const Status& why) override;

  [[nodiscard]] bool wants(const std::string& queue) const;
  [[nodiscard]] std::size_t window_of(const Lane& lane) const;
  void give_back(Token token);
  void shed();
  void stop_waiting();
  void start_waiting();
  void turn();
  void watch_fullness(MonoTime now);
  void extend_old_claims(MonoTime now);

  SessionPool& pool_;
  const std::string name_;
  const Events events_;
  std::vector<std::string> queues_;
  std::size_t limit_ = 0;
  std::optional<Take> take_;
  Status refusal_;

  std::vector<Lane*> lanes_;
  Lane* waiting_ = nullptr;   // the one that asks for tasks
  Lane* stopping_ = nullptr;  // the one whose last grants may still come
  bool shedding_ = false;     // Those are given back too, or they would overtake.
  MonoTime full_since_ = MonoTime::max();
  // Shared with the releases of unseen tasks, which must be answered before the next wait.
  const std::shared_ptr<Closure> giving_back_;
  std::vector<Ticket> tickets_;
  Ticket demand_ticket_;  // until a session waits for tasks

  std::map<Token, Held> claims_;
  MonoTime extend_at_ = MonoTime::max();  // the earliest of them
  std::deque<Delivery> ready_;
  std::size_t ready_bytes_ = 0;
  MonoTime ready_since_ = MonoTime::max();  // since when none has been taken
  bool tell_ready_ = false;
  std::size_t task_bytes_ = std::size_t{64} << 10;  // a running average; at first a guess
  TurnTimer turns_;
};

}  // namespace baton::client
