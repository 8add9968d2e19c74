#include "client/admin/foresight.h"

#include <algorithm>
#include <utility>

#include "common/base/task_reasons.h"

namespace baton::client {
namespace {

constexpr char kAnotherFailed[] = "a task that it waits for has failed";

Status refused(const std::string& why) { return {ErrorCode::kConflict, why}; }

bool has_failed(TaskState state) {
  return state == TaskState::kDead || state == TaskState::kCancelled ||
         state == TaskState::kQuarantined || state == TaskState::kVoid;
}

bool allowed(TaskAction action, TaskState state) {
  const bool held = state == TaskState::kHeld;
  const bool waits =
      state == TaskState::kReady || state == TaskState::kDelayed || state == TaskState::kBlocked;
  switch (action) {
    case TaskAction::kCancel:
      return held || waits || state == TaskState::kPending || state == TaskState::kClaimed ||
             state == TaskState::kCancelled;
    case TaskAction::kRedrive:
    case TaskAction::kForceRedrive:
      return state == TaskState::kDead;
    case TaskAction::kDiscard:
      return state == TaskState::kDead || state == TaskState::kQuarantined;
    case TaskAction::kResume:
    case TaskAction::kComplete:
      return held;  // blocked tasks are decided in on_explained()
    case TaskAction::kKill:
      return held || waits || state == TaskState::kDead;
    case TaskAction::kMigrate:
    case TaskAction::kMigrateNow:
      return state == TaskState::kClaimed;
    case TaskAction::kSignal:
    case TaskAction::kMessage:
      return state != TaskState::kDone && state != TaskState::kCancelled &&
             state != TaskState::kVoid;
    case TaskAction::kRequestCancel:
      return state != TaskState::kDone && state != TaskState::kQuarantined &&
             state != TaskState::kVoid;
    case TaskAction::kRunNow:
      return state == TaskState::kDelayed;
  }
  return false;
}

Foreseen by_state(TaskAction action, TaskState state) {
  if (allowed(action, state)) return {{}, state, ""};
  return {refused("the task is " + std::string(to_string(state))), state, ""};
}

// Returns true if the task was acked and waits for its children, or for a decision about them.
bool waits_for_children(const Explanation& why) {
  if (why.task.suspended) return false;
  return why.because == ExplainCode::kChildren ||
         (why.because == ExplainCode::kDecision && why.task.blocked_on == 0);
}

void add_condition(std::string& all, const std::string& one) {
  all += (all.empty() ? "" : ", and ") + one;
}

}  // namespace

void Foresight::begin(std::function<void()> ready) {
  if (!is_redrive(action_)) return loop_.post(std::move(ready));
  admin_.list_managers(timeout_,
                       [this, ready = std::move(ready)](Result<std::vector<ManagerInfo>> managers) {
                         if (managers.ok()) managers_ = std::move(managers).value();
                         ready();
                       });
}

void Foresight::look(TaskId task, Done done) {
  admin_.task(task, timeout_, [this, done = std::move(done)](const Result<TaskInfo>& found) {
    if (found.ok()) return on_task(found.value(), done);
    done({found.status(), TaskState::kNone, ""});
  });
}

void Foresight::on_task(const TaskInfo& task, Done done) {
  if (task.queue.empty() && task.state == TaskState::kCancelled)
    return done({refused("the task has ended, and nothing of it is kept"), task.state, ""});
  const bool decides = action_ == TaskAction::kResume || action_ == TaskAction::kComplete;
  if (task.state == TaskState::kBlocked && decides) return explain(task.task, std::move(done));
  if (task.state != TaskState::kDead || !is_redrive(action_))
    return done(by_state(action_, task.state));
  look_at_payload(std::make_shared<Dead>(Dead{task, "", std::move(done)}));
}

// ---- blocked tasks --------------------------------------------------------------------------

void Foresight::explain(TaskId task, Done done) {
  admin_.explain_task(task, timeout_,
                      [this, done = std::move(done)](const Result<Explanation>& why) {
                        if (why.ok()) return on_explained(why.value(), done);
                        done({why.status(), TaskState::kBlocked, ""});
                      });
}

void Foresight::on_explained(const Explanation& why, Done done) {
  const TaskState state = why.task.state;
  if (state != TaskState::kBlocked) return done(by_state(action_, state));
  const bool in_circle = why.because == ExplainCode::kDeadlock;
  if (action_ == TaskAction::kComplete) {
    if (in_circle && why.task.blocked_on == 0 && !why.task.suspended)
      return done({{}, state, "it waits for its children"});
    if (waits_for_children(why)) return done({{}, state, ""});
    return done({refused("the task is blocked, but not waiting for its children"), state, ""});
  }
  if (why.because == ExplainCode::kDecision) return done({{}, state, ""});
  const bool after = why.because == ExplainCode::kAfter || in_circle;
  if (after && why.task.blocked_on > 0 && why.other) return look_at_other(why, std::move(done));
  if (why.task.blocked_on > 0) return done({{}, state, kAnotherFailed});
  done({refused("the task is blocked, but not by one that failed"), state, ""});
}

// If any task that this one runs after has failed, the explanation names a failed one.
void Foresight::look_at_other(const Explanation& why, Done done) {
  admin_.task(why.other, timeout_, [done = std::move(done)](const Result<TaskInfo>& other) {
    const TaskState state = TaskState::kBlocked;
    if (!other.ok()) return done({{}, state, kAnotherFailed});
    if (has_failed(other.value().state)) return done({{}, state, ""});
    done({refused("the task is blocked, but not by one that failed"), state, ""});
  });
}

// ---- dead tasks -----------------------------------------------------------------------------

// A payload can be missing only if its store was replaced or removed. Other payloads are not
// fetched.
bool Foresight::may_lack_payload(TaskId task) const {
  if (managers_.empty()) return false;
  const auto owner = std::ranges::find_if(managers_, [&](const ManagerInfo& manager) {
    return std::ranges::find(manager.shards, task.shard()) != manager.shards.end();
  });
  return owner == managers_.end() || owner->sealed;
}

void Foresight::look_at_payload(const DeadPtr& dead) {
  if (!may_lack_payload(dead->task.task)) return look_at_parent(dead);
  admin_.task_payload(dead->task.task, timeout_, [this, dead](const Result<std::string>& payload) {
    const ErrorCode code = payload.status().code();
    if (code == ErrorCode::kNotFound || code == ErrorCode::kDataLoss)
      return end(dead, {ErrorCode::kDataLoss, "its payload is gone"});
    if (!payload.ok()) add_condition(dead->only_if, "its payload still exists");
    look_at_parent(dead);
  });
}

void Foresight::look_at_parent(const DeadPtr& dead) {
  const TaskInfo& task = dead->task;
  if (task.overtaken && action_ == TaskAction::kRedrive)
    return end(dead, overtaken_by(task.newer_task));
  if (task.children_failed > 0) {
    if (task.reason == kChildFailedReason)
      return end(dead, refused("it is dead because of its children: redrive those first"));
    add_condition(dead->only_if, "a failed child was not the cause of its death");
  }
  if (!task.parent) return end(dead);
  admin_.task(task.parent, timeout_, [this, dead](const Result<TaskInfo>& parent) {
    const TaskState state = parent.ok() ? parent.value().state : TaskState::kNone;
    const bool at_work = state == TaskState::kClaimed || state == TaskState::kReady ||
                         state == TaskState::kDelayed || state == TaskState::kHeld;
    if (at_work) {
      add_condition(dead->only_if,
                    "it is not waiting for the ack of a parent that "
                    "is still running");
    }
    end(dead);
  });
}

void Foresight::end(const DeadPtr& dead, Status status) {
  dead->done({std::move(status), TaskState::kDead, dead->only_if});
}

Status check_not_overtaken(const TaskInfo& task, const std::string& queue) {
  const TaskId newer = task.replaced_by ? task.replaced_by : task.newer_task;
  // A task without a payload cannot be copied even with force, which is a different error.
  return newer && task.payload_kept && queue == task.queue ? overtaken_by(newer) : Status();
}

std::uint64_t foresee_purge(const QueueInfo& queue) {
  // Acked tasks that wait for their children count as blocked, but are never purged.
  return queue.ready + queue.delayed + queue.blocked - std::min(queue.acked, queue.blocked);
}

}  // namespace baton::client
