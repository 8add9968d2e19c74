#include "center/core/decisions/family.h"

#include <algorithm>
#include <string>
#include <utility>

#include "center/core/decisions/circles.h"
#include "center/core/decisions/inbox.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/finished_rows.h"
#include "center/core/tasks/series.h"
#include "center/core/tasks/task_keys.h"
#include "center/core/tasks/task_view.h"
#include "center/core/tasks/transition.h"
#include "common/base/task_reasons.h"

namespace baton::center {
namespace {

FailurePolicy policy_of(FailurePolicy stated) {
  return stated == FailurePolicy::kDefault ? FailurePolicy::kFail : stated;
}

// ---- tasks that run after others ----

// Notes whether the dependency `other` has failed. If so, the task waits for a redrive or an operator.
void set_failed(Work& work, TaskId task, TaskId other, const TaskFacts& facts, bool failed) {
  FamilyTable::Told* told = work.tables.families.dependents.edit({other, task});
  if (std::exchange(told->failed, failed) == failed) return;
  auto& count = work.tables.task_options.edit(facts.options).after_failed;
  count = failed ? count + 1 : count - 1;
}

// Lets the task wait for `next` in place of the dependency that `next` has replaced.
void follow_replacement(Work& work, TaskId task, TaskId replaced, TaskId next) {
  Tables& tables = work.tables;
  const TaskState state = state_of(tables, next);
  const bool follows_already = tables.families.dependents.find({next, task}) != nullptr;
  if (next == task || follows_already || state == TaskState::kDone)
    return remove_dependency(work, task, replaced);
  tables.families.undepend(task, replaced);
  tables.families.depend(task, next);
  if (state == TaskState::kBlocked || tables.families.families.find(next) != nullptr)
    break_circles(work, task);
  // A repeated notice of a failure changes nothing for the others, and keeps a long chain within the budget.
  if (state == TaskState::kDead)
    tables.jobs.tellings.push_back({next, Ending::kDied, {}, TaskId(1)});
  if (state == TaskState::kCancelled || state == TaskState::kQuarantined)
    tables.jobs.tellings.push_back({next, Ending::kFailed, {}, TaskId(1)});
}

// REQUIRES: the task depends on `ended`, which implies that it still waits.
void tell_dependent(Work& work, TaskId task, TaskId ended, Ending ending) {
  const TaskFacts facts = facts_of(work.tables, task);
  if (ending == Ending::kRevived) return set_failed(work, task, ended, facts, false);
  if (ending == Ending::kDone) return remove_dependency(work, task, ended);
  if (const TaskId next = replacement_of(work.tables, ended))
    return follow_replacement(work, task, ended, next);
  switch (policy_of(options_of(work.tables, facts)->on_failed)) {
    case FailurePolicy::kIgnore:
      return remove_dependency(work, task, ended);
    case FailurePolicy::kWait:
      return set_failed(work, task, ended, facts, true);
    default:
      return kill(work, task, Cause::kDependencyFailed,
                  "it was to run after task " + to_string(ended) + ", which failed");
  }
}

// ---- parents ----

// Counts a child's failure against its parent, unless the parent awaits the child and handles that itself.
void count_failed_child(Tables& tables, TaskId parent, TaskId child, bool is_dead) {
  Family& family = *tables.families.families.edit(parent);
  bool awaited = tables.families.kept.find({parent, child}) != nullptr;
  if (is_dead) {
    // Remember that the death was counted, so that a redrive can undo it.
    OptionsRow& options = tables.task_options.edit(facts_of(tables, child).options);
    awaited = options.awaited;
    options.failed_in = awaited ? Family::kNoDecision : family.decision;
  }
  if (!awaited) ++family.failed;
}

// REQUIRES: telling.parent is set.
void tell_parent(Work& work, const JobTable::Telling& telling) {
  Tables& tables = work.tables;
  Family* family = tables.families.families.edit(telling.parent);
  if (family == nullptr) return;
  const bool died = telling.ending == Ending::kDied;
  if (died && options_of(tables, facts_of(tables, telling.task))->failed_in != 0) return;
  --family->open;
  if (telling.ending != Ending::kDone)
    count_failed_child(tables, telling.parent, telling.task, died);
  judge_parent(work, telling.parent);
}

// ---- notices ----

// The notice of a death is obsolete if the task was redriven or discarded in the meantime.
bool is_obsolete(const Tables& tables, const JobTable::Telling& telling) {
  return telling.ending == Ending::kDied &&
         facts_of(tables, telling.task).state != TaskState::kDead;
}

// Delivers the first queued notice to its next recipient. Returns false if none is left.
bool tell_one(Work& work) {
  Tables& tables = work.tables;
  JobTable::Telling& front = tables.jobs.tellings.front();
  const JobTable::Telling telling = front;
  if (is_obsolete(tables, telling)) return false;
  if (telling.parent) {
    front.parent = TaskId();
    tell_parent(work, telling);
    return true;
  }
  const TaskId dependent =
      FamilyTable::next(tables.families.dependents, telling.task, telling.next);
  if (!dependent) return false;
  front.next = TaskId(dependent.value() + 1);
  // This takes about four times as long as a step of another job.
  if (work.since(Rules::k8)) work.budget -= std::min(work.budget, 3U);
  tell_dependent(work, dependent, telling.task, telling.ending);
  return true;
}

// ---- pending children ----

// Gives the child its idempotency key, if it has one. Returns false if another task owns the key.
bool take_own_key(Work& work, TaskId child, const TaskFacts& facts, const Unborn& unborn) {
  if (!unborn.has_key) return true;
  if (find_key(work, facts.queue, unborn.key).task) return false;
  name_task(work, facts.queue, unborn.key, {child, unborn.content_hash});
  return true;
}

// Starts the child. If another task owns its key, makes it void and returns false.
bool begin_life(Work& work, TaskId child, const TaskFacts& facts, const Unborn& unborn) {
  if (!take_own_key(work, child, facts, unborn)) {
    transition(work, child, TaskState::kVoid, Cause::kDuplicate);
    return false;
  }
  if (facts.order_key != kNoSlot) join_series(work, facts.order_key, child);
  unblock(work, child, Cause::kParentAcked);
  break_circles(work, child);
  return true;
}

// After this call, the parent is notified when the child ends.
void set_born(Tables& tables, const TaskFacts& facts) {
  if (facts.options != kNoSlot) tables.task_options.edit(facts.options).unborn = false;
}

void bear(Work& work, const JobTable::Birth& birth, TaskId child) {
  Tables& tables = work.tables;
  const Unborn unborn = *tables.families.pending.find({birth.parent, child});
  if (unborn.token > birth.token) return;  // spawned by a later claim, whose end decides
  tables.families.pending.erase({birth.parent, child});
  Family* family = tables.families.families.edit(birth.parent);
  if (family != nullptr) --family->pending;
  const TaskFacts facts = facts_of(tables, child);
  const bool waits = facts.state == TaskState::kPending;
  if (!birth.acked) {
    if (waits || facts.state == TaskState::kDead)
      transition(work, child, TaskState::kVoid, Cause::kParentGone);
    // If a later claim has acked the parent, keep the family for judge_parent().
    const bool none = family != nullptr && family->open + family->pending + family->failed == 0 &&
                      !family->awaits;
    if (none && !is_acked(tables, facts_of(tables, birth.parent)))
      tables.families.families.erase(birth.parent);
  } else if (waits && !is_lost(tables, child, facts)) {
    set_born(tables, facts);
    if (begin_life(work, child, facts, unborn) && family != nullptr) ++family->open;
  } else {
    // The child died, was cancelled or lost its payload while pending. A dead child can be
    // redriven, so it needs its key.
    if (facts.state == TaskState::kDead && !take_own_key(work, child, facts, unborn))
      return transition(work, child, TaskState::kVoid, Cause::kDuplicate);
    set_born(tables, facts);
    if (waits) quarantine(work, child, Cause::kRemoved, "");
    if (family != nullptr)
      count_failed_child(tables, birth.parent, child, facts.state == TaskState::kDead);
  }
}

bool bear_one(Work& work) {
  Tables& tables = work.tables;
  JobTable::Birth& front = tables.jobs.births.front();
  const JobTable::Birth birth = front;
  const TaskId child = FamilyTable::next(tables.families.pending, birth.parent, birth.next);
  if (!child) return false;
  front.next = TaskId(child.value() + 1);
  bear(work, birth, child);
  return true;
}

}  // namespace

void continue_births(Work& work) {
  JobTable& jobs = work.tables.jobs;
  while (!jobs.births.empty() && work.spend()) {
    if (bear_one(work)) continue;
    const TaskId parent = jobs.births.front().parent;
    jobs.births.pop_front();
    judge_parent(work, parent);
  }
}

void continue_notices(Work& work) {
  JobTable& jobs = work.tables.jobs;
  while (!jobs.tellings.empty() && work.spend()) {
    if (!tell_one(work)) jobs.tellings.pop_front();
  }
  // This comes last, because births and notices look at the kept children.
  if (jobs.births.empty()) continue_releases(work);
  continue_cancels(work);
}

// ---- new tasks ----

void join_family(Work& work, TaskId task, const TaskOptions& options, OptionsRow& row) {
  Tables& tables = work.tables;
  for (const TaskId other : options.after) {
    if (tables.members.knows(other) && state_of(tables, other) == TaskState::kDone) continue;
    ++row.after_open;
    tables.families.depend(task, other);
  }
  if (!options.parent) return;
  tables.families.children.insert({options.parent, task}, {});
  Family& family = tables.families.families[options.parent];
  family.awaits |= options.awaited;
  if (options.with_completion) {
    ++family.pending;
    tables.families.pending.insert({options.parent, task}, {options.parent_token, {}, 0, false});
  } else {
    ++family.open;
  }
}

void tell_failed(Work& work, TaskId task, const TaskOptions& options) {
  for (const TaskId other : options.after) {
    const bool waits = work.tables.families.dependents.find({other, task}) != nullptr;
    if (!waits || !work.tables.members.knows(other)) continue;
    const TaskState state = state_of(work.tables, other);
    const bool failed = state == TaskState::kDead || state == TaskState::kCancelled ||
                        state == TaskState::kQuarantined;
    if (failed) tell_dependent(work, task, other, Ending::kFailed);
  }
}

void tell_lost(Work& work, TaskId task, TaskId lost) {
  if (work.tables.families.dependents.find({lost, task}) != nullptr)
    tell_dependent(work, task, lost, Ending::kFailed);
}

void keep_key(Work& work, TaskId child, TaskId parent, const Uuid& key,
              std::uint64_t content_hash) {
  Unborn* unborn = work.tables.families.pending.edit({parent, child});
  unborn->key = key;
  unborn->content_hash = content_hash;
  unborn->has_key = true;
}

// ---- operators ----

void ignore_failed(Work& work, TaskId task, const TaskFacts& facts) {
  Tables& tables = work.tables;
  if (Family* family = tables.families.families.edit(task); family != nullptr) {
    family->failed = 0;
    ++family->decision;
    transition(work, task, TaskState::kBlocked, Cause::kResumed);
    judge_parent(work, task);
    return;
  }
  FamilyTable& families = tables.families;
  OptionsRow& options = tables.task_options.edit(facts.options);
  TaskId other = FamilyTable::next(families.dependencies, task, TaskId(1));
  for (; other; other = FamilyTable::next(families.dependencies, task, TaskId(other.value() + 1))) {
    if (!families.dependents.find({other, task})->failed) continue;
    families.undepend(task, other);
    --options.after_open;
  }
  options.after_failed = 0;
  if (options.after_open == 0) unblock(work, task, Cause::kResumed);
  if (state_of(tables, task) == TaskState::kBlocked)
    transition(work, task, TaskState::kBlocked, Cause::kResumed);
}

// ---- parents and children ----

FailurePolicy policy_of_parent(const Tables& tables, TaskId parent, const TaskFacts& facts) {
  const OptionsRow* options = options_of(tables, facts);
  FailurePolicy stated = tables.families.families.find(parent)->policy;
  if (stated == FailurePolicy::kDefault && options != nullptr) stated = options->on_failed;
  return policy_of(stated);
}

void judge_parent(Work& work, TaskId parent) {
  Tables& tables = work.tables;
  const Family* family = tables.families.families.find(parent);
  const TaskFacts facts = facts_of(tables, parent);
  const Suspension* wait = tables.suspensions.find(parent);
  if (wait != nullptr && wait->is_for_children() && facts.waits())
    return unblock(work, parent, Cause::kChildrenDone);
  const bool waits = family != nullptr && facts.row != kNoSlot && tables.rows[facts.row].acked &&
                     facts.state == TaskState::kBlocked;
  if (!waits) return;
  const FailurePolicy policy = policy_of_parent(tables, parent, facts);
  const bool failed = family->failed > 0;
  if (failed && policy == FailurePolicy::kFail) {
    kill(work, parent, Cause::kChildFailed, kChildFailedReason);
  } else if (family->open + family->pending == 0 && (!failed || policy == FailurePolicy::kIgnore)) {
    finish(work, facts.row, Cause::kChildrenDone);
  }
}

}  // namespace baton::center
