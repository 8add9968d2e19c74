// TaskOption: one row of the table in task_option_table.h.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "common/base/options/value_type.h"
#include "common/base/task_options.h"

namespace baton {

struct TaskOption {
  template <class... T>
  using MemberOfType = std::variant<T TaskOptions::*...>;
  using Member =
      MemberOfType<bool, std::uint32_t, Millis, WallTime, FailurePolicy, TombstoneFlag, TaskId,
                   Token, std::string, std::vector<TaskId>, std::vector<std::string>>;

  Member member;
  std::string_view name;  // The member's name, which the messages of validation use.
  std::string_view key;   // In JSON lines, and with - for _ as a flag. Empty: there is no flag.
  std::string_view rest;  // In the REST API and the outbox. Empty: they cannot set the option.
  std::uint8_t tag;       // In a stored task. 0: the record has another place for the option.
  ValueType type;         // The range applies only to an option that is set.
  std::string_view help;
  std::uint64_t default_value = 0;  // Of a scalar. A text or a list is empty by default.
  Since since{};
  bool is_inherited = true;         // A copy of a task (retry_of) takes it from the original.
  std::string_view not_for_runs{};  // Why the runs of a schedule cannot have it. Empty: they can.

  template <class T>
  [[nodiscard]] constexpr bool is(T TaskOptions::* wanted) const {
    const auto* own = std::get_if<T TaskOptions::*>(&member);
    return own != nullptr && *own == wanted;
  }

  // Calls `visit` with this option's member of `options`, and returns its result.
  template <class Options, class Visit>
  auto with_value(Options& options, Visit&& visit) const {
    return std::visit([&](auto own) { return visit(options.*own); }, member);
  }

  template <class T>
  [[nodiscard]] constexpr bool is_default(const T& value) const {
    if constexpr (requires { value.empty(); }) {
      return value.empty();
    } else {
      return to_scalar(value) == default_value;
    }
  }

  [[nodiscard]] bool is_set_in(const TaskOptions& options) const {
    return !with_value(options, [this](const auto& value) { return is_default(value); });
  }
};

}  // namespace baton
