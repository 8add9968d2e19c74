// Foresight: what the ledger would do with a task that is acted on, without acting: for dry runs.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/admin.h"
#include "common/base/loop.h"

namespace baton::client {

struct Foreseen {
  Status status;                       // not ok: it would be refused, and why
  TaskState state = TaskState::kNone;  // that the task is in now
  std::string only_if;  // ok, if this holds too, which cannot be asked: "its parent is not at work"
};

// An answer is true for the moment in which the cluster was asked: nothing holds the task.
class Foresight {
 public:
  Foresight(Loop& loop, Admin& admin, Duration timeout, TaskAction action)
      : loop_(loop), admin_(admin), timeout_(timeout), action_(action) {}

  // What has to be known before the first look; `ready` runs on the loop, never inside this call.
  void begin(std::function<void()> ready);

  using Done = std::function<void(Foreseen)>;
  // After begin(). Any number at once.
  void look(TaskId task, Done done);

 private:
  // A dead task that is to run again, while it is looked at.
  struct Dead {
    TaskInfo task;
    std::string only_if;
    Done done;
  };
  using DeadPtr = std::shared_ptr<Dead>;

  void on_task(const TaskInfo& task, Done done);
  void explain(TaskId task, Done done);
  void on_explained(const Explanation& why, Done done);
  void look_at_other(const Explanation& why, Done done);
  void look_at_payload(const DeadPtr& dead);
  void look_at_parent(const DeadPtr& dead);
  void end(const DeadPtr& dead, Status status = {});
  [[nodiscard]] bool may_lack_payload(TaskId task) const;

  Loop& loop_;
  Admin& admin_;
  const Duration timeout_;
  const TaskAction action_;
  std::vector<ManagerInfo> managers_;  // for a redrive; empty: not known
};

}  // namespace baton::client
