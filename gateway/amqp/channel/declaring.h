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

  ChannelState& channel_;
};

}  // namespace baton::amqp
