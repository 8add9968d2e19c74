// The part of Topology that finds the queues of a message.
#include <algorithm>

#include "gateway/amqp/routing/names.h"
#include "gateway/amqp/routing/topology.h"

namespace baton::amqp {
namespace {

bool headers_match(const Table& wanted, const std::optional<Table>& headers) {
  const std::string_view how = wanted.text("x-match").value_or("all");
  const bool needs_all = how.starts_with("all");
  for (const auto& [name, value] : wanted.fields()) {
    if (name == "x-match" || (name.starts_with("x-") && !how.ends_with("-with-x"))) continue;
    const std::optional<Value> given = headers ? headers->find(name) : std::nullopt;
    const bool fits = given && (value.type == 'V' || value.is_like(*given));
    if (fits != needs_all) return fits;
  }
  return needs_all;
}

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
    enter(message_.exchange);
    while (!next_.empty()) {
      const std::string name = std::move(next_.back());
      next_.pop_back();
      // Exchanges may be bound in a circle.
      if (visited_.insert(name).second) pass_through(name);
    }
    keep_distinct(routes_.queues, &Queue::name);
    keep_distinct(routes_.taken, &Binding::item);
    return std::move(routes_);
  }

 private:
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
    const std::size_t before = routes_.taken.size();
    if (const auto found = topology_.from_.find(name); found != topology_.from_.end())
      match(exchange->stored.type(), found->second);
    if (routes_.taken.size() == before && exchange->stored.has_alternate())
      enter(exchange->stored.alternate());
  }

  void match(std::string_view type, const Outgoing& outgoing) {
    if (type == "fanout" || type == "headers") {
      for (const auto& [item, binding] : outgoing.all) {
        if (type == "fanout" || headers_match(binding->arguments, message_.properties.headers))
          take(*binding);
      }
      return;
    }
    for (const std::string& key : keys_) {
      const auto same = outgoing.by_key.find(key);
      if (same == outgoing.by_key.end()) continue;
      for (const auto& [item, binding] : same->second) take(*binding);
    }
    if (type != "topic") return;
    for (const auto& [item, binding] : outgoing.with_pattern) {
      const auto fits = [&pattern = binding->pattern](const std::string& key) {
        return pattern && pattern->matches(key);
      };
      if (std::ranges::any_of(keys_, fits)) take(*binding);
    }
  }

  void take(const Binding& binding) {
    if (topology_.is_void(binding)) return;
    routes_.taken.push_back(&binding);
    const std::string& to = binding.stored.destination();
    binding.stored.to_exchange() ? next_.push_back(to)
                                 : routes_.queues.push_back(topology_.queue(to));
  }

  const Topology& topology_;
  const std::string_view vhost_;
  const Message& message_;
  const std::vector<std::string> keys_;
  std::vector<std::string> next_;
  std::set<std::string> visited_;
  Routes routes_;
};

Topology::Routes Topology::route(std::string_view vhost, const Message& message) const {
  return Router(*this, vhost, message).run();
}

}  // namespace baton::amqp
