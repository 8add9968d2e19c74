// Maps the filters and rows of list_values.h to their messages in proto/broker.proto.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/list_values.h"
#include "common/base/wire/wire_agent.h"
#include "common/base/wire/wire_application.h"
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_signal.h"

namespace baton::client {

void map_fields(auto& wire, Is<FieldMatch> auto& match) {
  BATON_FIELD(path, match.path);
  BATON_FIELD(value, match.value);
}

void map_fields(auto& wire, Is<SearchProgress> auto& progress) {
  BATON_FIELD(searched, progress.searched);
  BATON_FIELD(percent, progress.percent);
  BATON_FIELD(back_to_wall_ms, progress.back_to);
  BATON_FIELD(unreachable_shard, progress.unreachable_shards);
}

void map_fields(auto& wire, Is<TaskFilter> auto& filter) {
  BATON_FIELD(reason_has, filter.reason_has);
  BATON_FIELD(created_before_wall_ms, filter.created_before);
  BATON_FIELD(attempts_min, filter.attempts_min);
  BATON_FIELD(order_key, filter.order_key);
  BATON_FIELD(fair_key, filter.fair_key);
  BATON_FIELD(newest_first, filter.newest_first);
  BATON_FIELD(states, filter.states);
  BATON_FIELD(type, filter.type);
  BATON_FIELD(name_has, filter.name_has);
  BATON_FIELD(created_after_wall_ms, filter.created_after);
  BATON_FIELD(parent, filter.parent);
  BATON_FIELD(started, filter.started);
  BATON_FIELD(consumer, filter.consumer);
  BATON_FIELD(priority, filter.priority);
  BATON_FIELD(retrying, filter.retrying);
  BATON_FIELD(where, filter.where);
  BATON_FIELD(task, filter.tasks);
}

void map_fields(auto& wire, Is<TaskInfo> auto& info) {
  BATON_FIELD(task, info.task);
  BATON_FIELD(queue, info.queue);
  BATON_FIELD(state, info.state);
  // A state that this build does not know is read as kNone.
  if constexpr (kIsReading<decltype(wire)>) info.state = task_state_from_wire(wire.state());
  BATON_FIELD(priority, info.priority);
  BATON_FIELD(attempt, info.attempt);
  BATON_FIELD(failures, info.failures);
  BATON_FIELD(expiries, info.expiries);
  BATON_FIELD(token, info.token);
  if (kIsReading<decltype(wire)> || info.session) BATON_FIELD(session, info.session);
  BATON_FIELD(consumer, info.consumer);
  BATON_FIELD(lease_left_ms, info.lease_left);
  BATON_FIELD(ready_in_ms, info.ready_in);
  BATON_FIELD(created_wall_ms, info.created);
  BATON_FIELD(reason, info.reason);
  BATON_FIELD(has_result, info.has_result);
  BATON_FIELD(result_bytes, info.result_bytes);
  BATON_FIELD(manager, info.manager);
  BATON_FIELD(not_before_wall_ms, info.not_before);
  BATON_FIELD(uncertain, info.uncertain);
  BATON_FIELD(percent, info.percent);
  BATON_FIELD(progress, info.progress);
  BATON_FIELD(checkpoint_bytes, info.checkpoint_bytes);
  BATON_FIELD(payload_bytes, info.payload_bytes);
  BATON_FIELD(order_key, info.order_key);
  BATON_FIELD(fair_key, info.fair_key);
  BATON_FIELD(parent, info.parent);
  BATON_FIELD(children_open, info.children_open);
  BATON_FIELD(children_failed, info.children_failed);
  BATON_FIELD(retry_of, info.retry_of);
  BATON_FIELD(blocked_on, info.blocked_on);
  BATON_FIELD(expires_in_ms, info.expires_in);
  BATON_FIELD(payload_kept, info.payload_kept);
  BATON_FIELD(type, info.type);
  BATON_FIELD(name, info.name);
  BATON_FIELD(started, info.started);
  BATON_FIELD(label, info.labels);
  BATON_FIELD(migrating, info.migrating);
  BATON_FIELD(migrating_to, info.migrating_to);
  BATON_FIELD(recovering, info.recovering);
  BATON_FIELD(log_bytes, info.log_bytes);
  BATON_FIELD(time_limit_ms, info.time_limit);
  BATON_FIELD(result_cut, info.result_cut);
  BATON_FIELD(writer_killed, info.writer_killed);
  BATON_FIELD(retrying, info.retrying);
  BATON_FIELD(duration_ms, info.duration);
  BATON_FIELD(suspended, info.suspended);
  BATON_FIELD(waits_for_signal, info.waits_for_signal);
  BATON_FIELD(waits_for_children, info.waits_for_children);
  BATON_FIELD(signal, info.signals);
  BATON_FIELD(replaced_by, info.replaced_by);
  BATON_FIELD(has_steps, info.has_steps);
  BATON_FIELD(tombstone, info.tombstone);
  BATON_FIELD(newer_task, info.newer_task);
  BATON_FIELD(overtaken, info.overtaken);
  BATON_FIELD(checkpoint_pieces, info.checkpoint_pieces);
  BATON_FIELD(waits_at, info.waits_at);
  BATON_FIELD(unread_messages, info.unread_messages);
  BATON_FIELD(cancel_requested, info.cancel_requested);
  BATON_FIELD(fingerprint, info.fingerprint);
  BATON_FIELD(death_stamp, info.death_stamp);
  BATON_FIELD(dead_for_ms, info.dead_for);
}

void map_fields(auto& wire, Is<QueueInfo> auto& info) {
  BATON_FIELD(name, info.name);
  BATON_FIELD(ready, info.ready);
  BATON_FIELD(delayed, info.delayed);
  BATON_FIELD(claimed, info.claimed);
  BATON_FIELD(dead, info.dead);
  BATON_FIELD(quarantined, info.quarantined);
  BATON_FIELD(done, info.done);
  BATON_FIELD(created, info.created);
  BATON_FIELD(waiting, info.waiting);
  BATON_FIELD(held, info.held);
  BATON_FIELD(blocked, info.blocked);
  BATON_FIELD(cancelled, info.cancelled);
  BATON_FIELD(bytes, info.bytes);
  BATON_FIELD(paused, info.paused);
  BATON_FIELD(acked, info.acked);
  BATON_FIELD(suspended, info.suspended);
  BATON_FIELD(key_window_ms, info.key_window);
  BATON_FIELD(results_reach_ms, info.results_reach);
  BATON_FIELD(results_limit, info.results_limit);
  BATON_FIELD(oldest_ready_ms, info.oldest_ready);
  BATON_FIELD(retrying, info.retrying);
  BATON_FIELD(failed_attempts, info.failed_attempts);
  BATON_FIELD(timed_out_attempts, info.timed_out_attempts);
  BATON_FIELD(failures_in_a_row, info.failures_in_a_row);
  BATON_FIELD(last_failure, info.last_failure);
  BATON_FIELD(last_failure_ms, info.last_failure_age);
  BATON_FIELD(flow, info.flow);
  BATON_FIELD(stalled_ms, info.stalled_for);
  BATON_FIELD(stalled_task, info.stalled_task);
  if (info.stalled_task) BATON_FIELD(stalled_because, info.stalled_because);
  if (kIsReading<decltype(wire)> || info.stalled_task)
    BATON_FIELD(stalled_reason, info.stalled_reason);
}

void map_fields(auto& wire, Is<HeldTask> auto& held) {
  BATON_FIELD(task, held.task);
  BATON_FIELD(queue, held.queue);
  BATON_FIELD(held_ms, held.held);
  BATON_FIELD(lease_left_ms, held.lease_left);
  BATON_FIELD(name, held.name);
  BATON_FIELD(type, held.type);
  BATON_FIELD(priority, held.priority);
  BATON_FIELD(percent, held.percent);
  BATON_FIELD(progress, held.progress);
  BATON_FIELD(migrating, held.migrating);
  BATON_FIELD(migrating_to, held.migrating_to);
}

void map_fields(auto& wire, Is<ConsumerInfo> auto& info) {
  BATON_FIELD(session, info.session);
  BATON_FIELD(name, info.name);
  BATON_FIELD(manager, info.manager);
  BATON_FIELD(connected, info.connected);
  BATON_FIELD(bearer, info.bearer);
  BATON_FIELD(queue, info.queues);
  BATON_FIELD(claims, info.claims);
  BATON_FIELD(held, info.held);
  BATON_FIELD(silent_ms, info.silent);
  BATON_FIELD(has_left, info.has_left);
  BATON_FIELD(agent, info.agent);
  BATON_FIELD(profile, info.profile);
}

}  // namespace baton::client

namespace baton {

// The message has one repeated field for each member of a step.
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

}  // namespace baton
