// Outbox: turns messages into tasks, one in each of their queues, and in the order of posting.
//
// A message for many queues is copied only as fast as its tasks are confirmed. What was posted goes on
// after its connection has ended.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "gateway/amqp/cluster/drops.h"
#include "gateway/amqp/cluster/length_limits.h"
#include "gateway/amqp/cluster/logins.h"
#include "gateway/amqp/routing/registry.h"

namespace baton::amqp {

class Outbox : public std::enable_shared_from_this<Outbox> {
 public:
  // Gets ok once the message is durable in all queues, and conflict if one has rejected it.
  using Done = std::function<void(const Status&)>;

  // The referenced objects must outlive the login.
  Outbox(Loop& loop, Registry& registry, LengthLimits& length_limits, Drops& drops, LoginPtr login)
      : loop_(loop),
        registry_(registry),
        length_limits_(length_limits),
        drops_(drops),
        login_(std::move(login)) {}

  // `key` is the idempotency key, or empty. `done` may run inside the call.
  void post(Message message, Routes routes, std::string key, Done done,
            bool is_dead_letter = false);
  // Routes a message that has died in `queue`. One that reaches no queue is dropped, which is ok,
  // unless the queue keeps those.
  void post_dead_letter(Message message, const Queue& queue, std::string_view reason,
                        std::string key, Done done);
  // The poster should then wait. Only the latest `wake` is kept.
  [[nodiscard]] bool is_full() const { return !waiting_.empty(); }
  void when_room(Closure wake) { on_room_ = std::move(wake); }
  [[nodiscard]] bool is_busy() const { return is_full() || tasks_ > 0; }

 private:
  struct Posting {
    Message message;
    std::string headers;
    Routes routes;
    std::string key;
    Done done;
    MonoTime arrived;
    Millis delay;                 // for Routes::delayed
    bool is_dead_letter = false;  // It is posted again if a queue is full, so it must not go on.
    std::size_t next = 0;         // of the queues
    std::size_t open = 1;         // its tasks without an outcome, and one while it waits here
    Status status{};
  };

  void feed();
  void produce(const std::shared_ptr<Posting>& posting, const QueuePtr& queue);
  static void settle(Posting& posting, const Status& status);

  Loop& loop_;
  Registry& registry_;
  LengthLimits& length_limits_;
  Drops& drops_;
  const LoginPtr login_;
  std::deque<std::shared_ptr<Posting>> waiting_;
  std::size_t tasks_ = 0;  // in flight
  std::size_t bytes_ = 0;
  Closure on_room_;
  bool is_held_ = false;  // feed() is running, or waits for room
};

}  // namespace baton::amqp
