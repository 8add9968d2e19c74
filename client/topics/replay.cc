// Implements seek_for_replay() on top of Topics and Admin.
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/admin.h"
#include "client/topics.h"

namespace baton::client {
namespace {

// So many tasks fit into one answer, even if each has the longest reason.
constexpr std::uint32_t kOldTasksPerPage = 200;

// The old tasks are listed before the seek, so that no task of the replay is among them. They are
// ended after it, so that the tasks behind them are purged before they can run.
class Replay : public std::enable_shared_from_this<Replay> {
 public:
  Replay(Topics& topics, Admin& admin, SeekRequest request, Topics::Callback<SeekOutcome> done)
      : topics_(topics), admin_(admin), request_(std::move(request)), done_(std::move(done)) {}

  void start() { request_.discard_dead ? list(TaskState::kDead, "") : seek(); }

 private:
  void list(TaskState state, const std::string& cursor) {
    admin_.list_tasks(request_.queue, state, kOldTasksPerPage, cursor, request_.timeout,
                      std::bind_front(&Replay::on_listed, shared_from_this(), state));
  }

  void on_listed(TaskState state, const Result<TaskPage>& page) {
    if (!page.ok()) return done_(page.status());
    const bool are_dead = state == TaskState::kDead;
    if (!page.value().tasks.empty())
      old_.push_back({are_dead ? TaskAction::kDiscard : TaskAction::kCancel, {}});
    for (const TaskInfo& task : page.value().tasks) old_.back().tasks.push_back(task.task);
    if (!page.value().next.empty()) return list(state, page.value().next);
    are_dead ? list(TaskState::kHeld, "") : seek();
  }

  void seek() {
    topics_.seek(request_.topic, request_.queue, request_.to, request_.purge,
                 [self = shared_from_this()](const Status& status) {
                   status.ok() ? self->end_old_tasks() : self->done_(status);
                 });
  }

  void end_old_tasks() {
    if (old_.empty()) {
      return admin_.show_queue(request_.queue, request_.timeout,
                               std::bind_front(&Replay::on_counted, shared_from_this()));
    }
    admin_.act(old_.front().action, old_.front().tasks, "its subscription was moved",
               request_.timeout, std::bind_front(&Replay::on_ended, shared_from_this()));
  }

  void on_ended(const Result<std::vector<ActOutcome>>& acted) {
    if (!acted.ok()) return fail_after_seek(acted.status());
    for (const ActOutcome& one : acted.value()) {
      const ErrorCode code = one.status.code();
      // With these two codes, somebody else has dealt with the task meanwhile.
      if (code == ErrorCode::kConflict || code == ErrorCode::kNotFound) continue;
      if (!one.status.ok()) return fail_after_seek(one.status);
      ++outcome_.discarded;
    }
    old_.pop_front();
    end_old_tasks();
  }

  void fail_after_seek(const Status& why) {
    done_(why.with_prefix("the subscription was moved, but old tasks are left: "));
  }

  void on_counted(const Result<QueueDetail>& shown) {
    if (shown.ok()) {
      outcome_.dead = shown.value().info.dead;
      outcome_.held = shown.value().info.held;
    }
    done_(outcome_);
  }

  struct OldTasks {
    TaskAction action;
    std::vector<TaskId> tasks;
  };

  Topics& topics_;
  Admin& admin_;
  const SeekRequest request_;
  const Topics::Callback<SeekOutcome> done_;
  std::deque<OldTasks> old_;
  SeekOutcome outcome_;
};

}  // namespace

void seek_for_replay(Topics& topics, Admin& admin, SeekRequest request,
                     Topics::Callback<SeekOutcome> done) {
  std::make_shared<Replay>(topics, admin, std::move(request), std::move(done))->start();
}

}  // namespace baton::client
