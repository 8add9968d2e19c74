// Maps TaskOptions and QueueChange to their messages in proto/broker.proto.
//
// Decoding never fails: an out-of-range number becomes a value that validation rejects.
#pragma once

#include <cstdint>

#include "common/base/options/setting_rows.h"
#include "common/base/options/task_option_table.h"
#include "common/base/queue_settings.h"
#include "common/base/task_options.h"
#include "common/base/wire/wire_fields.h"

namespace baton {

// The member of TaskOptions for each field of the message.
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names, not expressions.
#define BATON_TASK_OPTION_FIELDS(FIELD)         \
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
  FIELD(after, after)                           \
  FIELD(on_failed, on_failed)                   \
  FIELD(parent, parent)                         \
  FIELD(parent_token, parent_token)             \
  FIELD(with_completion, with_completion)       \
  FIELD(retry_of, retry_of)                     \
  FIELD(max_expiries, max_expiries)             \
  FIELD(name, name)                             \
  FIELD(max_total_attempts, max_total_attempts) \
  FIELD(labels, label)                          \
  FIELD(headers, headers)                       \
  FIELD(soft_total_timeout, soft_total_timeout) \
  FIELD(backoff_min, backoff_min_ms)            \
  FIELD(backoff_max, backoff_max_ms)            \
  FIELD(latest, latest)                         \
  FIELD(max_delay, max_delay_ms)                \
  FIELD(awaited, awaited)                       \
  FIELD(tombstone, tombstone)                   \
  FIELD(uid, uid)                               \
  FIELD(over_limit, over_limit)

void map_fields(auto& wire, Is<TaskOptions> auto& options) {
#define BATON_USE(member, field) BATON_FIELD(field, options.member);
  BATON_TASK_OPTION_FIELDS(BATON_USE)
#undef BATON_USE
  // The default priority is 0 on the wire, where it takes no space.
  if constexpr (kIsReading<decltype(wire)>) {
    if (options.priority == 0) options.priority = kPriorityDefault;
  } else if (options.priority == kPriorityDefault) {
    wire.clear_priority();
  }
}

// Clears the options that came after the feature level.
template <class Message>
void clear_task_options_after(std::uint32_t level, Message& wire) {
#define BATON_USE(member, field) \
  if (kTaskOptionOf<&TaskOptions::member>.since.level > level) wire.clear_##field();
  BATON_TASK_OPTION_FIELDS(BATON_USE)
#undef BATON_USE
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

void map_fields(auto& wire, Is<QueueChange> auto& change) {
#define BATON_USE(field, name, ...) BATON_FIELD(field, change.name)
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
