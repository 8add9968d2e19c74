// Maps the values of workflow_values.h to their messages.
#pragma once

#include "common/base/wire/wire_fields.h"
#include "common/base/workflow_values.h"

namespace baton {

void map_fields(auto& wire, Is<TaskMessage> auto& message) {
  BATON_FIELD(name, message.name);
  BATON_FIELD(value, message.value);
  BATON_FIELD(id, message.id);
  BATON_FIELD(starts, message.starts);
}

void map_fields(auto& wire, Is<WorkflowOptions> auto& options) {
  BATON_FIELD(keep, options.keep);
  BATON_FIELD(received, options.received);
  BATON_FIELD(forget_signal, options.forget_signals);
  BATON_FIELD(children_read, options.children_read);
  BATON_FIELD(cancel_children, options.cancel_children);
  BATON_FIELD(news, options.news);
  BATON_FIELD(cancelled, options.cancelled);
  BATON_FIELD(step_failure, options.step_failure);
}

void map_fields(auto& wire, Is<Arrival> auto& arrival) {
  BATON_FIELD(name, arrival.name);
  BATON_FIELD(value, arrival.value);
  BATON_FIELD(number, arrival.number);
  BATON_FIELD(clock_ms, arrival.clock_ms);
  BATON_FIELD(starts, arrival.starts);
}

void map_fields(auto& wire, Is<WorkflowInfo> auto& info) {
  BATON_FIELD(clock_ms, info.clock_ms);
  BATON_FIELD(news, info.news);
  BATON_FIELD(piece_bytes, info.piece_bytes);
  BATON_FIELD(signal, info.signals);
  BATON_FIELD(message, info.messages);
  BATON_FIELD(cancel_requested, info.cancel_requested);
  BATON_FIELD(redrives, info.redrives);
  BATON_FIELD(forced, info.forced);
  BATON_FIELD(attempt_limit, info.attempt_limit);
  BATON_FIELD(backoff_min_ms, info.backoff_min);
  BATON_FIELD(backoff_max_ms, info.backoff_max);
  BATON_FIELD(holds_uncertain, info.holds_uncertain);
}

}  // namespace baton
