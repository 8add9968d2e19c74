// A value for each row of the table of task options, so that a test covers a new row by itself.
#pragma once

#include <string>
#include <type_traits>
#include <vector>

#include "common/base/options/task_option_table.h"

namespace baton::test {

// The value is in range and is not the default. It may break a rule that relates several options.
inline void set_sample(TaskOptions& options, const TaskOption& option) {
  option.with_value(options, [&option]<class T>(T& value) {
    if constexpr (std::is_same_v<T, TaskId> || std::is_same_v<T, std::vector<TaskId>>) {
      value = T{TaskId(ShardId(3), Offset(7))};
    } else if constexpr (requires { value.empty(); }) {
      value = T{std::string("sample")};
    } else {
      value = from_scalar<T>(option.type.max);
    }
  });
}

inline TaskOptions with_only(const TaskOption& option) {
  TaskOptions options;
  set_sample(options, option);
  return options;
}

}  // namespace baton::test
