#include "gateway/amqp/channel/declaring.h"

#include <utility>

#include "gateway/amqp/routing/exchange_types.h"

namespace baton::amqp {
namespace {

Refusal on_default_exchange() {
  return {Code::kAccessRefused, "operation not permitted on the default exchange"};
}

Refusal reserved(std::string_view kind, std::string_view name) {
  return {Code::kAccessRefused, quoted(kind, name) + " has the reserved prefix 'amq.'"};
}

bool is_temporary(const QueueDeclare& method, const QueueArguments& arguments) {
  return method.queue.empty() || method.exclusive || method.auto_delete || arguments.expires;
}

// Whoever names a place for messages to go must be allowed to send them there. The default exchange
// leads to the queue that the key names, and without a key to any.
Refusal check_target(const Broker& broker, const Caller& caller, const std::string& vhost,
                     const std::string& exchange, const std::optional<std::string>& key) {
  const std::string& name = exchange.empty() && key ? *key : exchange;
  return broker.check(caller, "send messages on to it", right::kProduce,
                      name.empty() ? "" : baton_name(vhost, name));
}

// Declaring what exists needs any right, but a plan that changes something needs more.
Registry::Planner guarded(Registry::Planner planner, std::function<Refusal()> check) {
  return [planner = std::move(planner), check = std::move(check)](const Topology& topology) {
    Plan plan = planner(topology);
    if (!plan.refusal && !plan.change.items.empty()) plan.refusal = check();
    return plan;
  };
}

}  // namespace

// ---- exchanges ----

Refusal Declaring::on(const ExchangeDeclare& method) {
  if (method.exchange.empty()) return on_default_exchange();
  const std::string name = channel_.connection.name_of(method.exchange);
  if (Refusal no = channel_.check("declare an exchange", right::kAny, name)) return no;
  const auto done = [this, no_wait = method.no_wait] {
    return channel_.answer(no_wait, ExchangeDeclareOk());
  };
  const bool exists = channel_.broker.topology().exchange(name) != nullptr;
  if (method.passive)
    return exists ? done() : Refusal{Code::kNotFound, "no " + quoted("exchange", method.exchange)};
  if (!exists && method.exchange.starts_with(kReservedPrefix))
    return reserved("exchange", method.exchange);

  v1::StoredExchange wanted;
  wanted.set_id(channel_.broker.random.next() | 1);
  wanted.set_vhost(channel_.connection.vhost);
  wanted.set_durable(method.durable);
  wanted.set_auto_delete(method.auto_delete);
  wanted.set_internal(method.internal);
  if (Refusal no = read_exchange_type(method.type, method.arguments, wanted)) return no;
  if (method.type.starts_with("x-") && !channel_.broker.registry.has_level_7())
    return needs_level_7(method.type);
  const auto check = [&broker = channel_.broker, caller = channel_.connection.caller, name,
                      wanted] {
    Refusal no = broker.check(caller, "declare an exchange", right::kOperate, name);
    if (no || !wanted.has_alternate()) return no;
    return check_target(broker, caller, wanted.vhost(), wanted.alternate(), std::nullopt);
  };
  const auto plan = [name, wanted](const Topology& all) {
    return plan_exchange(all, name, wanted);
  };
  return channel_.change(guarded(plan, check), done);
}

Refusal Declaring::on(const ExchangeDelete& method) {
  if (method.exchange.empty()) return on_default_exchange();
  if (method.exchange.starts_with(kReservedPrefix)) return reserved("exchange", method.exchange);
  const std::string name = channel_.connection.name_of(method.exchange);
  if (Refusal no = channel_.check("delete an exchange", right::kOperate, name)) return no;
  return channel_.change(
      [=](const Topology& all) { return plan_exchange_deletion(all, name, method.if_unused); },
      [this, method] { return channel_.answer(method.no_wait, ExchangeDeleteOk()); });
}

// ---- bindings ----

Refusal Declaring::on(const ExchangeBind& method) {
  return link_exchange(
      method.destination, {method.source, method.routing_key, method.arguments},
      [this, no_wait = method.no_wait] { return channel_.answer(no_wait, ExchangeBindOk()); });
}

Refusal Declaring::on(const ExchangeUnbind& method) {
  return link_exchange(
      method.destination,
      {method.source, method.routing_key, method.arguments, /*is_wanted=*/false},
      [this, no_wait = method.no_wait] { return channel_.answer(no_wait, ExchangeUnbindOk()); });
}

Refusal Declaring::on(const QueueBind& method) {
  return link_queue(
      method.queue, {method.exchange, method.routing_key, method.arguments},
      [this, no_wait = method.no_wait] { return channel_.answer(no_wait, QueueBindOk()); });
}

Refusal Declaring::on(const QueueUnbind& method) {
  return link_queue(method.queue,
                    {method.exchange, method.routing_key, method.arguments, /*is_wanted=*/false},
                    [this] { return channel_.send(QueueUnbindOk()); });
}

Refusal Declaring::link_exchange(const std::string& destination, const Link& link,
                                 std::function<Refusal()> step) {
  if (destination.empty() || link.source.empty()) return on_default_exchange();
  v1::StoredBinding binding;
  binding.set_destination(channel_.connection.name_of(destination));
  binding.set_to_exchange(true);
  if (Refusal no = channel_.check("bind to it", right::kProduce, binding.destination())) return no;
  return change_link(std::move(binding), link, std::move(step));
}

Refusal Declaring::link_queue(const std::string& destination, Link link,
                              std::function<Refusal()> step) {
  if (link.source.empty()) return on_default_exchange();
  if (destination.empty() && link.key.empty()) link.key = channel_.last_queue;
  const ChannelState::Use use{"bind to it", right::kProduce | right::kOperate, !link.is_wanted};
  return channel_.with_queue(destination, use,
                             [this, link, step = std::move(step)](const QueuePtr& queue) {
                               if (!queue) return step();
                               v1::StoredBinding binding;
                               binding.set_destination(queue->name);
                               return change_link(std::move(binding), link, step);
                             });
}

Refusal Declaring::change_link(v1::StoredBinding binding, const Link& link,
                               std::function<Refusal()> step) {
  binding.set_source(channel_.connection.name_of(link.source));
  if (Refusal no = channel_.check("bind from it", right::kConsume, binding.source())) return no;
  const Exchange* source = channel_.broker.topology().exchange(binding.source());
  if (source != nullptr && link.is_wanted) {
    if (Refusal no = check_binding(routing_type(source->stored), link.key, link.arguments))
      return no;
  }
  binding.set_key(link.key);
  binding.set_arguments(link.arguments.bytes());
  return channel_.change([binding, is_wanted = link.is_wanted](
                             const Topology& all) { return plan_binding(all, binding, is_wanted); },
                         std::move(step));
}

// ---- queues ----

Refusal Declaring::on(QueueDeclare method) {
  method.arguments = QueueArguments::known_of(method.arguments);
  const Topology& topology = channel_.broker.topology();
  if (method.queue.starts_with(kReplyTo)) {  // A server asks whether its caller is still there.
    if (method.queue != kReplyTo && !topology.queue(channel_.connection.name_of(method.queue)))
      return {Code::kNotFound, "no " + quoted("queue", method.queue)};
    return channel_.answer(method.no_wait, QueueDeclareOk{method.queue, 0, 1});
  }
  if (method.passive) {
    return channel_.with_queue(method.queue, {"declare a queue", right::kAny},
                               std::bind_front(&Declaring::tell_declared, this, method));
  }
  v1::StoredQueue wanted = channel_.new_queue(
      method.queue.empty() ? channel_.broker.new_name("amq.gen-") : method.queue);
  const std::string name = channel_.connection.name_of(wanted.name());
  if (Refusal no = channel_.check("declare a queue", right::kAny, name)) return no;
  if (method.queue.starts_with(kReservedPrefix)) return reserved("queue", method.queue);
  QueueArguments arguments;
  if (Refusal no = arguments.read(method.arguments)) return no;
  if (Refusal no = arguments.check_level(channel_.broker.registry.has_level_7())) return no;
  wanted.set_durable(method.durable && !method.exclusive);
  wanted.set_auto_delete(method.auto_delete);
  wanted.set_arguments(method.arguments.bytes());
  if (method.exclusive) *wanted.mutable_owner() = channel_.connection.holder;
  channel_.connection.has_exclusive_queues |= method.exclusive;
  if (topology.queue(name) || method.queue.empty()) {
    channel_.broker.dead_holders.await_clearing(
        name, DeadHolders::Wanted::kQueue,
        channel_.then([=, this] { return declare(method, wanted, arguments); }));
    return {};
  }
  if (const auto deleted = topology.queues().find(name); deleted != topology.queues().end()) {
    if (!is_temporary(method, arguments)) return declare(method, wanted, arguments);
    // Its item is the last that tells of Baton's queue, which a temporary one does not use.
    channel_.broker.registry.change(
        [rest = deleted->second](const Topology& all) {
          return plan_forgetting(all, *rest, /*remove=*/true);
        },
        channel_.then([=, this](const Refusal&) { return declare(method, wanted, arguments); }));
    return {};
  }

  const auto adopt = [this, method, wanted, arguments](const Result<bool>& exists) {
    if (!exists.ok()) return Refusal::of(exists.status());
    v1::StoredQueue queue = wanted;
    queue.set_adopted(exists.value());
    return declare(method, queue, arguments);
  };
  channel_.broker.ask_if_queue_exists(name, channel_.then(adopt));
  return {};
}

Refusal Declaring::declare(const QueueDeclare& method, v1::StoredQueue wanted,
                           const QueueArguments& arguments) {
  Broker& broker = channel_.broker;
  const std::string name = channel_.connection.name_of(wanted.name());
  // Whoever may only use a queue does not decide what its owner has to declare.
  const QueuePtr seen = broker.topology().queue(name);
  const bool is_open = seen ? seen->stored.undeclared() : wanted.adopted();
  wanted.set_undeclared(is_open && !is_temporary(method, arguments) &&
                        arguments.differs_from({}).empty() &&
                        channel_.check("declare a queue", right::kOperate, name));
  const auto plan = broker.queue_planner(name, wanted, is_temporary(method, arguments));
  const auto check = [&broker, caller = channel_.connection.caller, name, wanted, arguments] {
    const QueuePtr known = broker.topology().queue(name);
    const bool is_batons =
        known || (wanted.adopted() && !broker.topology().queues().contains(name));
    if (is_batons && arguments.differs_from({}).empty()) return Refusal();
    Refusal no = broker.check(caller, "declare a queue", right::kOperate, name);
    if (no || !arguments.dead_letter_exchange) return no;
    no = broker.check(caller, "send its tasks elsewhere", right::kConsume, name);
    if (no) return no;
    return check_target(broker, caller, wanted.vhost(), *arguments.dead_letter_exchange,
                        arguments.dead_letter_routing_key);
  };
  return channel_.change(guarded(plan, check), [this, method, name, id = wanted.id()]() -> Refusal {
    const QueuePtr queue = channel_.broker.topology().queue(name);
    if (!queue) return {Code::kNotFound, quoted("queue", name) + " was deleted at once"};
    if (queue->stored.id() != id || queue->stored.adopted()) return tell_declared(method, queue);
    channel_.last_queue = queue->stored.name();
    return channel_.answer(method.no_wait, QueueDeclareOk{queue->stored.name(), 0, 0});
  });
}

// Publishers declare too, and they can work without the center.
Refusal Declaring::tell_declared(const QueueDeclare& method, const QueuePtr& queue) {
  channel_.last_queue = queue->stored.name();
  channel_.touch(queue);
  if (method.no_wait) return {};
  // Celery declares its queue for results before each task, and would otherwise wait for the center.
  constexpr std::uint64_t kRepetitionsCounted = 16;
  if (method.passive || !queue->is_pooled() || repetition_.queue != queue->stored.id())
    repetition_ = {queue->stored.id()};
  if (++repetition_.times > kRepetitionsCounted &&
      channel_.broker.loop.now() < repetition_.counted_at + kRecentCountHolds)
    return channel_.send(
        QueueDeclareOk{queue->stored.name(), repetition_.ready, queue->consumers()});
  return channel_.count(
      queue, [this, queue, passive = method.passive](const Result<std::uint32_t>& ready) {
        if (!ready.ok() && passive) return Refusal::of(ready.status());
        const QueuePtr now = channel_.broker.topology().current(*queue);
        repetition_.ready = ready.ok() ? ready.value() : 0;
        repetition_.counted_at = channel_.broker.loop.now();
        return channel_.send(
            QueueDeclareOk{queue->stored.name(), repetition_.ready, now ? now->consumers() : 0});
      });
}

Refusal Declaring::on(const QueuePurge& method) {
  const auto purge = [this, no_wait = method.no_wait](const QueuePtr& queue) {
    return channel_.count(queue, [this, queue, no_wait](const Result<std::uint32_t>& ready) {
      if (!ready.ok()) return Refusal::of(ready.status());
      const auto plan = [queue, user = channel_.connection.caller.user](const Topology& all) {
        return plan_purge(all, *queue, user);
      };
      return channel_.change(plan, [this, queue, no_wait, count = ready.value()] {
        channel_.log_change("queue purged", *queue);
        return channel_.answer(no_wait, QueuePurgeOk{count});
      });
    });
  };
  return channel_.with_queue(method.queue, {"purge a queue", right::kOperate}, purge);
}

Refusal Declaring::on(const QueueDelete& method) {
  const auto remove = [this, method](const QueuePtr& queue) {
    if (!queue) return channel_.answer(method.no_wait, QueueDeleteOk{0});
    return channel_.count(
        queue,
        [this, method, queue](const Result<std::uint32_t>& ready) -> Refusal {
          if (!ready.ok()) return Refusal::of(ready.status());
          if (method.if_empty && ready.value() > 0)
            return {Code::kPreconditionFailed,
                    quoted("queue", queue->stored.name()) + " not empty"};
          const auto plan = [method, queue,
                             user = channel_.connection.caller.user](const Topology& all) {
            return plan_queue_deletion(all, *queue, user, method.if_unused);
          };
          return channel_.change(plan, [this, queue, method, count = ready.value()] {
            channel_.log_change("queue removed", *queue);
            return channel_.answer(method.no_wait, QueueDeleteOk{count});
          });
        },
        /*with_waiting=*/true);
  };
  return channel_.with_queue(method.queue,
                             {"delete a queue", right::kOperate, /*may_be_missing=*/true}, remove);
}

}  // namespace baton::amqp
