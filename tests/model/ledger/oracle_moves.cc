// The oracle's state changes, and its retention of finished tasks.
#include <algorithm>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

using enum client::ResultsLimit;

void Oracle::move(TaskId id, TaskState to, Cause cause, Token token, SessionId session) {
  OracleTask& task = tasks[id];
  const TaskState from = task.state;
  effects_.transitions.push_back({id, 1, from, to, cause, token, session});
  if (from == TaskState::kReady) leave_ready(id);
  if (from == TaskState::kClaimed) {
    leave_agent(id, cause);
    claimed_.erase(id);
    if (has(Mistake::kCheckpointOfClaim)) task.checkpoint = {};
    if (has(Mistake::kProgressOfClaim)) task.progress.clear();
    count_claim(task, -1);
    births_.push_back({id, task.token, cause == Cause::kAck || cause == Cause::kSuspended});
  }
  task.state = to;
  if (to == TaskState::kVoid || from == TaskState::kQuarantined) forget_workflow(task);
  if (to == TaskState::kReady || !task.may_run_again()) task.wait.reset();
  if (!task.waits() && !has(Mistake::kReplacesBegun)) task.replaceable = false;
  if (to == TaskState::kClaimed) {
    claimed_.insert(id);
    count_claim(task, +1);
  }
  if (task.finished()) {
    alive_.erase(id);
  } else {
    alive_.insert(id);
  }
  task.wait_until = to == TaskState::kReady && task.wait_timeout > 0 ? now + task.wait_timeout : 0;
  if (to == TaskState::kReady) {
    enter_ready(id);
    offer(id);
  }
}

bool Oracle::is_gone(TaskId id) {
  return shards[id.shard()].removed || is_missing(id) || tasks[id].damaged;
}

// Makes a claimed, delayed or held task ready, unless its payload is gone or its time is over.
void Oracle::come_back(TaskId id, Cause cause, Token token, SessionId session) {
  OracleTask& task = tasks[id];
  if (shards[id.shard()].removed) {
    end(id, TaskState::kQuarantined, Cause::kRemoved, token, session);
  } else if (is_missing(id)) {
    end(id, TaskState::kQuarantined, Cause::kSealed, token, session);
  } else if (task.damaged) {
    end(id, TaskState::kQuarantined, Cause::kDamaged, token, session);
  } else if (task.total_at != 0 && task.total_at <= now && !has(Mistake::kComesBackTooLate)) {
    task.reason.reset();
    end(id, TaskState::kDead, Cause::kTotalTimeout, token, session);
  } else if (task.ttl_at != 0 && task.ttl_at <= now) {
    task.reason.reset();
    end(id, TaskState::kCancelled, Cause::kTimeToLive, token, session);
  } else {
    move(id, TaskState::kReady, cause, token, session);
    const bool backed_off =
        cause == Cause::kBackoffOver || cause == Cause::kDelayOver || cause == Cause::kRunNow;
    if (task.attempt + task.failures + task.expiries > 0 || backed_off) return;
    // Treat the task as never claimed.
    task.has_migrated = task.lost_its_agent = task.postponed = false;
    task.token = Token();
    task.reason = "";
  }
}

void Oracle::end(TaskId id, TaskState to, Cause cause, Token token, SessionId session) {
  OracleTask& task = tasks[id];
  const TaskState from = task.state;
  move(id, to, cause, token, session);
  told_end(id, from, to);
  if (to == TaskState::kDead && since(Rules::k8)) task.died_at = led;
  if (to == TaskState::kDead) task.died_since_8 = since(Rules::k8);
  task.is_untold = to == TaskState::kDead && since(Rules::k8);
  if (to == TaskState::kDead) return;
  if (const std::string& key = task.options.fair_key; !key.empty()) {
    auto& keys = queue_of(task).fair_keys;
    if (--keys[key].tasks == 0) keys.erase(key);
  }
  let_children_go(id);
  task.signals.clear();
  task.signal_arrivals.clear();
  task.cancel_requested = false;
  for (baton::Arrival& message : task.inbox) message.value.clear();
  if (!task.has_steps) task.checkpoint = {};
  task.progress.clear();
  task.percent = 0;
  task.is_parent = false;
  if (to == TaskState::kQuarantined || to == TaskState::kVoid) return;
  remember(id, cause);
}

