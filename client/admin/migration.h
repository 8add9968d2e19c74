// Migration: migrates a running task and watches it until its claim has ended. The command line and
// the HTTP door share it. Use it only on the loop; no callback runs after it is destroyed.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "client/admin.h"
#include "client/events.h"
#include "common/base/loop.h"

namespace baton::client {

// Returns the token of the task's claim, or conflict if the task is not running.
Result<Token> claim_to_migrate(const TaskInfo& task);

// Returns "MIGRATING" or "RECOVERING" for a task that is between two agents, and otherwise "".
std::string_view migration_status(const TaskInfo& task);
// The same for an event that puts a task between two agents, even if only for a moment.
std::string_view migration_status(const Event& event);
std::string_view migration_status(const HistoryEvent& event);

// Returns a sentence about the agent's tasks that cannot migrate, or "" if there are none.
std::string room_note(const AgentInfo& agent);

class Migration : public std::enable_shared_from_this<Migration> {
 public:
  using Done = std::function<void(const Status&, const Migration&)>;

  // `timeout` applies to each request. `done` is called once for every start() and watch(): when
  // the claim has ended, the wait is over or a request has failed.
  Migration(Loop& loop, Admin& admin, Duration timeout, Done done)
      : loop_(loop), admin_(admin), timeout_(timeout), done_(std::move(done)) {}

  // Requests the migration of the current claim, then watches for up to `wait`. A later call acts
  // on the same claim, so it cannot take the task away from its next holder.
  void start(TaskId task, MigrateOptions options, Duration wait);
  // Watches for another `wait`. REQUIRES: start() has succeeded.
  void watch(Duration wait);
  // Ends the wait with the next answer.
  void stop_waiting() { wait_ = Duration(0); }

  // Valid once `done` was called with ok.
  [[nodiscard]] const TaskInfo& task() const { return task_; }
  [[nodiscard]] const std::string& first_holder() const { return first_holder_; }
  [[nodiscard]] bool pending() const {
    return task_.state == TaskState::kClaimed && task_.token == token_;
  }

 private:
  void request(MigrateOptions options);
  void poll(MonoTime since);
  // Updates task_, and tells `then` whether that worked.
  void refresh(std::function<void(const Status&)> then);

  Loop& loop_;
  Admin& admin_;
  const Duration timeout_;
  const Done done_;
  TaskInfo task_;
  Token token_;
  std::string first_holder_;
  Duration wait_{0};
};

}  // namespace baton::client
