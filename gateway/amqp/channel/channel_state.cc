#include "gateway/amqp/channel/channel_state.h"

#include <algorithm>

#include "common/base/usual_errors.h"

namespace baton::amqp {

Refusal ChannelState::change(Registry::Planner plan, std::function<Refusal()> step) {
  broker.registry.change(std::move(plan), then([step = std::move(step)](const Refusal& refusal) {
                           return refusal ? refusal : step();
                         }));
  return {};
}

Refusal ChannelState::with_queue(std::string name, const Use& use, const QueueStep& step) {
  if (name.empty()) name = last_queue;
  if (name.empty()) return {Code::kNotFound, "no previously declared queue"};
  const std::string own_name = connection.name_of(name);
  if (Refusal no = check(use.what, use.any_of, own_name)) return no;
  const auto use_queue = [this, name, own_name, use, step]() -> Refusal {
    const QueuePtr queue = broker.topology().queue(own_name);
    if (!queue && !use.may_be_missing) return {Code::kNotFound, "no " + quoted("queue", name)};
    const Refusal locked = queue ? check_owner(*queue, connection.holder) : Refusal();
    return locked ? locked : step(queue);
  };
  if (broker.topology().queues().contains(own_name) || name.starts_with(kReservedPrefix))
    return use_queue();

  const auto adopt = [this, name, own_name, use_queue](const Result<bool>& exists) {
    if (!exists.ok()) return Refusal::of(exists.status());
    if (!exists.value()) return use_queue();
    v1::StoredQueue wanted = new_queue(name);
    wanted.set_adopted(true);
    wanted.set_undeclared(true);
    return change(broker.queue_planner(own_name, wanted, /*is_temporary=*/false), use_queue);
  };
  broker.ask_if_queue_exists(own_name, then(adopt));
  return {};
}

Refusal ChannelState::count(const QueuePtr& queue,
                            std::function<Refusal(const Result<std::uint32_t>&)> step,
                            bool with_waiting) {
  const auto on_count = [with_waiting,
                         step = std::move(step)](const Result<client::QueueDetail>& told) {
    if (!told.ok() && told.status().code() != ErrorCode::kNotFound) return step(told.status());
    if (!told.ok()) return step(0U);
    const client::QueueInfo& info = told.value().info;
    const std::uint64_t ready =
        info.ready + (with_waiting ? info.delayed + info.blocked + info.held : 0);
    return step(static_cast<std::uint32_t>(std::min<std::uint64_t>(ready, UINT32_MAX)));
  };
  connection.pending.then(then([this, queue, on_count] {
    if (broker.options.manager.center_away_for().value_or(Duration(0)) > kAskTimeout)
      return on_count(center_unreachable());
    broker.maintenance.trim(queue, [&own = *broker.own, queue, counted = then(on_count)] {
      own.show_queue(queue->tasks, counted);
    });
    return Refusal();
  }));
  return {};
}

void ChannelState::touch(const QueuePtr& queue) {
  const bool is_due = broker.loop.now() - queue->written_at >= touch_interval(*queue);
  if (queue->arguments.expires && queue->consumers() == 0 && is_due && broker.registry.is_current())
    broker.registry.change([queue](const Topology& all) { return plan_touch(all, *queue); });
}

}  // namespace baton::amqp
