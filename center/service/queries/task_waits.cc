#include "center/service/queries/task_waits.h"

#include <algorithm>
#include <string>

#include "common/base/limits.h"

namespace baton::center {

void EndWaits::add(TaskQuestion question) {
  if (by_task_.size() >= kMax)
    return question.reply.refuse(
        Status(ErrorCode::kRetryLater, "too many clients are waiting for tasks to end"));
  const Key key{question.task, ++last_};
  by_deadline_.emplace(question.deadline, key);
  by_task_.emplace(key, std::move(question));
  arm();
}

std::vector<TaskQuestion> EndWaits::take(TaskId task) {
  std::vector<TaskQuestion> taken;
  auto at = by_task_.lower_bound({task, 0});
  while (at != by_task_.end() && at->first.first == task) {
    by_deadline_.erase({at->second.deadline, at->first});
    taken.push_back(std::move(at->second));
    at = by_task_.erase(at);
  }
  return taken;
}

void EndWaits::clear() {
  by_task_.clear();
  by_deadline_.clear();
}

void EndWaits::arm() {
  loop_.cancel(std::exchange(timer_, 0));
  if (empty()) return;
  timer_ = loop_.call_at(by_deadline_.begin()->first, gate_.on_loop([this] { expire(); }));
}

void EndWaits::expire() {
  const MonoTime now = loop_.now();
  while (!by_deadline_.empty() && by_deadline_.begin()->first <= now) {
    const auto expired = by_task_.extract(by_deadline_.begin()->second);
    by_deadline_.erase(by_deadline_.begin());
    const TaskQuestion& question = expired.mapped();
    if (on_deadline_) {
      on_deadline_(question);
      continue;
    }
    question.reply.refuse(Status(ErrorCode::kDeadlineExceeded,
                                 "task " + to_string(question.task) + " has not ended"));
  }
  arm();
}

void ReportWaits::add(TaskQuestion question, const Status& unreported) {
  if (waiting_.size() >= kMax || loop_.now() >= question.deadline)
    return question.reply.refuse(unreported);
  waiting_.push_back(std::move(question));
  expire_and_arm();
}

void ReportWaits::expire_and_arm() {
  const MonoTime now = loop_.now();
  MonoTime next = MonoTime::max();
  waiting_.remove_if([&](const TaskQuestion& question) {
    if (question.deadline > now) {
      next = std::min(next, question.deadline);
      return false;
    }
    const TaskId task = question.task;
    const std::string message = "shard " + std::to_string(task.shard().value()) +
                                " has not reported task " + to_string(task) + " yet";
    question.reply.refuse(Status(ErrorCode::kUnavailable, message));
    return true;
  });
  loop_.cancel(std::exchange(timer_, 0));
  if (!waiting_.empty()) timer_ = loop_.call_at(next, gate_.on_loop([this] { expire_and_arm(); }));
}

// A client learns an id only once the task is durable, so a real task is older than the query. A beat
// that arrives kConnectionDeadAfter or more after the query is newer than the query, because a slower link
// counts as dead. If such a beat does not cover the task, the task does not exist.
void ReportWaits::on_durable_end(ShardId shard, Offset durable_end) {
  const MonoTime now = loop_.now();
  waiting_.remove_if([&](const TaskQuestion& question) {
    const TaskId task = question.task;
    if (task.shard() != shard || task.offset() < durable_end) return false;
    if (now - question.since < kConnectionDeadAfter) return false;
    question.reply.refuse(Status(ErrorCode::kNotFound, "there is no task " + to_string(task)));
    return true;
  });
}

}  // namespace baton::center
