#include "gateway/amqp/cluster/consumers.h"

#include <vector>

namespace baton::amqp {

Refusal Consumers::add(const QueuePtr& queue, bool exclusive, OnChange on_change, Id& id) {
  if (exclusive && queue->arguments.single_active_consumer)
    return {Code::kAccessRefused, quoted("queue", queue->stored.name()) +
                                      " has a single active consumer, and so no exclusive one"};
  Here& here = queues_[{queue->name, queue->stored.id()}];
  if (here.exclusive || (exclusive && !here.on_change.empty()))
    return {Code::kAccessRefused, quoted("queue", queue->stored.name()) + " in exclusive use"};
  here.exclusive = exclusive;
  here.on_change[id = ++last_id_] = std::move(on_change);
  return {};
}

void Consumers::remove(const QueuePtr& queue, Id id, const Ticket& ticket) {
  const auto here = queues_.find({queue->name, queue->stored.id()});
  here->second.on_change.erase(id);
  if (here->second.on_change.empty()) queues_.erase(here);
  record(queue, [ticket](const Refusal&) {});
}

void Consumers::remove_after(Pending& pending, const QueuePtr& queue, Id id) {
  const auto ticket = std::make_shared<Ticket>();
  pending.then(gate_.on_loop([this, queue, id, ticket] {
    remove(queue, id, std::exchange(*ticket, nullptr));
    reconcile(queue->name);
  }));
  *ticket = pending.ticket();  // Taken only now, or the wait above would be for itself.
}

bool Consumers::is_active(const Queue& queue, Id id) const {
  if (!queue.arguments.single_active_consumer) return true;
  const QueuePtr now = registry_.topology().current(queue);
  return now && !now->stored.consumers().empty() &&
         now->stored.consumers(0).life() == door_().life() &&
         queues_.at({queue.name, queue.stored.id()}).on_change.begin()->first == id;
}

Plan Consumers::plan(const Queue& queue) const {
  v1::Holder holder = door_();
  if (const auto here = queues_.find({queue.name, queue.stored.id()}); here != queues_.end()) {
    holder.set_count(static_cast<std::uint32_t>(here->second.on_change.size()));
    holder.set_exclusive(here->second.exclusive);
  }
  return plan_consumers(registry_.topology(), queue, holder);
}

void Consumers::record(const QueuePtr& queue, Registry::Done done) {
  registry_.change([this, queue](const Topology&) { return plan(*queue); }, std::move(done));
}

void Consumers::reconcile(const std::string& name) {
  const QueuePtr queue = registry_.topology().queue(name);
  const Plan needed = queue ? plan(*queue) : Plan();
  if (!needed.change.items.empty() && registry_.is_current()) record(queue, {});
  std::vector<Closure> calls;
  for (auto at = queues_.lower_bound({name, 0}); at != queues_.end() && at->first.first == name;
       ++at) {
    const bool is_gone = !queue || queue->stored.id() != at->first.second || needed.refusal;
    if (!is_gone && !queue->arguments.single_active_consumer) continue;
    for (const auto& [id, on_change] : at->second.on_change)
      calls.emplace_back(std::bind_front(on_change, is_gone));
  }
  for (const Closure& call : calls) call();
}

}  // namespace baton::amqp