void Oracle::remember(TaskId id, Cause cause) {
  OracleTask& task = tasks[id];
  OracleQueue& queue = queue_of(task);
  const KeepFinished keep = queue.settings.keep;
  const bool by_choice = cause == Cause::kPurged || cause == Cause::kDiscarded ||
                         (cause == Cause::kDeadTooLong && task.inbox.empty());
  const bool on_request = cause == Cause::kCancelled || cause == Cause::kCleanedUp;
  const bool wanted = keep == KeepFinished::kAll || cause == Cause::kReplaced ||
                      (keep == KeepFinished::kResults &&
                       (task.result || task.writer_killed || on_request || !task.inbox.empty()));
  task.queue_keeps = wanted && !by_choice;
  task.kept_for_parent = task.options.awaited && tasks[task.options.parent].may_run_again();
  task.kept = true;
  if (since(Rules::k5)) task.kept_parent = task.options.parent;
  const std::uint64_t room = queue.settings.keep_bytes;
  const bool has_room = room == 0 || task.bytes + finished_bytes(task) <= room;
  const std::uint64_t small = task.queue_keeps ? queue.settings.keep_payload_bytes : 0;
  const bool is_useful = (since(Rules::k6) && on_request) || (small > 0 && task.bytes <= small);
  task.keeps_payload = keep == KeepFinished::kAll || (is_useful && has_room);
  if (!task.kept_for_parent) hand_to_queue(id);
}

// From now on, only its queue's settings keep the finished task.
void Oracle::hand_to_queue(TaskId id) {
  OracleTask& task = tasks[id];
  if (!task.queue_keeps) return forget(id);
  task.deadline = now;
  task.kept_apart = task.replaced_by && since(Rules::k8);
  queue_of(task).finished.push_back(id);
  forget_surplus(task.queue);
}

std::uint64_t Oracle::finished_bytes(const OracleTask& task) const {
  return (task.keeps_payload ? task.bytes : 0) + task.result.bytes + task.checkpoint_bytes() +
         task.inbox_bytes();
}

void Oracle::forget(TaskId id) {
  OracleTask& task = tasks[id];
  task.kept = false;
  forget_workflow(task);
  task.newer = {};
  task.forgotten_at_level_1 = !since(Rules::k5);
  task.reason = "";
  std::erase(queue_of(task).finished, id);
}

void Oracle::forget_surplus(const std::string& name) {
  OracleQueue& queue = of_queue[name];
  const QueueSettings& settings = queue.settings;
  while (!queue.finished.empty() && !has(Mistake::kKeepsAll)) {
    std::uint64_t bytes = 0;
    for (const TaskId id : queue.finished) bytes += finished_bytes(tasks[id]);
    const bool too_large = settings.keep_bytes > 0 && bytes > settings.keep_bytes;
    std::vector<TaskId> counted = queue.finished;
    std::erase_if(counted, [this](TaskId id) { return tasks[id].kept_apart; });
    const bool too_many = counted.size() > settings.keep_count;
    if (!too_many && !too_large) break;
    too_many ? cut(counted.front(), kKeepCount) : cut(oldest_finished(queue), kKeepBytes);
  }
  give_way();
}

// Of tasks that finished at the same time, the replaced ones go first.
TaskId Oracle::oldest_finished(const OracleQueue& queue) const {
  return std::ranges::min(queue.finished, {}, [this](TaskId id) {
    return std::pair(tasks.at(id).deadline, !tasks.at(id).kept_apart);
  });
}

