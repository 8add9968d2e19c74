// ChannelState: what the parts of one channel share: its number, its answers, and waiting for the cluster.
//
// A channel handles one method at a time. A handler that needs an answer wraps its next step in
// then(), and later frames of the channel wait until every such step has run.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "gateway/amqp/channel/connection_state.h"

namespace baton::amqp {

// For so long, a client that asks in a loop may get the same count again.
inline constexpr Duration kRecentCountHolds = std::chrono::milliseconds(100);

class ChannelState {
 public:
  using QueueStep = std::function<Refusal(const QueuePtr&)>;
  struct Use {
    std::string_view what;  // as in Permit
    RightSet any_of = 0;
    bool may_be_missing = false;  // The step then gets null.
  };

  ChannelState(ConnectionState& own_connection, std::uint16_t own_number,
               std::function<void(const Refusal&)> own_refuse)
      : connection(own_connection),
        broker(connection.broker),
        number(own_number),
        refuse(std::move(own_refuse)) {}

  template <class Method>
  Refusal send(const Method& method, const Message* content = nullptr) {
    connection.send(number, method, content);
    return {};
  }
  template <class Method>
  Refusal answer(bool no_wait, const Method& method) {
    return no_wait ? Refusal() : send(method);
  }
  Refusal check(std::string_view what, RightSet any_of, std::string_view name) const {
    return broker.check(connection.caller, what, any_of, name);
  }
  // Logs who has changed a queue, unless it is a temporary one.
  void log_change(std::string_view event, const Queue& queue) const {
    if (!queue.is_pooled())
      broker.logger.info(event, {kv("queue", queue.tasks), kv("by", connection.caller.user)});
  }
  // For reply queues, which no pattern of rights can name. One of the rights on any queue will do.
  Refusal check_anywhere(std::string_view what, RightSet any_of) const {
    return Refusal::of(
        broker.options.gate.check(connection.caller, {what, any_of, Permit::On::kSomeQueue}));
  }

  // Returns a callback that must be called once. It runs `step` unless the channel has closed since,
  // and closes the channel if that returns a refusal.
  template <class Step>
  auto then(Step step) {
    if (waits_++ == 0) waits_since_ = broker.loop.now();
    return [this, open = std::weak_ptr(open_), step = std::move(step)](const auto&... answer) {
      if (open.expired()) return;
      --waits_;
      connection.wake();
      if (const Refusal refusal = step(answer...)) refuse(refusal);
    };
  }
  // Returns a callback that does nothing once the channel has closed.
  template <class Call>
  auto while_open(Call call) const {
    return [open = std::weak_ptr(open_), call = std::move(call)](const auto&... values) {
      if (!open.expired()) call(values...);
    };
  }
  // Drops all steps and callbacks so far.
  void close() { open_ = std::make_shared<char>(), waits_ = 0; }
  [[nodiscard]] bool waits() const { return waits_ > 0; }
  [[nodiscard]] MonoTime waits_since() const { return waits_since_; }

  // Writes the plan, and then takes the step.
  Refusal change(Registry::Planner plan, std::function<Refusal()> step);
  // Finds the queue by the client's name for it, and adopts one that Baton has.
  Refusal with_queue(std::string name, const Use& use, const QueueStep& step);
  // Counts the ready messages, once the ledger has what this connection has sent. `with_waiting` adds
  // the delayed, blocked and held tasks of an adopted queue.
  Refusal count(const QueuePtr& queue, std::function<Refusal(const Result<std::uint32_t>&)> step,
                bool with_waiting = false);
  // Keeps a queue with x-expires from expiring.
  void touch(const QueuePtr& queue);
  v1::StoredQueue new_queue(std::string name) {
    return broker.new_queue(connection.vhost, std::move(name));
  }

  ConnectionState& connection;
  Broker& broker;
  const std::uint16_t number;
  const std::function<void(const Refusal&)> refuse;
  bool is_transactional = false;
  std::string last_queue;   // What an empty name stands for.
  std::string reply_queue;  // What amq.rabbitmq.reply-to stands for.

 private:
  std::shared_ptr<char> open_ = std::make_shared<char>();
  int waits_ = 0;
  MonoTime waits_since_{};
};

}  // namespace baton::amqp
