// ResultWaiter: waits for tasks to finish and fetches their results, with bounded concurrency.
// It says on stderr what a task waits for: at the timeout, and on a terminal also once before that.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "client/admin.h"
#include "common/base/loop.h"
#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

// How a task ended, as far as we know.
struct TaskEnd {
  TaskId task;
  // The task's final state, "unfinished" after a timeout, or "unknown" after an error.
  std::string outcome;
  Status status;  // Why the outcome is unknown or the result could not be fetched.
  std::string result;
  std::string content_type;
  std::string reason;  // Set only if the task is not done.
  bool result_cut = false;
  bool writer_killed = false;
  TaskId replaced_by = {};  // If set, the outcome is that of this later task.

  [[nodiscard]] bool done() const { return outcome == "done"; }
};

// Says so on stderr, since the printed result does not show it.
void warn_of_cut_result(TaskId task);

class ResultWaiter {
 public:
  // `loop` and `admin` must outlive this object. Destroying it does not cancel pending callbacks;
  // destroying `admin` does.
  ResultWaiter(Loop& loop, client::Admin& admin, Duration patience)
      : loop_(loop), admin_(admin), patience_(patience) {}

  // Calls `done` when the task has finished, or after `patience`. If a later task has
  // replaced it, waits for that one.
  using Done = std::function<void(TaskEnd)>;
  void wait(TaskId task, Done done);
  // Only the first few unfinished tasks are explained. Call this at the end to count the others.
  void tell_unexplained() const;

 private:
  struct Wanted {
    TaskId task;
    MonoTime deadline;
    Done done;
    TaskId replaced_by = {};
    bool is_last_try = false;

    [[nodiscard]] TaskId awaited() const { return replaced_by ? replaced_by : task; }
  };
  void fill();
  void ask(const Wanted& wanted);
  void note_long_wait(TaskId task);
  void on_finished(const Result<client::TaskInfo>& info, Wanted wanted);
  void give_up(TaskEnd how, const Wanted& wanted);
  void fetch(TaskEnd end, const Done& done);
  void end(const Done& done, TaskEnd how);

  Loop& loop_;
  client::Admin& admin_;
  const Duration patience_;
  std::deque<Wanted> wanted_;  // Waits that have not been sent yet.
  std::size_t asked_ = 0;
  std::uint64_t unfinished_ = 0;
  bool noted_long_wait_ = false;
};

// Returns "ID<TAB>OUTCOME<TAB>RESULT". If the task is not done, the reason replaces the result.
std::string end_line(const TaskEnd& end);
// Adds `outcome`, `result`, `content_type`, `reason` and `error`.
void put_end(Json& object, const TaskEnd& end);

// Combines outcomes into an exit code. In order of precedence: the code of any error, 6 if a task
// is unfinished, 0 if all are done, 8 if some are, and 1 if none is.
class EndCount {
 public:
  void add(const TaskEnd& end);
  [[nodiscard]] int exit_code() const;

 private:
  std::uint64_t done_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t unfinished_ = 0;
  Status unknown_;
};

}  // namespace baton::commands
