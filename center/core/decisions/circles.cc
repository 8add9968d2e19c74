#include "center/core/decisions/circles.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/transition.h"

namespace baton::center {
namespace {

using Stage = Visit::Stage;

bool waits_for_others(const Tables& tables, TaskId task) {
  const TaskFacts facts = facts_of(tables, task);
  if (facts.state == TaskState::kDead || facts.has_ended_for_good()) return false;
  return facts.state == TaskState::kBlocked || facts.state == TaskState::kPending ||
         tables.families.families.find(task) != nullptr;
}

// Looks at the next entry of the series, and returns its task if that waits directly for `search.at`.
// A redriven task waits only for the holder, because it may pass the others when their turn comes.
TaskId next_in_series(const Tables& tables, WaiterSearch& search, std::uint32_t order_key) {
  const OrderKey& key = tables.order_keys[order_key];
  Visit& visit = search.visits[search.at];
  const auto [task, place] = key.series().first_from(visit.next_place);
  visit.next_place = place + std::uint64_t{1};
  if (!task) visit.stage = Stage::kLeaving;
  if (!task || !waits_for_key(tables, order_key, task, place)) return {};

  const bool holds = key.holder == search.at.task;
  const bool is_redriven = facts_of(tables, task).row != kNoSlot;
  const bool waits = is_redriven ? holds : holds || visit.is_placed;
  if (waits && !(holds && oldest_redriven(tables, order_key))) visit.stage = Stage::kLeaving;
  // Note the task's place, so that no later visit has to go through the series again to find it.
  if (Visit& other = search.visits[{task}]; !std::exchange(other.is_placed, true))
    other.next_place = place + std::uint64_t{1};
  return waits ? task : TaskId();
}

// Goes on through the dependents of `search.at`, its parent and its series. Not every call finds a task.
Waiter next_waiter(const Tables& tables, WaiterSearch& search) {
  const TaskId task = search.at.task;
  const TaskFacts facts = facts_of(tables, task);
  Visit& visit = search.visits[search.at];
  if (visit.stage == Stage::kDependents) {
    const TaskId from(visit.dependent.value() + 1);
    visit.dependent = FamilyTable::next(tables.families.dependents, task, from);
    if (visit.dependent) return {visit.dependent};
    visit.stage = Stage::kSeries;
    const OptionsRow* options = options_of(tables, facts);
    if (options == nullptr) return {};
    // A parent passes its key on when it is acked, unless it waits for the child before that.
    const Suspension* wait = tables.suspensions.find(options->parent);
    return {options->parent, options->awaited || (wait != nullptr && wait->is_for_children())};
  }
  const bool is_in_series = search.at.keeps_key && facts.order_key != kNoSlot &&
                            facts.state != TaskState::kPending && !is_acked(tables, facts);
  if (visit.stage == Stage::kSeries && is_in_series)
    return {next_in_series(tables, search, facts.order_key)};
  visit.stage = Stage::kDone;
  search.at = visit.waits_for;
  // If the task has left its series in the meantime, the one ahead of it goes on in its stead.
  Visit* before = facts.has_ended_for_good() ? search.visits.edit(search.at) : nullptr;
  if (before != nullptr && before->stage == Stage::kLeaving) before->stage = Stage::kSeries;
  return {};
}

// Extends the path to the waiter if it is new and can be part of a circle. Returns true if it is on the path.
bool enter(const Tables& tables, WaiterSearch& search, Waiter waiter) {
  if (!waiter.task || !waits_for_others(tables, waiter.task)) return false;
  Visit& visit = search.visits[waiter];
  if (visit.stage != Stage::kUnseen) return visit.stage != Stage::kDone;
  visit.stage = Stage::kDependents;
  visit.waits_for = std::exchange(search.at, waiter);
  return false;
}

// The search may have come by in an earlier entry.
bool still_waits_for(const Tables& tables, TaskId task, TaskId other) {
  const TaskFacts facts = facts_of(tables, other);
  const OptionsRow* options = options_of(tables, facts);
  const bool is_behind = facts.order_key != kNoSlot && !is_acked(tables, facts) &&
                         facts.order_key == facts_of(tables, task).order_key;
  return waits_for_others(tables, task) &&
         (is_behind || tables.families.dependents.find({other, task}) != nullptr ||
          (options != nullptr && options->parent == task));
}

// Breaks the circle that the path closes at `again`, unless it is of the application's own making.
void break_circle(Work& work, Waiter again) {
  Tables& tables = work.tables;
  WaiterSearch& search = tables.jobs.search;
  std::vector circle{again, search.at};  // Each waits for the next, and the last is the first.
  while (circle.back() != again) circle.push_back(search.visits[circle.back()].waits_for);
  work.search_budget -= std::min(work.search_budget, circle.size());
  const auto waits_for_latest = [&](Waiter waiter, Waiter other) {
    const std::uint32_t key = facts_of(tables, other.task).order_key;
    return key != kNoSlot &&
           tables.families.dependents.find({other.task, waiter.task}) != nullptr &&
           (tables.order_keys[key].newest == other.task || newer_task(tables, other.task));
  };
  const auto is_behind_holder = [&](Waiter waiter, Waiter other) {
    return is_redriven_behind(tables, waiter.task, other.task);
  };
  const auto is_free_of = [&](Waiter waiter, Waiter other) {
    return !still_waits_for(tables, waiter.task, other.task);
  };

  if (std::ranges::adjacent_find(circle, is_free_of) != circle.end()) {
    search = {};
  } else if (auto at = std::ranges::adjacent_find(circle, waits_for_latest); at != circle.end()) {
    remove_dependency(work, at[0].task, at[1].task);
    search.at = at[1];
    for (; at != circle.begin(); --at) search.visits.erase(*at);
  } else if (at = std::ranges::adjacent_find(circle, is_behind_holder); at != circle.end()) {
    pass_holder(tables, facts_of(tables, at->task).order_key, at->task);
    unblock(work, at->task, Cause::kUnblocked);
    search = {};
  }
}

}  // namespace

std::optional<std::set<TaskId>> waiters_of(const Tables& tables, TaskId task) {
  constexpr int kSearchStepsMax = 3 * 256;  // Most tasks take three.
  WaiterSearch search{.at = {task, false}};
  search.visits[search.at].stage = Stage::kDependents;
  for (int steps = 0; search.at.task; ++steps) {
    if (steps == kSearchStepsMax) return std::nullopt;
    enter(tables, search, next_waiter(tables, search));
  }
  std::set<TaskId> found;
  for (auto at = search.visits.begin(); !at.done(); ++at) {
    if (at->second.waits_for.task) found.insert(at->first.task);
  }
  return found;
}

void break_circles(Work& work, TaskId task) {
  Tables& tables = work.tables;
  if (!work.since(Rules::k8) || tables.families.dependents.empty()) return;
  if (waits_for_others(tables, task)) tables.jobs.suspects.emplace_back(work.index(), task);
  continue_circle_search(work);
}

void continue_circle_search(Work& work) {
  Tables& tables = work.tables;
  auto& suspects = tables.jobs.suspects;
  WaiterSearch& search = tables.jobs.search;
  while (!suspects.empty() && work.search_budget > 0) {
    --work.search_budget;
    const auto [since, task] = suspects.front();
    // What the search has visited since the task became a suspect needs no second visit.
    if (!search.at.task && since >= search.began) search = {.began = work.index()};
    const Waiter next = search.at.task ? next_waiter(tables, search) : Waiter{task};
    if (enter(tables, search, next)) {
      break_circle(work, next);
    } else if (!search.at.task) {
      suspects.pop_front();
    }
  }
  if (suspects.empty()) search = {};
}

}  // namespace baton::center
