#include "client/admin/state_choice.h"

#include <utility>

#include "common/base/labels.h"

namespace baton::client {

std::optional<StateChoice> find_course_name(std::string_view word) {
  using enum TaskState;
  if (same_ignoring_case(word, "created"))
    return StateChoice{{kReady, kHeld, kDelayed, kBlocked, kPending}};
  if (same_ignoring_case(word, "assigned")) return StateChoice{{kClaimed}, true};
  if (same_ignoring_case(word, "completed")) return StateChoice{{kDone}};
  return std::nullopt;
}

Result<StateChoice> parse_state_choice(std::string_view word) {
  if (std::optional<StateChoice> choice = find_course_name(word)) return std::move(*choice);
  const Result<TaskState> state = parse_task_state(word);
  if (state.ok()) return StateChoice{{state.value()}};
  return Status(ErrorCode::kInvalidArgument,
                state.status().message() + ", and also created, assigned, completed");
}

}  // namespace baton::client