void Oracle::cut(TaskId id, client::ResultsLimit limit) {
  const OracleTask& task = tasks[id];
  if (since(Rules::k8) && !task.kept_apart) {
    queue_of(task).cut_by = limit;
    queue_of(task).cut_at = task.deadline;
  }
  forget(id);
}

std::uint64_t Oracle::finished_kept() const {
  std::uint64_t kept = 0;
  for (const auto& [name, queue] : of_queue) kept += queue.finished.size();
  return kept;
}

// Takes one task from the queue that keeps the most, or from the first of several such queues.
bool Oracle::give_way() {
  if (finished_kept() <= finished_max) return false;
  const std::string largest = std::ranges::max(queues, {}, [this](const std::string& name) {
    return of_queue.contains(name) ? of_queue[name].finished.size() : 0;
  });
  cut(oldest_finished(of_queue[largest]), kFinishedMax);
  return true;
}

std::pair<Millis, client::ResultsLimit> Oracle::results_reach(const std::string& name) const {
  if (!since(Rules::k8)) return {};
  const OracleQueue& queue = of_queue.at(name);
  const QueueSettings& settings = queue.settings;
  if (settings.keep == KeepFinished::kNone) return {Millis(0), kKeep};
  std::vector<TaskId> counted = queue.finished;
  std::erase_if(counted, [this](TaskId id) { return tasks.at(id).kept_apart; });
  if (settings.keep_count == 0) return {Millis(0), kKeepCount};
  std::pair reach(Millis(now - queue.cut_at), queue.cut_by);
  if (counted.size() == settings.keep_count)
    reach = {Millis(now - tasks.at(counted.front()).deadline), kKeepCount};
  const bool is_cut = reach.second != kUnknown && reach.first < settings.keep_age;
  return is_cut ? reach : std::pair(settings.keep_age, kKeepAge);
}

bool Oracle::is_spared(TaskId id) {
  const OracleTask& task = tasks[id];
  const bool holds = task.order_key && queue_of(task).order_keys[*task.order_key].holder == id;
  if (holds && !has(Mistake::kHolderExpires)) return true;
  const bool has_parent = task.options.parent && tasks[task.options.parent].may_run_again();
  if (has_parent && !has(Mistake::kChildExpires)) return true;
  return !has(Mistake::kDependencyExpires) && std::ranges::any_of(alive_, [&](TaskId other) {
    const auto bond = tasks[other].after.find(id);
    return bond != tasks[other].after.end() && bond->second != Bond::kOver;
  });
}

// Takes one task at a time, because the end of one can leave another without a reason to be spared.
bool Oracle::discard_expired() {
  std::set<std::tuple<std::int64_t, QueueId, std::int64_t, TaskId>> due;
  for (const TaskId id : alive_) {
    const OracleTask& task = tasks[id];
    if (task.state != TaskState::kDead) continue;
    const std::int64_t after = queue_of(task).settings.discard_dead_after.count();
    const std::int64_t end = std::max(task.died_at, led_below_8_) + after;
    if (after > 0 && end <= led && !is_spared(id))
      due.emplace(end, intern(task.queue), task.died_at, id);
  }
  if (due.empty()) return false;
  const TaskId first = std::get<TaskId>(*due.begin());
  tasks[first].result = {};
  end(first, TaskState::kCancelled, Cause::kDeadTooLong);
  return true;
}

void Oracle::cancel(TaskId id, Cause cause, const std::string& reason) {
  OracleTask& task = tasks[id];
  Token token;
  SessionId session;
  if (task.state == TaskState::kClaimed) {
    lose(id, LostCause::kCancelled);
    ++task.expiries;
    token = task.token;
    session = task.session;
  }
  task.reason = reason;
  task.result = {};
  end(id, TaskState::kCancelled, cause, token, session);
}

}  // namespace baton::center::model
