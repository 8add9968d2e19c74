// The part of Topology that finds the queues of a message.
#include <algorithm>

#include "gateway/amqp/routing/exchange_types.h"
#include "gateway/amqp/routing/names.h"
#include "gateway/amqp/routing/topology.h"

namespace baton::amqp {
namespace {

template <class Items, class Key>
void keep_distinct(Items& items, Key key) {
  std::ranges::sort(items, {}, key);
  items.erase(std::unique(items.begin(), items.end()), items.end());
}

}  // namespace

class Topology::Router {
 public:
  Router(const Topology& topology, std::string_view vhost, const Message& message)
      : topology_(topology), vhost_(vhost), message_(message), keys_(message.routing_keys()) {}

  Routes run() {
    keep_distinct(keys_, std::identity());
    enter(message_.exchange);
    follow_bindings();
    if (!delaying_.empty()) follow_delayed_bindings();
    keep_distinct(routes_.queues, &Queue::name);
    keep_distinct(routes_.taken, &Binding::item);
    return std::move(routes_);
  }

 private:
  void follow_bindings() {
    while (!next_.empty()) {
      const std::string name = std::move(next_.back());
      next_.pop_back();
      // Exchanges may be bound in a circle.
      if (visited_.insert(name).second) pass_through(name);
    }
  }

  void follow_delayed_bindings() {
    const std::vector<QueuePtr> at_once = routes_.queues;
    is_delayed_ = true;
    for (const std::string& name : delaying_) pass_through(name);
    follow_bindings();
    for (const QueuePtr& queue : routes_.queues) routes_.delayed.insert(queue.get());
    for (const QueuePtr& queue : at_once) routes_.delayed.erase(queue.get());
  }

  // Takes the client's name for an exchange.
  void enter(std::string_view exchange) {
    if (!exchange.empty()) return next_.push_back(baton_name(vhost_, exchange));
    for (const std::string& key : keys_) {
      if (QueuePtr queue = topology_.queue(baton_name(vhost_, key)))
        routes_.queues.push_back(std::move(queue));
    }
  }

  void pass_through(const std::string& name) {
    const Exchange* exchange = topology_.exchange(name);
    if (exchange == nullptr) return;
    if (!is_delayed_ && exchange->stored.type() == kDelayedMessage &&
        delay_of(message_) > Millis(0))
      return delaying_.push_back(name);
    const BindingIndex::Matches matches =
        match(exchange->stored, topology_.live_bindings_from(name));
    routes_.steps += matches.steps + matches.found.size();
    for (const Binding* binding : matches.found) take(*binding);
    if (matches.found.empty() && exchange->stored.has_alternate())
      enter(exchange->stored.alternate());
  }

  [[nodiscard]] BindingIndex::Matches match(const v1::StoredExchange& exchange,
                                            const BindingIndex& bindings) const {
    BindingIndex::Matches matches;
    const std::string& type = routing_type(exchange);
    if (type == "fanout") {
      for (const auto& [item, binding] : bindings.all()) matches.found.push_back(binding);
    } else if (type == "headers") {
      bindings.match_headers(message_.properties.headers.value_or(Table()), matches);
    } else if (type == kConsistentHash) {
      matches.steps = bindings.all().size();
      if (matches.steps > 0) matches.found = {&choose_by_hash(exchange, bindings.all(), message_)};
    } else if (type == "topic") {
      bindings.match_topic(keys_, matches);
    } else {
      bindings.match_direct(keys_, matches);
    }
    return matches;
  }

  void take(const Binding& binding) {
    routes_.taken.push_back(&binding);
    const std::string& to = binding.stored.destination();
    binding.stored.to_exchange() ? next_.push_back(to)
                                 : routes_.queues.push_back(topology_.queue(to));
  }

  const Topology& topology_;
  const std::string_view vhost_;
  const Message& message_;
  std::vector<std::string> keys_;
  std::vector<std::string> next_;
  std::vector<std::string> delaying_;  // These exchanges are passed last.
  bool is_delayed_ = false;
  std::set<std::string> visited_;
  Routes routes_;
};

Routes Topology::route(std::string_view vhost, const Message& message) const {
  return Router(*this, vhost, message).run();
}

}  // namespace baton::amqp
