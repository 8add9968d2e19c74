// LengthLimits: how many more messages this door may put into each queue that rejects when it is full.
//
// Only ready messages count, as in RabbitMQ. Doors do not share the room out, so a queue can overshoot
// by what others take within a second. Baton's max_tasks is the limit that never does.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "gateway/amqp/cluster/logins.h"
#include "gateway/amqp/routing/topology.h"

namespace baton::amqp {

class LengthLimits {
 public:
  enum class Verdict : std::uint8_t { kTaken, kFull, kWait };

  // `login` must not outlive this object.
  LengthLimits(Loop& loop, Login& login) : loop_(loop), login_(login) {}

  // A queue is full only by a count that is newer than the message. After kWait, `wake` runs when it
  // is worth asking again. After kTaken, call settled() once the task has an outcome.
  Verdict take(const QueuePtr& queue, std::size_t body_bytes, MonoTime arrived, Closure wake);
  void settled(const QueuePtr& queue);
  // Forgets what is too old to be used.
  void sweep();

 private:
  struct Room {
    std::int64_t left = 0;
    std::int64_t bytes_left = 0;
    std::size_t in_flight = 0;
    MonoTime counted_from = MonoTime::min();  // The count has every message before this.
    MonoTime good_until{};
    std::vector<Closure> waiting;
  };

  void ask(const QueuePtr& queue);

  Loop& loop_;
  Login& login_;
  std::map<std::uint64_t, Room> rooms_;  // by the queue's id
};

}  // namespace baton::amqp
