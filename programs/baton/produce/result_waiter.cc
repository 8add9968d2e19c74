#include "programs/baton/produce/result_waiter.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/visible.h"
#include "programs/baton/kit/output.h"
#include "programs/baton/kit/runtime.h"
#include "programs/baton/kit/wait_reason.h"

namespace baton::commands {
namespace {

constexpr std::size_t kAskedMax = 256;
// Even after the deadline, allow enough time to learn that a task has already finished.
constexpr Duration kPatienceMin = std::chrono::milliseconds(500);
constexpr Duration kFetchPatience = std::chrono::seconds(10);
constexpr std::uint64_t kExplainedMax = 3;

// Erases the progress line of `baton produce` first.
void print_own_line(const std::string& text) {
  if (stderr_is_terminal()) draw_line("");
  print_message(text);
}

}  // namespace

void warn_of_cut_result(TaskId task) {
  print_message("task " + to_string(task) + ": its result was cut and is not whole");
}

void ResultWaiter::wait(TaskId task, Done done) {
  wanted_.push_back({task, loop_.now() + patience_, std::move(done)});
  fill();
}

void ResultWaiter::tell_unexplained() const {
  if (unfinished_ <= kExplainedMax) return;
  print_own_line("gave up waiting for " + std::to_string(unfinished_ - kExplainedMax) +
                 " more; `baton task explain ID` says what a task waits for");
}

void ResultWaiter::fill() {
  while (asked_ < kAskedMax && !wanted_.empty()) {
    const Wanted first = std::move(wanted_.front());
    wanted_.pop_front();
    ask(first);
  }
}

void ResultWaiter::ask(const Wanted& wanted) {
  ++asked_;
  const Duration left = std::max<Duration>(wanted.deadline - loop_.now(), kPatienceMin);
  static const bool for_people = stderr_is_terminal();
  const TaskId task = wanted.awaited();
  Loop::TimerId note = 0;
  if (for_people && left > kWaitNoteAfter)
    note = loop_.call_after(kWaitNoteAfter, [this, task] { note_long_wait(task); });
  admin_.wait_task(task, left, [this, wanted, note](const Result<client::TaskInfo>& info) {
    loop_.cancel(note);
    on_finished(info, wanted);
  });
}

void ResultWaiter::note_long_wait(TaskId task) {
  if (!std::exchange(noted_long_wait_, true))
    ask_wait_reason(admin_, task, kWaitNoteAfter, print_own_line);
}

void ResultWaiter::on_finished(const Result<client::TaskInfo>& info, Wanted wanted) {
  const bool replaced = info.ok() && info.value().replaced_by;
  if (replaced) wanted.replaced_by = info.value().replaced_by;
  // A steady stream of replacements must not outlast the deadline.
  if (replaced && !std::exchange(wanted.is_last_try, loop_.now() >= wanted.deadline)) {
    --asked_;
    return ask(wanted);
  }
  const TaskId task = wanted.task;
  const Done& done = wanted.done;
  TaskEnd how;
  how.task = task;
  how.replaced_by = wanted.replaced_by;
  if (how.replaced_by)
    print_message("task " + to_string(task) + " was replaced by " + to_string(how.replaced_by));
  if (!info.ok() || replaced) {
    const bool late = replaced || info.status().code() == ErrorCode::kDeadlineExceeded;
    how.outcome = late ? "unfinished" : "unknown";
    if (late) return give_up(std::move(how), wanted);
    how.status = info.status();
    return end(done, std::move(how));
  }
  how.outcome = client::to_string(info.value().state);
  if (!how.done()) how.reason = info.value().reason;
  how.result_cut = info.value().result_cut;
  how.writer_killed = info.value().writer_killed;
  if (how.result_cut) warn_of_cut_result(task);
  if (how.writer_killed)
    print_message("task " + to_string(task) + ": a process was killed at its end");
  // A task that died because of its children has a result, but the cluster does not return it.
  if (how.done() && info.value().has_result) return fetch(std::move(how), done);
  end(done, std::move(how));
}

// The command exits after its last task, so the explanation comes first, and gets little time.
void ResultWaiter::give_up(TaskEnd how, const Wanted& wanted) {
  if (++unfinished_ > kExplainedMax) return end(wanted.done, std::move(how));
  ask_wait_reason(admin_, wanted.awaited(), kPatienceMin,
                  [this, how, done = wanted.done](const std::string& waiting) {
                    print_own_line("gave up " + waiting);
                    end(done, how);
                  });
}

void ResultWaiter::fetch(TaskEnd how, const Done& done) {
  admin_.task_result(how.replaced_by ? how.replaced_by : how.task, kFetchPatience,
                     [this, how, done](Result<client::TaskResult> result) mutable {
                       if (result.ok()) {
                         how.result = std::move(result.value().result);
                         how.content_type = result.value().content_type;
                       } else {
                         how.status = result.status();
                       }
                       end(done, std::move(how));
                     });
}

void ResultWaiter::end(const Done& done, TaskEnd how) {
  --asked_;
  done(std::move(how));
  fill();
}

std::string end_line(const TaskEnd& end) {
  static const bool for_people = stdout_is_terminal();
  const std::string& reason = end.status.ok() ? end.reason : end.status.message();
  std::string last = one_line(end.done() ? end.result : reason);
  if (for_people || !end.done()) last = visible(last);
  return to_string(end.task) + "\t" + end.outcome + "\t" + last + "\n";
}

void put_end(Json& object, const TaskEnd& end) {
  object["outcome"] = end.outcome;
  if (end.replaced_by) object["replaced_by"] = to_string(end.replaced_by);
  if (end.done()) put_bytes(object, "result", end.result);
  if (!end.content_type.empty()) object["content_type"] = end.content_type;
  if (end.result_cut) object["result_cut"] = true;
  if (end.writer_killed) object["writer_killed"] = true;
  if (!end.reason.empty()) put_bytes(object, "reason", end.reason);
  if (!end.status.ok()) object["error"] = end.status.to_string();
}

void EndCount::add(const TaskEnd& end) {
  if (!end.status.ok()) unknown_ = end.status;
  if (end.done()) {
    ++done_;
  } else if (end.outcome == "unfinished") {
    ++unfinished_;
  } else if (end.outcome != "unknown") {
    ++failed_;
  }
}

int EndCount::exit_code() const {
  if (!unknown_.ok()) return exit_code_of_request(unknown_);
  if (unfinished_ > 0) return kTimedOut;
  if (failed_ == 0) return 0;
  return done_ > 0 ? kPartlyDone : kFailed;
}

}  // namespace baton::commands
