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
  const std::string& type = shared_options_of(work.tables, task).type;
  if (type.empty()) return 0;
  std::uint32_t& number = work.type_numbers[type];
  if (number == 0) {
    work.effects.types.push_back(type);
    number = static_cast<std::uint32_t>(work.effects.types.size());
  }
  return number;
}

std::uint32_t user_number(Work& work, std::string_view user) {
  if (user.empty()) return 0;
  if (const auto known = work.user_numbers.find(user); known != work.user_numbers.end())
    return known->second;
  work.effects.users.emplace_back(user);
  const auto number = static_cast<std::uint32_t>(work.effects.users.size());
  return work.user_numbers.emplace(user, number).first->second;
}

// What follows for other tasks, such as the death of a dependent, names nobody.
std::uint32_t user_number(Work& work, const Transition& step) {
  const Work::Actor& actor = work.actor;
  if (!actor.user.empty() &&
      (actor.task ? step.first == actor.task : step.from == TaskState::kNone))
    return user_number(work, actor.user);
  if (!step.session) return 0;
  if (step.session != work.last_holder.first) {
    const SessionTable& sessions = work.tables.sessions;
    const std::uint32_t slot = sessions.find(step.session);
    work.last_holder = {step.session, slot == kNoSlot ? 0 : user_number(work, sessions[slot].user)};
  }
  return work.last_holder.second;
}

}  // namespace

void record_transition(Work& work, Transition step) {
  std::vector<Transition>& all = work.effects.transitions;
  step.type = type_number(work, step.first);
  step.user = user_number(work, step);
  if (all.empty() || !all.back().leads_to(step) || all.back().user != step.user)
    return all.push_back(step);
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
