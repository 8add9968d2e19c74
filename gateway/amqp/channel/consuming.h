// Consuming: the consumers of one channel, their prefetch, and basic.get.
//
// Consumers that share a prefetch share a feed, whose receiver waits on all their queues. So a free
// slot takes one task, from whichever queue has one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "gateway/amqp/channel/deliveries.h"

namespace baton::amqp {

class Consuming {
 public:
  explicit Consuming(ChannelState& channel);
  ~Consuming();
  Consuming(const Consuming&) = delete;
  Consuming& operator=(const Consuming&) = delete;

  Refusal on(const BasicQos& method);
  Refusal on(const BasicConsume& sent);
  Refusal on(const BasicCancel& method);
  Refusal on(const BasicCancelOk&) { return {}; }
  Refusal on(const BasicGet& method);
  Refusal on(const BasicAck& method);
  Refusal on(const BasicNack& method);
  Refusal on(const BasicReject& method);
  Refusal on(const BasicRecover& method);
  Refusal on(const BasicRecoverAsync& method);

  // See Deliveries.
  void commit(const std::function<void(const Status&)>& each) {
    deliveries_.commit(each), resume();
  }
  void roll_back() { deliveries_.roll_back(); }

  // Call it when the client has read some of its output.
  void resume() { turns_.soon(); }
  // Cancels all consumers, and gives back what was delivered, as cut off.
  void stop();

 private:
  struct Consumer;
  struct Kind {
    std::uint16_t prefetch = 0;  // A feed that has its own has one consumer.
    bool no_ack = false;
    bool is_pooled = false;  // No user has rights on the pool, so the door claims in its own name.
    bool gets = false;

    friend bool operator==(const Kind&, const Kind&) = default;
  };
  struct Feed {
    Kind kind;
    std::unique_ptr<client::Receiver> receiver;
    std::map<std::string, std::deque<Consumer*>> turns;  // by Baton's queue
  };
  struct Consumer {
    std::string tag;
    QueuePtr queue;
    Consumers::Id id = 0;
    Kind kind;
    bool has_begun = false;  // Its consume-ok is sent.
    Feed* feed = nullptr;    // null unless it is active
  };

  // The last count of a get, less what was got since.
  struct Backlog {
    std::uint64_t queue = 0;  // its id
    std::uint32_t ready = 0;
    MonoTime counted_at{};
    std::uint64_t messages_added = 0;  // the connection's, at that time
  };

  Refusal consume_replies(const BasicConsume& method, const std::string& tag);
  Refusal consume(const BasicConsume& method, const std::string& tag, const QueuePtr& queue);
  void remove(const std::string& tag);
  Refusal join_turns(const std::string& tag, bool no_wait);
  Refusal begin(const std::string& tag, bool no_wait);
  Refusal follow_queue(Consumer& consumer);
  void on_change(const std::string& tag, bool is_gone);
  Refusal set_active(Consumer& consumer, bool is_active);
  Feed* feed_for(const Kind& kind);  // Returns null if the door has too many.
  void tell_queues(Feed& feed);
  Refusal get(const QueuePtr& queue, bool no_ack, int tries);
  Refusal take(const QueuePtr& queue, bool no_ack, int tries);
  Refusal settle(std::uint64_t tag, bool multiple, Deliveries::End how);
  [[nodiscard]] std::size_t room_of(const Feed& feed, std::size_t channel_open) const;
  void deliver();

  ChannelState& channel_;
  std::uint16_t channel_prefetch_ = 0;  // 0 means no limit
  std::uint16_t consumer_prefetch_ = 0;
  std::list<Feed> feeds_;
  Feed* joining_ = nullptr;  // delivers nothing until its new consumer has been sent consume-ok
  std::map<std::string, Consumer> consumers_;
  Backlog backlog_;
  Deliveries deliveries_;
  client::TurnTimer turns_;
};

}  // namespace baton::amqp
