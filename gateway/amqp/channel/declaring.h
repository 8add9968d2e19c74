// Declaring: the methods of the classes `exchange` and `queue`.
#pragma once

#include "gateway/amqp/channel/channel_state.h"

namespace baton::amqp {

class Declaring {
 public:
  explicit Declaring(ChannelState& channel) : channel_(channel) {}

  Refusal on(const ExchangeDeclare& method);
  Refusal on(const ExchangeDelete& method);
  Refusal on(const ExchangeBind& method);
  Refusal on(const ExchangeUnbind& method);
  Refusal on(QueueDeclare method);
  Refusal on(const QueueBind& method);
  Refusal on(const QueueUnbind& method);
  Refusal on(const QueuePurge& method);
  Refusal on(const QueueDelete& method);

 private:
  struct Link {
    std::string source;  // the client's name for it
    std::string key;
    Table arguments;
    bool is_wanted = true;
  };

  Refusal link_exchange(const std::string& destination, const Link& link,
                        std::function<Refusal()> step);
  Refusal link_queue(const std::string& destination, Link link, std::function<Refusal()> step);
  Refusal change_link(v1::StoredBinding binding, const Link& link, std::function<Refusal()> step);
  Refusal declare(const QueueDeclare& method, v1::StoredQueue wanted,
                  const QueueArguments& arguments);
  Refusal tell_declared(const QueueDeclare& method, const QueuePtr& queue);

  // The queue that this channel has declared last, and its count.
  struct Repetition {
    std::uint64_t queue = 0;  // its id
    std::uint64_t times = 0;
    std::uint32_t ready = 0;
    MonoTime counted_at{};
  };

  ChannelState& channel_;
  Repetition repetition_;
};

}  // namespace baton::amqp
