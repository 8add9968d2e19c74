#include "center/core/tasks/history.h"

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

// Returns the number of the task's type in Effects::types, or 0 if the task has no type.
std::uint32_t type_number(Work& work, TaskId task) {
  if (work.tables.titles.empty()) return 0;
  const std::string& type = title_of(work.tables, task).type;
  if (type.empty()) return 0;
  std::uint32_t& number = work.type_numbers[type];
  if (number == 0) {
    work.effects.types.push_back(type);
    number = static_cast<std::uint32_t>(work.effects.types.size());
  }
  return number;
}

}  // namespace

void record_transition(Work& work, Transition step) {
  std::vector<Transition>& all = work.effects.transitions;
  step.type = type_number(work, step.first);
  if (all.empty() || !all.back().leads_to(step)) return all.push_back(step);
  const bool alike = all.back().queue == step.queue && all.back().type == step.type;
  if (!alike && work.since(Rules::k5)) return all.push_back(step);
  all.back().count += step.count;
  if (!alike) all.back().queue = QueueId();
}

void record_superseded(Work& work, TaskId task, Token token, const SessionId& session) {
  ++work.tables.counters.superseded;
  record_transition(work, {task, 1, TaskState::kNone, TaskState::kNone, Cause::kSuperseded, token,
                           session, facts_of(work.tables, task).queue});
}

}  // namespace baton::center
