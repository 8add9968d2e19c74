#include "center/core/tasks/series.h"

#include <algorithm>
#include <cstddef>

#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

bool has_dependencies(const Tables& tables, TaskId task) {
  return static_cast<bool>(FamilyTable::next(tables.families.dependencies, task, TaskId(1)));
}

}  // namespace

TaskId oldest_redriven(const Tables& tables, std::uint32_t order_key) {
  for (auto at = tables.redriven.lower_bound({order_key, 0, TaskId()}); !at.done(); ++at) {
    const auto [key, order, task] = at->first;
    if (key != order_key) break;
    if (!is_lost(tables, task, facts_of(tables, task))) return task;
  }
  return {};
}

bool may_pass(const Tables& tables, TaskId task, TaskId other) {
  if (!task || !has_dependencies(tables, other)) return false;
  const std::uint32_t row = facts_of(tables, task).row;
  if (row == kNoSlot || tables.counters.rules < Rules::k8) return false;
  // A task that has run came first. Otherwise the ranks decide, if at least the other's is exact.
  return tables.rows[row].token ||
         std::max(order_of(tables, task), tables.counters.created_below_8) <
             order_of(tables, other);
}

bool is_redriven_behind(const Tables& tables, TaskId task, TaskId holder) {
  const std::uint32_t key = facts_of(tables, task).order_key;
  return tables.redriven.find({key, order_of(tables, task), task}) != nullptr &&
         tables.order_keys[key].holder == holder && has_dependencies(tables, holder);
}

void pass_holder(Tables& tables, std::uint32_t order_key, TaskId task) {
  OrderKey& key = tables.order_keys.edit(order_key);
  if (key.holder) key.edit_series().push_front(key.holder);
  tables.rows.edit(facts_of(tables, task).row).place = 0;
  key.holder = task;
}

bool waits_for_key(const Tables& tables, std::uint32_t order_key, TaskId task,
                   TaskSeries::Place place) {
  const TaskFacts facts = facts_of(tables, task);
  if (facts.state != TaskState::kBlocked || facts.order_key != order_key) return false;
  if (is_lost(tables, task, facts)) return false;
  return facts.row == kNoSlot || tables.rows[facts.row].place == place;
}

void join_series(Work& work, std::uint32_t order_key, TaskId task) {
  OrderKey& key = work.tables.order_keys.edit(order_key);
  const bool free = !key.holder && key.series().empty();
  if (key.holder && may_pass(work.tables, task, key.holder))
    return pass_holder(work.tables, order_key, task);
  if (free || key.holder == task) {
    key.holder = task;
    return;
  }
  const TaskSeries::Place place = key.edit_series().push(task);
  const TaskFacts facts = facts_of(work.tables, task);
  if (facts.row != kNoSlot) work.tables.rows.edit(facts.row).place = place;
}

TaskId pass_key(Work& work, std::uint32_t order_key, TaskId holder) {
  Tables& tables = work.tables;
  if (tables.order_keys[order_key].holder != holder) return {};
  tables.order_keys.edit(order_key).holder = TaskId();
  tables.families.reconsider(holder);
  // The job is needed even if only stale entries are left, because new tasks queue up behind them.
  if (!choose_holder(work, order_key)) tables.jobs.free_keys.push_back(order_key);
  return tables.order_keys[order_key].holder;
}

void leave_series(Work& work, std::uint32_t order_key) {
  Tables& tables = work.tables;
  OrderKey& key = tables.order_keys.edit(order_key);
  if (--key.tasks == 0) {
    end_sweep(tables, order_key);
    // Which key takes the slot next differs between centers.
    if (work.since(Rules::k6)) std::erase(tables.jobs.free_keys, order_key);
    return tables.order_keys.remove(order_key);
  }
  // A series is swept when its stale entries exceed its tasks by more than this.
  constexpr std::size_t kGoneMax = 16;
  if (key.series().size() > 2 * key.tasks + kGoneMax &&
      tables.jobs.sweep_series.try_emplace(order_key, key.series().first_place()).second)
    tables.jobs.sweep_names.emplace(key.queue, key.name);
}

void end_sweep(Tables& tables, std::uint32_t order_key) {
  const OrderKey& key = tables.order_keys[order_key];
  if (tables.jobs.sweep_series.erase(order_key) != 0)
    tables.jobs.sweep_names.erase({key.queue, key.name});
}

bool choose_holder(Work& work, std::uint32_t order_key) {
  Tables& tables = work.tables;
  while (!tables.order_keys[order_key].series().empty()) {
    if (!work.spend()) return false;
    OrderKey& key = tables.order_keys.edit(order_key);
    const TaskId next = key.series().first();
    const bool waits = waits_for_key(tables, order_key, next, key.series().first_place());
    const TaskId older = oldest_redriven(tables, order_key);
    if (waits && may_pass(tables, older, next)) {
      pass_holder(tables, order_key, older);
      return true;
    }
    key.edit_series().pop();
    if (!waits) continue;
    key.holder = next;
    if (older && work.since(Rules::k8) && has_dependencies(tables, next))
      tables.jobs.suspects.emplace_back(work.index(), next);
    return true;
  }
  return true;
}

bool sweep_series(Work& work, std::uint32_t order_key, TaskSeries::Place& from) {
  TaskSeries& series = work.tables.order_keys.edit(order_key).edit_series();
  while (work.budget > 0) {
    const std::size_t looked =
        series.sweep(from, work.budget, [&](TaskId task, TaskSeries::Place place) {
          return waits_for_key(work.tables, order_key, task, place);
        });
    if (looked == 0) return true;
    work.budget -= static_cast<std::uint32_t>(looked);
  }
  return false;
}

}  // namespace baton::center
