// The oracle's series, dependencies, parents and children.
#include <algorithm>

#include "common/base/schedule_values.h"
#include "tests/model/ledger/oracle.h"

namespace baton::center::model {
namespace {

FailurePolicy or_fail(FailurePolicy policy) {
  return policy == FailurePolicy::kDefault ? FailurePolicy::kFail : policy;
}

}  // namespace

// ---- ordering keys ----

// A task that waits for its dependencies does not hold up an older one that was redriven.
bool Oracle::lets_pass(TaskId first, TaskId behind) {
  const OracleTask& blocked = tasks[first];
  const OracleTask& task = tasks[behind];
  const bool is_older =
      task.exact_order < blocked.exact_order && blocked.exact_order > created_below_8_;
  return since(Rules::k8) && blocked.waits() && blocked.blocked_on() > 0 && task.redriven &&
         (task.token || is_older);
}

// Gives the task its ordering key and returns true, or appends the task to the series.
bool Oracle::join_series(TaskId id) {
  const OracleTask& task = tasks[id];
  if (!task.order_key) return true;
  OracleOrderKey& key = queue_of(task).order_keys[*task.order_key];
  if (key.holder && lets_pass(key.holder, id))
    key.series.insert(key.series.begin(), std::exchange(key.holder, id));
  if (!key.holder || key.holder == id || has(Mistake::kTwoHolders)) {
    key.holder = id;
    return true;
  }
  key.series.push_back(id);
  return false;
}

void Oracle::release_key(TaskId id) {
  const OracleTask& task = tasks[id];
  if (!task.order_key) return;
  OracleOrderKey& key = queue_of(task).order_keys[*task.order_key];
  if (key.holder != id) return;
  key.holder = TaskId();
  std::erase_if(key.series, [this](TaskId next) { return shards[next.shard()].removed; });
  if (key.series.empty()) return;
  key.holder = key.series.front();
  std::set<std::pair<std::uint64_t, TaskId>> redriven;
  for (const TaskId other : key.series) {
    if (tasks[other].redriven) redriven.emplace(tasks[other].exact_order, other);
  }
  if (!redriven.empty() && lets_pass(key.holder, redriven.begin()->second))
    key.holder = redriven.begin()->second;
  else if (!redriven.empty() && since(Rules::k8) && tasks[key.holder].blocked_on() > 0)
    suspects_.push_back(key.holder);
  std::erase(key.series, key.holder);
  unblock(key.holder, Cause::kUnblocked);
}

// Moves the task on if nothing blocks it.
void Oracle::unblock(TaskId id, Cause cause) {
  OracleTask& task = tasks[id];
  if (task.acked || shards[id.shard()].removed) return;
  const bool holds = !task.order_key || queue_of(task).order_keys[*task.order_key].holder == id;
  TaskState next = TaskState::kReady;
  if (!holds || task.blocked_on() > 0) {
    next = TaskState::kBlocked;
  } else if (task.wait) {
    next = follow_wait(id);
  } else if (is_early(task)) {
    next = TaskState::kDelayed;
    task.backs_off = false;
  }
  if (next != task.state) move(id, next, cause, {}, {});
}

// Gives a pending child its idempotency key. Returns false if another task owns the key.
bool Oracle::takes_key(TaskId id) {
  const OracleTask& task = tasks[id];
  if (!task.birth_key) return true;
  const auto& [hash, content] = *task.birth_key;
  if (!is_free(task.queue, find_key(task.queue, hash))) return false;
  add_key(task.queue, hash, id, content);
  return true;
}

// Announces that the shard's offsets starting at `from` will never be done.
void Oracle::tell_lost(ShardId shard, std::uint64_t from) {
  std::set<TaskId> lost;
  for (const TaskId id : alive_) {
    for (const auto& [other, bond] : tasks[id].after) {
      if (other.shard() == shard && other.offset().value() >= from && bond != Bond::kOver)
        lost.insert(other);
    }
  }
  for (const TaskId id : lost) tellings_.push_back({id, true, false});
}

// ---- ends ----

void Oracle::told_end(TaskId id, TaskState from, TaskState to) {
  OracleTask& task = tasks[id];
  if (task.order_key) {
    OracleOrderKey& key = queue_of(task).order_keys[*task.order_key];
    std::erase(key.series, id);
    const bool of_schedule = since(Rules::k7) && task.order_key->starts_with(kScheduleOrderKeys);
    const bool holds_on = to == TaskState::kDead && !of_schedule &&
                          queue_of(task).settings.on_dead == OnDead::kHoldKey &&
                          !has(Mistake::kDeadHoldsNothing);
    if (!holds_on) release_key(id);
  }
  task.after.clear();
  if (from == TaskState::kDead) return;  // its death was already announced
  tellings_.push_back({id, to != TaskState::kDone, task.bond.has_value()});
}

void Oracle::tell_dependent(TaskId id, TaskId ended, bool failed) {
  OracleTask& task = tasks[id];
  if (!task.waits() || task.blocked_on() == 0) return;
  TaskId follows;
  if (tasks.contains(ended) && tasks[ended].kept && tasks[ended].replaced_by) {
    // Being replaced is no failure. The replacement takes over, unless there is nothing to wait for.
    const TaskId next = tasks[ended].replaced_by;
    const TaskState state = seen(next);
    const bool is_new = !task.after.contains(next) || task.after[next] == Bond::kOver;
    if (next != id && is_new && state != TaskState::kDone) {
      task.after[next] = Bond::kOpen;
      follows = next;
      if (state == TaskState::kDead || state == TaskState::kCancelled ||
          state == TaskState::kQuarantined)
        tellings_.push_back({next, true, false});
    }
    failed = false;
  }
  const FailurePolicy policy = or_fail(task.options.on_failed);
  if (failed && policy == FailurePolicy::kWait && !has(Mistake::kFailureIsEnd)) {
    task.after[ended] = Bond::kFailed;
    return;
  }
  if (failed && policy == FailurePolicy::kFail && !has(Mistake::kFailureIsEnd)) {
    task.reason.reset();
    end(id, TaskState::kDead, Cause::kDependencyFailed);
    return;
  }
  task.after[ended] = Bond::kOver;
  if (follows && (seen(follows) == TaskState::kBlocked || tasks[follows].is_parent))
    break_circles(id);
  if (follows) return;
  if (has(Mistake::kAfterAny)) task.after.clear();
  // A pending child also has to wait for its parent's ack.
  if (task.blocked_on() == 0 && task.state != TaskState::kPending) unblock(id, Cause::kUnblocked);
}

// ---- parents and children ----

std::vector<TaskId> Oracle::children_of(TaskId parent) const {
  const auto found = children_.find(parent);
  return found == children_.end() ? std::vector<TaskId>() : found->second;
}

std::size_t Oracle::children_with(TaskId parent, Bond bond) const {
  std::size_t found = 0;
  for (const TaskId child : children_of(parent)) found += tasks.at(child).bond == bond ? 1 : 0;
  return found;
}

// Includes children that ended while they were pending.
std::size_t Oracle::children_pending(TaskId parent) const {
  std::size_t found = 0;
  for (const TaskId child : children_of(parent)) found += tasks.at(child).unborn ? 1 : 0;
  return found;
}

FailurePolicy Oracle::policy_of(const OracleTask& parent) const {
  const bool stated = parent.policy != FailurePolicy::kDefault && !has(Mistake::kPolicyOfTask);
  return or_fail(stated ? parent.policy : parent.options.on_failed);
}

void Oracle::judge_parent(TaskId id) {
  OracleTask& task = tasks[id];
  if (task.waits() && task.wait && task.wait->children && !has(Mistake::kChildrenWakeNobody))
    unblock(id, Cause::kChildrenDone);
  if (!task.acked || task.state != TaskState::kBlocked) return;
  const FailurePolicy policy = policy_of(task);
  const bool failed = children_with(id, Bond::kFailed) > 0;
  const bool open = children_with(id, Bond::kOpen) + children_pending(id) > 0;
  if (failed && policy == FailurePolicy::kFail) {
    task.reason.reset();
    end(id, TaskState::kDead, Cause::kChildFailed);
  } else if (!open && (!failed || policy == FailurePolicy::kIgnore)) {
    end(id, TaskState::kDone, Cause::kChildrenDone);
  }
}

Bond Oracle::bond_of_failed(TaskId child) const {
  const bool is_handled = tasks.at(child).options.awaited && !has(Mistake::kAwaitedChildFails);
  return is_handled ? Bond::kOver : Bond::kFailed;
}

void Oracle::tell_parent(TaskId child, bool failed) {
  tasks[child].bond = failed ? bond_of_failed(child) : Bond::kOver;
  judge_parent(tasks[child].options.parent);
}

// Delivers the notices of this command: first to pending children, then to parents and dependents.
void Oracle::do_jobs() {
  while (!births_.empty()) {
    const Birth birth = births_.front();
    births_.pop_front();
    bool voided = false;
    std::vector<TaskId> children = children_of(birth.parent);
    std::sort(children.begin(), children.end());
    for (const TaskId child : children) {
      OracleTask& task = tasks[child];
      if (!task.unborn || task.options.parent_token != birth.token) continue;
      task.unborn = false;
      const bool lives = birth.acked || has(Mistake::kOrphansLive);
      voided = voided || !lives;
      const bool dead = task.state == TaskState::kDead;
      if (!lives && (dead || task.state == TaskState::kPending)) {
        end(child, TaskState::kVoid, Cause::kParentGone);
      } else if (dead && !takes_key(child)) {
        end(child, TaskState::kVoid, Cause::kDuplicate);
      } else if (task.state != TaskState::kPending) {
        if (lives) task.bond = bond_of_failed(child);
      } else if (takes_key(child)) {
        task.bond = Bond::kOpen;
        join_series(child);
        unblock(child, Cause::kParentAcked);
        break_circles(child);
      } else {
        end(child, TaskState::kVoid, Cause::kDuplicate);
      }
    }
    const bool none = voided && children_with(birth.parent, Bond::kOpen) +
                                        children_with(birth.parent, Bond::kFailed) +
                                        children_pending(birth.parent) ==
                                    0;
    const auto is_awaited = [this](TaskId child) { return tasks[child].options.awaited; };
    if (none && std::ranges::none_of(children, is_awaited)) tasks[birth.parent].is_parent = false;
    judge_parent(birth.parent);
  }
  while (!tellings_.empty()) {
    const Telling telling = tellings_.front();
    tellings_.pop_front();
    if (telling.to_parent) tell_parent(telling.task, telling.failed);
    std::vector<TaskId> dependents;
    for (const TaskId id : alive_) {
      const auto bond = tasks[id].after.find(telling.task);
      if (bond != tasks[id].after.end() && bond->second != Bond::kOver) dependents.push_back(id);
    }
    for (const TaskId id : dependents) tell_dependent(id, telling.task, telling.failed);
  }
  for (const TaskId child : std::exchange(let_go_, {})) hand_to_queue(child);
  for (const TaskId child : std::exchange(to_cancel_, {})) static_cast<void>(request_cancel(child));
}

}  // namespace baton::center::model
