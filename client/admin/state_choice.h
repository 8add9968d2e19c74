// StateChoice: the tasks that a person means by a word in a filter. The command line and the HTTP door
// share it. Besides the states it knows the three names that courses use.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/base/task_state.h"

namespace baton::client {

struct StateChoice {
  std::vector<TaskState> states;
  bool unstarted = false;  // It excludes claimed tasks whose work has begun.
};

// Knows CREATED, ASSIGNED and COMPLETED, in any letter case.
std::optional<StateChoice> find_course_name(std::string_view word);

// Also knows the states. Fails with invalid_argument, listing the valid words.
Result<StateChoice> parse_state_choice(std::string_view word);

}  // namespace baton::client
