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
#include "common/base/options/task_option_table.h"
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

// The member of TaskOptions for each field of the message. LIST is for a repeated field.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names, not expressions.
#define BATON_TASK_OPTION_FIELDS(FIELD, LIST)   \
  FIELD(priority, priority)                     \
  FIELD(delay, delay_ms)                        \
  FIELD(not_before, not_before_wall_ms)         \
  FIELD(time_to_live, time_to_live_ms)          \
  FIELD(wait_timeout, wait_timeout_ms)          \
  FIELD(attempt_timeout, attempt_timeout_ms)    \
  FIELD(total_timeout, total_timeout_ms)        \
  FIELD(max_attempts, max_attempts)             \
  FIELD(key, key)                               \
  FIELD(order_key, order_key)                   \
  FIELD(fair_key, fair_key)                     \
  FIELD(fair_weight, fair_weight)               \
  FIELD(type, type)                             \
  LIST(after, after)                            \
  FIELD(on_failed, on_failed)                   \
  FIELD(parent, parent)                         \
  FIELD(parent_token, parent_token)             \
  FIELD(with_completion, with_completion)       \
  FIELD(retry_of, retry_of)                     \
  FIELD(max_expiries, max_expiries)             \
  FIELD(name, name)                             \
  FIELD(max_total_attempts, max_total_attempts) \
  LIST(labels, label)                           \
  FIELD(headers, headers)                       \
  FIELD(soft_total_timeout, soft_total_timeout) \
  FIELD(backoff_min, backoff_min_ms)            \
  FIELD(backoff_max, backoff_max_ms)            \
  FIELD(latest, latest)                         \
  FIELD(max_delay, max_delay_ms)                \
  FIELD(awaited, awaited)                       \
  FIELD(tombstone, tombstone)

template <class Value, class Wire>
void option_from_wire(const Wire& wire, Value& value) {
  if constexpr (std::is_same_v<Value, Millis>) {
    value = millis_from_wire(wire);
  } else if constexpr (std::is_enum_v<Value>) {
    value = enum_from_wire<Value>(wire);
  } else if constexpr (std::is_same_v<Value, Wire>) {
    value = wire;
  } else {
    value = Value{wire};
  }
}

// Returns what the setter of a field takes. `Wire` is what its getter returns.
template <class Wire, class Value>
Wire option_to_wire(const Value& value) {
  if constexpr (std::is_same_v<Value, std::string>) {
    return value;  // NOLINT(bugprone-return-const-ref-from-parameter): a member outlives the call
  } else {
    return static_cast<Wire>(to_scalar(value));
  }
}

template <class Message>
TaskOptions task_options_from_wire(const Message& wire) {
  TaskOptions options;
#define BATON_READ(member, field) option_from_wire(wire.field(), options.member);
#define BATON_READ_LIST(member, field) \
  for (const auto& item : wire.field()) options.member.emplace_back(item);
  BATON_TASK_OPTION_FIELDS(BATON_READ, BATON_READ_LIST)
#undef BATON_READ
#undef BATON_READ_LIST
  if (options.priority == 0) options.priority = kPriorityDefault;
  return options;
}

// Options with default values take no space on the wire. REQUIRES: `out` is empty.
template <class Message>
void to_wire(const TaskOptions& options, Message* out) {
#define BATON_WRITE(member, field)                                     \
  if (!kTaskOptionOf<&TaskOptions::member>.is_default(options.member)) \
    out->set_##field(option_to_wire<decltype(out->field())>(options.member));
#define BATON_WRITE_LIST(member, field)   \
  for (const auto& item : options.member) \
    out->add_##field(option_to_wire<decltype(out->field(0))>(item));
  BATON_TASK_OPTION_FIELDS(BATON_WRITE, BATON_WRITE_LIST)
#undef BATON_WRITE
#undef BATON_WRITE_LIST
}

// Clears the options that came after the feature level.
template <class Message>
void clear_task_options_after(std::uint32_t level, Message& wire) {
#define BATON_CLEAR(member, field) \
  if (kTaskOptionOf<&TaskOptions::member>.since.level > level) wire.clear_##field();
  BATON_TASK_OPTION_FIELDS(BATON_CLEAR, BATON_CLEAR)
#undef BATON_CLEAR
}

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
#define BATON_USE(field, name, ...) \
  if (wire.has_##field()) option_from_wire(wire.field(), change.name.emplace())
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
