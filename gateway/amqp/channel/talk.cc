#include "gateway/amqp/channel/talk.h"

#include <algorithm>

namespace baton::amqp {

Refusal Talk::change(Registry::Planner plan, std::function<Refusal()> step) {
  house.registry.change(std::move(plan), then([step = std::move(step)](const Refusal& refusal) {
                          return refusal ? refusal : step();
                        }));
  return {};
}

v1::StoredQueue Talk::new_queue(std::string name) {
  v1::StoredQueue queue;
  queue.set_id(house.random.next() | 1);
  queue.set_use(static_cast<std::uint64_t>(house.loop.wall_now().ms));
  queue.set_vhost(peer.vhost);
  queue.set_name(std::move(name));
  return queue;
}

Refusal Talk::with_queue(std::string name, const Use& use, const QueueStep& step) {
  if (name.empty()) name = last_queue;
  if (name.empty()) return {Code::kNotFound, "no previously declared queue"};
  const std::string own_name = peer.name_of(name);
  if (Refusal no = check(use.what, use.any_of, own_name)) return no;
  const auto go_on = [this, name, own_name, use, step]() -> Refusal {
    const QueuePtr queue = house.topology().queue(own_name);
    if (!queue && !use.may_be_missing) return {Code::kNotFound, "no " + quoted("queue", name)};
    const Refusal locked = queue ? check_owner(*queue, peer.holder) : Refusal();
    return locked ? locked : step(queue);
  };
  if (house.topology().queues().contains(own_name) || name.starts_with(kReservedPrefix))
    return go_on();

  const auto adopt = [this, name, own_name, go_on](const Result<client::QueueDetail>& found) {
    if (found.status().code() == ErrorCode::kNotFound) return go_on();
    if (!found.ok()) return Refusal::of(found.status());
    v1::StoredQueue wanted = new_queue(name);
    wanted.set_adopted(true);
    wanted.set_undeclared(true);
    return change(house.queue_planner(own_name, wanted, /*is_temporary=*/false), go_on);
  };
  house.own->show_queue(own_name, then(adopt));
  return {};
}

Refusal Talk::count(const QueuePtr& queue,
                    std::function<Refusal(const Result<std::uint32_t>&)> step, bool with_waiting) {
  const auto on_count = [with_waiting,
                         step = std::move(step)](const Result<client::QueueDetail>& told) {
    if (!told.ok() && told.status().code() != ErrorCode::kNotFound) return step(told.status());
    if (!told.ok()) return step(0U);
    const client::QueueInfo& info = told.value().info;
    const std::uint64_t ready =
        info.ready + (with_waiting ? info.delayed + info.blocked + info.held : 0);
    return step(static_cast<std::uint32_t>(std::min<std::uint64_t>(ready, UINT32_MAX)));
  };
  peer.pending.then(then([this, queue, on_count] {
    if (house.options.manager.center_away_for().value_or(Duration(0)) > kAskTimeout)
      return on_count(Status(ErrorCode::kUnavailable, "the center cannot be reached"));
    house.own->show_queue(queue->tasks, then(on_count));
    return Refusal();
  }));
  return {};
}

void Talk::touch(const QueuePtr& queue) {
  const bool is_due = house.loop.now() - queue->written_at >= touch_interval(*queue);
  if (queue->arguments.expires && queue->consumers() == 0 && is_due && house.registry.is_current())
    house.registry.change([queue](const Topology& all) { return plan_touch(all, *queue); });
}

}  // namespace baton::amqp
