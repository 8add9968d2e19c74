#include "gateway/amqp/cluster/consumers.h"

#include <vector>

namespace baton::amqp {

Refusal Consumers::add(const QueuePtr& queue, bool exclusive, Closure on_gone, Id& id) {
  Here& here = queues_[{queue->name, queue->stored.id()}];
  if (here.exclusive || (exclusive && !here.on_gone.empty()))
    return {Code::kAccessRefused, quoted("queue", queue->stored.name()) + " in exclusive use"};
  here.exclusive = exclusive;
  here.on_gone[id = ++last_id_] = std::move(on_gone);
  return {};
}

void Consumers::remove(const Queue& queue, Id id) {
  const auto here = queues_.find({queue.name, queue.stored.id()});
  here->second.on_gone.erase(id);
  if (here->second.on_gone.empty()) queues_.erase(here);
}

Plan Consumers::plan(const Queue& queue) const {
  v1::Holder holder = door_();
  if (const auto here = queues_.find({queue.name, queue.stored.id()}); here != queues_.end()) {
    holder.set_count(static_cast<std::uint32_t>(here->second.on_gone.size()));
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
  std::vector<Closure> gone;
  for (auto at = queues_.lower_bound({name, 0}); at != queues_.end() && at->first.first == name;
       ++at) {
    if (queue && queue->stored.id() == at->first.second && !needed.refusal) continue;
    for (const auto& [id, on_gone] : at->second.on_gone) gone.push_back(on_gone);
  }
  for (const Closure& on_gone : gone) on_gone();
}

}  // namespace baton::amqp
