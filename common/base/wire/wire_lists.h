// Converts the filters and rows of list_values.h to and from their messages in proto/broker.proto.
// The functions are templates so that common/base does not depend on protobuf.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>

#include "common/base/list_values.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_signal.h"
#include "common/base/wire/wire_uuid.h"

namespace baton {

template <class Message>
client::TaskFilter task_filter_from_wire(const Message& wire) {
  client::TaskFilter filter{.reason_has = wire.reason_has(),
                            .created_before = WallTime{wire.created_before_wall_ms()},
                            .attempts_min = wire.attempts_min(),
                            .order_key = wire.order_key(),
                            .fair_key = wire.fair_key(),
                            .newest_first = wire.newest_first(),
                            .type = wire.type(),
                            .name_has = wire.name_has(),
                            .created_after = WallTime{wire.created_after_wall_ms()},
                            .parent = TaskId(wire.parent()),
                            .consumer = wire.consumer(),
                            .priority = wire.priority(),
                            .retrying = wire.retrying()};
  for (const int state : wire.states())
    filter.states.push_back(enum_from_wire<client::TaskState>(state));
  if (wire.has_started()) filter.started = wire.started();
  return filter;
}

template <class Message>
void to_wire(const client::TaskFilter& filter, Message* out) {
  out->set_reason_has(filter.reason_has);
  out->set_created_before_wall_ms(filter.created_before.ms);
  out->set_attempts_min(filter.attempts_min);
  out->set_order_key(filter.order_key);
  out->set_fair_key(filter.fair_key);
  out->set_newest_first(filter.newest_first);
  for (const client::TaskState one : filter.states)
    out->add_states(static_cast<decltype(out->state())>(one));
  out->set_type(filter.type);
  out->set_name_has(filter.name_has);
  out->set_created_after_wall_ms(filter.created_after.ms);
  out->set_parent(filter.parent.value());
  if (filter.started) out->set_started(*filter.started);
  out->set_consumer(filter.consumer);
  out->set_priority(filter.priority);
  out->set_retrying(filter.retrying);
}

template <class Message>
client::TaskInfo task_info_from_wire(const Message& wire) {
  client::TaskInfo info;
  info.task = TaskId(wire.task());
  info.queue = wire.queue();
  info.state = client::task_state_from_wire(wire.state());
  info.priority = wire.priority();
  info.attempt = wire.attempt();
  info.failures = wire.failures();
  info.expiries = wire.expiries();
  info.token = Token(wire.token());
  info.session = SessionId(from_wire(wire.session()));
  info.consumer = wire.consumer();
  info.lease_left = Millis(wire.lease_left_ms());
  info.ready_in = Millis(wire.ready_in_ms());
  info.created = WallTime{wire.created_wall_ms()};
  info.reason = wire.reason();
  info.has_result = wire.has_result();
  info.result_bytes = wire.result_bytes();
  info.manager = wire.manager();
  info.not_before = WallTime{wire.not_before_wall_ms()};
  info.uncertain = wire.uncertain();
  info.percent = wire.percent();
  info.progress = wire.progress();
  info.checkpoint_bytes = wire.checkpoint_bytes();
  info.payload_bytes = wire.payload_bytes();
  info.order_key = wire.order_key();
  info.fair_key = wire.fair_key();
  info.parent = TaskId(wire.parent());
  info.children_open = wire.children_open();
  info.children_failed = wire.children_failed();
  info.retry_of = TaskId(wire.retry_of());
  info.blocked_on = wire.blocked_on();
  info.expires_in = Millis(wire.expires_in_ms());
  info.payload_kept = wire.payload_kept();
  info.type = wire.type();
  info.name = wire.name();
  info.started = wire.started();
  info.labels.assign(wire.label().begin(), wire.label().end());
  info.migrating = wire.migrating();
  info.migrating_to = wire.migrating_to();
  info.recovering = wire.recovering();
  info.log_bytes = wire.log_bytes();
  info.time_limit = millis_from_wire(wire.time_limit_ms());
  info.result_cut = wire.result_cut();
  info.writer_killed = wire.writer_killed();
  info.retrying = wire.retrying();
  if (wire.has_duration_ms()) info.duration = millis_from_wire(wire.duration_ms());
  info.suspended = wire.suspended();
  info.waits_for_signal = wire.waits_for_signal();
  info.waits_for_children = wire.waits_for_children();
  info.signals = signals_from_wire(wire);
  info.replaced_by = TaskId(wire.replaced_by());
  info.has_steps = wire.has_steps();
  return info;
}

template <class Message>
void to_wire(const client::TaskInfo& info, Message* out) {
  out->set_task(info.task.value());
  out->set_queue(info.queue);
  out->set_state(static_cast<decltype(out->state())>(info.state));
  out->set_priority(info.priority);
  out->set_attempt(info.attempt);
  out->set_failures(info.failures);
  out->set_expiries(info.expiries);
  out->set_token(info.token.value());
  if (info.session) to_wire(info.session, out->mutable_session());
  out->set_consumer(info.consumer);
  out->set_lease_left_ms(info.lease_left.count());
  out->set_ready_in_ms(info.ready_in.count());
  out->set_created_wall_ms(info.created.ms);
  out->set_reason(info.reason);
  out->set_has_result(info.has_result);
  out->set_result_bytes(info.result_bytes);
  out->set_manager(info.manager);
  out->set_not_before_wall_ms(info.not_before.ms);
  out->set_uncertain(info.uncertain);
  out->set_percent(info.percent);
  out->set_progress(info.progress);
  out->set_checkpoint_bytes(info.checkpoint_bytes);
  out->set_order_key(info.order_key);
  out->set_fair_key(info.fair_key);
  out->set_parent(info.parent.value());
  out->set_children_open(info.children_open);
  out->set_children_failed(info.children_failed);
  out->set_retry_of(info.retry_of.value());
  out->set_payload_bytes(info.payload_bytes);
  out->set_blocked_on(info.blocked_on);
  out->set_expires_in_ms(info.expires_in.count());
  out->set_payload_kept(info.payload_kept);
  out->set_type(info.type);
  out->set_name(info.name);
  out->set_started(info.started);
  for (const std::string& label : info.labels) out->add_label(label);
  out->set_migrating(info.migrating);
  out->set_migrating_to(info.migrating_to);
  out->set_recovering(info.recovering);
  out->set_log_bytes(info.log_bytes);
  out->set_time_limit_ms(static_cast<std::uint64_t>(info.time_limit.count()));
  out->set_result_cut(info.result_cut);
  out->set_writer_killed(info.writer_killed);
  out->set_retrying(info.retrying);
  if (info.duration) out->set_duration_ms(static_cast<std::uint64_t>(info.duration->count()));
  out->set_suspended(info.suspended);
  out->set_waits_for_signal(info.waits_for_signal);
  out->set_waits_for_children(info.waits_for_children);
  for (const Signal& signal : info.signals) to_wire(signal, out->add_signal());
  out->set_replaced_by(info.replaced_by.value());
  out->set_has_steps(info.has_steps);
}

template <class Message>
client::QueueInfo queue_info_from_wire(const Message& wire) {
  client::QueueInfo info;
  info.name = wire.name();
  info.ready = wire.ready();
  info.delayed = wire.delayed();
  info.claimed = wire.claimed();
  info.dead = wire.dead();
  info.quarantined = wire.quarantined();
  info.done = wire.done();
  info.created = wire.created();
  info.waiting = wire.waiting();
  info.held = wire.held();
  info.blocked = wire.blocked();
  info.cancelled = wire.cancelled();
  info.bytes = wire.bytes();
  info.paused = wire.paused();
  info.acked = wire.acked();
  info.suspended = wire.suspended();
  info.key_window = millis_from_wire(wire.key_window_ms());
  info.oldest_ready = millis_from_wire(wire.oldest_ready_ms());
  info.retrying = wire.retrying();
  info.failed_attempts = wire.failed_attempts();
  info.timed_out_attempts = wire.timed_out_attempts();
  info.failures_in_a_row = wire.failures_in_a_row();
  info.last_failure = wire.last_failure();
  info.last_failure_age = millis_from_wire(wire.last_failure_ms());
  info.flow = static_cast<client::QueueFlow>(wire.flow());
  info.stalled_for = millis_from_wire(wire.stalled_ms());
  info.stalled_task = TaskId(wire.stalled_task());
  if (info.stalled_task)
    info.stalled_because = static_cast<client::ExplainCode>(wire.stalled_because());
  info.stalled_reason = wire.stalled_reason();
  return info;
}

template <class Message>
void to_wire(const client::QueueInfo& info, Message* out) {
  out->set_name(info.name);
  out->set_ready(info.ready);
  out->set_delayed(info.delayed);
  out->set_claimed(info.claimed);
  out->set_dead(info.dead);
  out->set_quarantined(info.quarantined);
  out->set_done(info.done);
  out->set_created(info.created);
  out->set_waiting(info.waiting);
  out->set_held(info.held);
  out->set_blocked(info.blocked);
  out->set_cancelled(info.cancelled);
  out->set_bytes(info.bytes);
  out->set_paused(info.paused);
  out->set_acked(info.acked);
  out->set_suspended(info.suspended);
  out->set_key_window_ms(static_cast<std::uint64_t>(info.key_window.count()));
  out->set_oldest_ready_ms(static_cast<std::uint64_t>(info.oldest_ready.count()));
  out->set_retrying(info.retrying);
  out->set_failed_attempts(info.failed_attempts);
  out->set_timed_out_attempts(info.timed_out_attempts);
  out->set_failures_in_a_row(info.failures_in_a_row);
  out->set_last_failure(info.last_failure);
  out->set_last_failure_ms(static_cast<std::uint64_t>(info.last_failure_age.count()));
  out->set_flow(static_cast<decltype(out->flow())>(info.flow));
  out->set_stalled_ms(static_cast<std::uint64_t>(info.stalled_for.count()));
  if (!info.stalled_task) return;
  out->set_stalled_task(info.stalled_task.value());
  out->set_stalled_because(static_cast<decltype(out->stalled_because())>(info.stalled_because));
  out->set_stalled_reason(info.stalled_reason);
}

template <class Message>
client::Past past_from_wire(const Message& wire) {
  client::Past past{
      WallTime{wire.end_wall_ms()}, Millis(wire.step_ms()), Millis(wire.last_step_ms()), {}};
  const int steps = std::min({wire.created_size(), wire.done_size(), wire.failed_size(),
                              wire.waiting_size(), wire.running_size()});
  for (int i = 0; i < steps; ++i) {
    past.steps.push_back({wire.created(i), wire.done(i), wire.failed(i), wire.waiting(i),
                          wire.running(i), i < wire.blocked_size() ? wire.blocked(i) : 0});
  }
  return past;
}

template <class Message>
void to_wire(const client::Past& past, Message* out) {
  out->set_end_wall_ms(past.end.ms);
  out->set_step_ms(static_cast<std::uint32_t>(past.step.count()));
  out->set_last_step_ms(static_cast<std::uint32_t>(past.last_step.count()));
  for (const client::PastStep& step : past.steps) {
    out->add_created(step.created);
    out->add_done(step.done);
    out->add_failed(step.failed);
    out->add_waiting(step.waiting);
    out->add_running(step.running);
    out->add_blocked(step.blocked);
  }
}

template <class Message>
client::ConsumerInfo consumer_info_from_wire(const Message& wire) {
  client::ConsumerInfo info;
  info.session = SessionId(from_wire(wire.session()));
  info.name = wire.name();
  info.manager = wire.manager();
  info.connected = wire.connected();
  info.bearer = wire.bearer();
  info.queues.assign(wire.queue().begin(), wire.queue().end());
  info.claims = wire.claims();
  for (const auto& held : wire.held()) {
    info.held.push_back({TaskId(held.task()), held.queue(), Millis(held.held_ms()),
                         Millis(held.lease_left_ms()), held.name(), held.type(), held.priority(),
                         held.percent(), held.progress(), held.migrating(), held.migrating_to()});
  }
  info.silent = Millis(wire.silent_ms());
  info.has_left = wire.has_left();
  if (wire.has_agent()) info.agent = agent_info_from_wire(wire.agent());
  return info;
}

template <class Message>
void to_wire(const client::ConsumerInfo& info, Message* out) {
  to_wire(info.session, out->mutable_session());
  out->set_name(info.name);
  out->set_manager(info.manager);
  out->set_connected(info.connected);
  out->set_bearer(info.bearer);
  for (const std::string& queue : info.queues) out->add_queue(queue);
  out->set_claims(info.claims);
  for (const client::HeldTask& held : info.held) {
    auto* item = out->add_held();
    item->set_task(held.task.value());
    item->set_queue(held.queue);
    item->set_held_ms(held.held.count());
    item->set_lease_left_ms(held.lease_left.count());
    item->set_name(held.name);
    item->set_type(held.type);
    item->set_priority(held.priority);
    item->set_percent(held.percent);
    item->set_progress(held.progress);
    item->set_migrating(held.migrating);
    item->set_migrating_to(held.migrating_to);
  }
  out->set_silent_ms(info.silent.count());
  out->set_has_left(info.has_left);
  if (info.agent) to_wire(*info.agent, out->mutable_agent());
}

}  // namespace baton
