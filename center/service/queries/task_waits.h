// Queries about one task that cannot be answered yet. Both containers are bounded, and refuse a
// query themselves when they are full or its deadline passes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/ledger.h"
#include "center/service/queries/query_reply.h"
#include "common/access/gate.h"
#include "common/base/ids.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/base/time.h"

namespace baton::center {

struct TaskQuestion {
  v1::Query query;
  TaskId task;
  MonoTime since;
  MonoTime deadline;
  QueryReply reply;
  // Who asks and what that needs, until it has been held against the task's queue.
  std::optional<std::pair<Caller, Permit>> unchecked = {};
  Ledger::Sees sees = {};  // for an explanation
  std::shared_ptr<const Rights> rights = Caller::anybody().rights;
};

// Queries that wait for a task to end. They are indexed by task, so the cost of an entry depends on
// its transitions and not on the number of waiting queries.
class EndWaits {
 public:
  static constexpr std::size_t kMax = 65'536;

  // If `on_deadline` is set, it answers the queries whose deadline has passed.
  explicit EndWaits(Loop& loop, std::function<void(const TaskQuestion&)> on_deadline = {})
      : loop_(loop), on_deadline_(std::move(on_deadline)) {}

  [[nodiscard]] bool empty() const { return by_task_.empty(); }
  void add(TaskQuestion question);
  // Removes and returns the queries about `task`.
  std::vector<TaskQuestion> take(TaskId task);
  // Drops all queries without answering them.
  void clear();

 private:
  using Key = std::pair<TaskId, std::uint64_t>;

  void arm();
  void expire();

  Loop& loop_;
  const std::function<void(const TaskQuestion&)> on_deadline_;
  std::map<Key, TaskQuestion> by_task_;
  std::set<std::pair<MonoTime, Key>> by_deadline_;
  std::uint64_t last_ = 0;
  Loop::TimerId timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

// Queries that wait for a task's manager to report the task to the ledger.
class ReportWaits {
 public:
  static constexpr std::size_t kMax = 4096;

  explicit ReportWaits(Loop& loop) : loop_(loop) {}

  // If the query cannot wait, it is refused with `unreported`.
  void add(TaskQuestion question, const Status& unreported);
  // Offers each query to `try_answer` and removes those for which it returns true.
  template <class TryAnswer>
  void retry(TryAnswer try_answer) {
    waiting_.remove_if(try_answer);
  }
  // Answers not_found for tasks at or beyond the durable end that a manager's beat reported.
  void on_durable_end(ShardId shard, Offset durable_end);
  // Drops all queries without answering them.
  void clear() { waiting_.clear(); }

 private:
  void expire_and_arm();

  Loop& loop_;
  std::list<TaskQuestion> waiting_;
  Loop::TimerId timer_ = 0;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
