// Lists tasks newest first, by reading every shard backwards and merging by timestamp.
//
// The cursor contains the next task id of each unfinished shard, joined by "-". It stays valid when
// tasks are created or end, and when clocks change.
#include <algorithm>
#include <limits>
#include <queue>
#include <tuple>

#include "center/core/ledger.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/task_sieve.h"
#include "center/core/tasks/task_view.h"
#include "common/base/text/plain_text.h"

namespace baton::center {
namespace {

constexpr std::uint64_t kStepsOfPageMax = std::uint64_t{1} << 18;  // a few milliseconds
constexpr std::uint64_t kStepsOfTurnMax = 1024;  // then check whether another shard is newer

Result<std::vector<TaskId>> places_of(const Tables& tables, std::string_view cursor) {
  std::vector<TaskId> places;
  if (cursor.empty()) {
    for (const Shard& shard : tables.members.shards()) {
      const Offset last(shard.created_hi().value() - 1);
      if (last) places.emplace_back(shard.id, last);
    }
    return places;
  }
  const bool ends_well = !cursor.ends_with('-');
  while (!cursor.empty()) {
    const TaskId task(parse_integer<std::uint64_t>(take_until(cursor, '-')).value_or(0));
    const bool sound = ends_well && tables.members.knows(task) &&
                       (places.empty() || places.back().shard() < task.shard());
    if (!sound) return Status(ErrorCode::kInvalidArgument, "the cursor is not valid for this list");
    places.push_back(task);
  }
  return places;
}

class NewestLister {
 public:
  NewestLister(const Tables& tables, TaskSieve& sieve) : tables_(tables), sieve_(sieve) {}

  TaskPage list(const std::vector<TaskId>& places, std::size_t limit) {
    constexpr WallTime kUnknown{std::numeric_limits<std::int64_t>::max()};
    for (const TaskId task : places) heads_.push({kUnknown, task.shard(), task.offset()});
    TaskPage page;
    while (!heads_.empty()) {
      Head head = heads_.top();
      if (head.fits ? page.tasks.size() >= limit : sieve_.steps() >= kStepsOfPageMax) break;
      heads_.pop();
      if (head.fits) {
        page.tasks.push_back(task_view(tables_, TaskId(head.shard, head.at)));
        head = {head.stored, head.shard, Offset(head.at.value() - 1)};
      }
      search(head);
      if (head.at) heads_.push(head);
    }
    page.next = take_cursor();
    page.steps = sieve_.steps();
    return page;
  }

 private:
  // The read position in a shard. The remaining tasks were stored no later than `stored`.
  struct Head {
    WallTime stored;
    ShardId shard;
    Offset at;
    bool fits = false;  // false if the task at `at` has not been examined yet

    friend bool operator<(const Head& a, const Head& b) {
      return std::tie(a.stored, a.shard) < std::tie(b.stored, b.shard);
    }
  };

  // Moves back to the next matching task, for at most kStepsOfTurnMax steps.
  void search(Head& head) {
    const Shard& shard = tables_.members.shard(head.shard);
    const TaskPages& tasks = shard.tasks;
    const std::uint64_t until = sieve_.steps() + kStepsOfTurnMax;
    Offset seen;
    while (head.at && !head.fits && sieve_.steps() < until) {
      if (!sieve_.seek(shard, head.at, /*backwards=*/true)) continue;
      seen = head.at;
      const TaskSieve::Fit fit = sieve_.fit(TaskId(head.shard, seen));
      head.fits = fit == TaskSieve::Fit::kYes;
      if (fit == TaskSieve::Fit::kNo) head.at = Offset(seen.value() - 1);
      if (fit == TaskSieve::Fit::kNoneAlike) head.at = tasks.before_same(seen);
    }
    if (seen) head.stored = tasks.created(seen);
  }

  std::string take_cursor() {
    std::vector<TaskId> places;
    for (; !heads_.empty(); heads_.pop()) places.emplace_back(heads_.top().shard, heads_.top().at);
    std::sort(places.begin(), places.end());
    std::string cursor;
    for (const TaskId task : places) cursor += (cursor.empty() ? "" : "-") + to_string(task);
    return cursor;
  }

  const Tables& tables_;
  TaskSieve& sieve_;
  std::priority_queue<Head> heads_;
};

}  // namespace

Result<TaskPage> Ledger::list_newest(std::string_view queue, TaskState state,
                                     const TaskFilter& filter, std::string_view cursor,
                                     std::size_t limit, const Sees& sees) const {
  const Tables& tables = *tables_;
  BATON_ASSIGN_OR_RETURN(const std::vector<TaskId> places, places_of(tables, cursor));
  const QueueId id = tables.queues.find(queue);
  if ((!id && !queue.empty()) || limit == 0) return TaskPage();
  TaskSieve sieve(tables, id, state, filter, sees);
  return NewestLister(tables, sieve).list(places, limit);
}

TaskPage Ledger::list_chosen(std::string_view queue, TaskState state, const TaskFilter& filter,
                             const Sees& sees) const {
  const Tables& tables = *tables_;
  const QueueId id = tables.queues.find(queue);
  TaskPage page;
  if (!id && !queue.empty()) return page;
  TaskSieve sieve(tables, id, state, filter, sees);
  for (const TaskId task : filter.tasks) {
    Offset at = task.offset();
    if (tables.members.knows(task) &&
        sieve.seek(tables.members.shard(task.shard()), at, /*backwards=*/false) &&
        at == task.offset() && sieve.fit(task) == TaskSieve::Fit::kYes)
      page.tasks.push_back(task_view(tables, task));
  }
  return page;
}

}  // namespace baton::center
