// Converts TaskOptions and QueueSettings to and from their messages in proto/broker.proto. The
// functions are templates so that common/base does not depend on protobuf.
//
// Decoding never fails: an out-of-range number becomes a value that validation rejects.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <type_traits>

#include "common/base/options/setting_rows.h"
#include "common/base/queue_settings.h"
#include "common/base/task_options.h"

namespace baton {

// Larger than every limit, but small enough to rule out overflow.
inline constexpr std::uint64_t kWireMillisMax = std::uint64_t{1} << 50;

inline Millis millis_from_wire(std::uint64_t ms) {
  return Millis(static_cast<std::int64_t>(std::min(ms, kWireMillisMax)));
}
// Converts to a one-byte enum. An out-of-range number becomes 255, which is never valid.
template <class Enum>
Enum enum_from_wire(int number) {
  return static_cast<Enum>(number < 0 || number > 255 ? 255 : number);
}

template <class Message>
TaskOptions task_options_from_wire(const Message& wire) {
  TaskOptions options;
  if (wire.priority() != 0) options.priority = wire.priority();
  options.delay = millis_from_wire(wire.delay_ms());
  options.not_before = WallTime{wire.not_before_wall_ms()};
  options.time_to_live = millis_from_wire(wire.time_to_live_ms());
  options.wait_timeout = millis_from_wire(wire.wait_timeout_ms());
  options.attempt_timeout = millis_from_wire(wire.attempt_timeout_ms());
  options.total_timeout = millis_from_wire(wire.total_timeout_ms());
  options.max_attempts = wire.max_attempts();
  options.key = wire.key();
  options.order_key = wire.order_key();
  options.fair_key = wire.fair_key();
  options.fair_weight = wire.fair_weight();
  options.type = wire.type();
  for (const std::uint64_t task : wire.after()) options.after.emplace_back(task);
  options.on_failed = enum_from_wire<FailurePolicy>(wire.on_failed());
  options.parent = TaskId(wire.parent());
  options.parent_token = Token(wire.parent_token());
  options.with_completion = wire.with_completion();
  options.retry_of = TaskId(wire.retry_of());
  options.max_expiries = wire.max_expiries();
  options.name = wire.name();
  options.max_total_attempts = wire.max_total_attempts();
  options.labels.assign(wire.label().begin(), wire.label().end());
  options.headers = wire.headers();
  options.soft_total_timeout = wire.soft_total_timeout();
  options.backoff_min = millis_from_wire(wire.backoff_min_ms());
  options.backoff_max = millis_from_wire(wire.backoff_max_ms());
  options.latest = wire.latest();
  options.max_delay = millis_from_wire(wire.max_delay_ms());
  options.awaited = wire.awaited();
  return options;
}

// Fields with default values take no space on the wire.
template <class Message>
void to_wire(const TaskOptions& options, Message* out) {
  using Policy = std::remove_cvref_t<decltype(out->on_failed())>;
  if (options.priority != kPriorityDefault) out->set_priority(options.priority);
  out->set_delay_ms(static_cast<std::uint64_t>(options.delay.count()));
  out->set_not_before_wall_ms(options.not_before.ms);
  out->set_time_to_live_ms(static_cast<std::uint64_t>(options.time_to_live.count()));
  out->set_wait_timeout_ms(static_cast<std::uint64_t>(options.wait_timeout.count()));
  out->set_attempt_timeout_ms(static_cast<std::uint64_t>(options.attempt_timeout.count()));
  out->set_total_timeout_ms(static_cast<std::uint64_t>(options.total_timeout.count()));
  out->set_max_attempts(options.max_attempts);
  out->set_key(options.key);
  out->set_order_key(options.order_key);
  out->set_fair_key(options.fair_key);
  out->set_fair_weight(options.fair_weight);
  out->set_type(options.type);
  for (const TaskId task : options.after) out->add_after(task.value());
  out->set_on_failed(static_cast<Policy>(options.on_failed));
  out->set_parent(options.parent.value());
  out->set_parent_token(options.parent_token.value());
  out->set_with_completion(options.with_completion);
  out->set_retry_of(options.retry_of.value());
  out->set_max_expiries(options.max_expiries);
  if (!options.name.empty()) out->set_name(options.name);
  out->set_max_total_attempts(options.max_total_attempts);
  for (const std::string& label : options.labels) out->add_label(label);
  out->set_soft_total_timeout(options.soft_total_timeout);
  out->set_backoff_min_ms(static_cast<std::uint64_t>(options.backoff_min.count()));
  out->set_backoff_max_ms(static_cast<std::uint64_t>(options.backoff_max.count()));
  out->set_latest(options.latest);
  out->set_max_delay_ms(static_cast<std::uint64_t>(options.max_delay.count()));
  out->set_awaited(options.awaited);
  if (!options.headers.empty()) out->set_headers(options.headers);
}

template <class T, class Field>
T setting_from_wire(Field field) {
  if constexpr (std::is_same_v<T, Millis>) {
    return millis_from_wire(field);
  } else if constexpr (std::is_enum_v<T>) {
    return enum_from_wire<T>(field);
  } else {
    return T{field};
  }
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names and types

// Expands to USE(field, name, ...) with the field of `wire` that holds a row of the table of queue
// settings. The field has the row's name, followed by _ms for a duration and _wall_ms for a time.
#define BATON_WITH_FIELD(USE, name, ...)                      \
  if constexpr (requires { wire.name##_ms(); }) {             \
    USE(name##_ms, name, __VA_ARGS__);                        \
  } else if constexpr (requires { wire.name##_wall_ms(); }) { \
    USE(name##_wall_ms, name, __VA_ARGS__);                   \
  } else {                                                    \
    USE(name, name, __VA_ARGS__);                             \
  }
#define BATON_ROW(...) BATON_WITH_FIELD(BATON_USE, __VA_ARGS__)

// Returns the settings that are present in `wire`.
template <class Message>
QueueChange queue_change_from_wire(const Message& wire) {
  QueueChange change;
#define BATON_USE(field, name, Type, ...) \
  if (wire.has_##field()) change.name = setting_from_wire<Type>(wire.field())
  BATON_QUEUE_SETTINGS(BATON_ROW, BATON_ROW)
#undef BATON_USE
  return change;
}

template <class Message>
void to_wire(const QueueChange& change, Message* out) {
  Message& wire = *out;
#define BATON_USE(field, name, ...) \
  if (change.name) wire.set_##field(static_cast<decltype(wire.field())>(to_scalar(*change.name)))
  BATON_QUEUE_SETTINGS(BATON_ROW, BATON_ROW)
#undef BATON_USE
}

// Clears the settings that came after the feature level.
template <class Message>
void clear_settings_after(std::uint32_t level, Message& wire) {
#define BATON_USE(field, name, Type, default_value, values, first, help) \
  if (first.level > level) wire.clear_##field()
  BATON_QUEUE_SETTINGS(BATON_ROW, BATON_ROW)
#undef BATON_USE
}

#undef BATON_ROW
#undef BATON_WITH_FIELD
// NOLINTEND(bugprone-macro-parentheses)

}  // namespace baton
