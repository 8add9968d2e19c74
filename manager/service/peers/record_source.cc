#include "manager/service/peers/record_source.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/base/generations.h"

namespace baton::manager {
namespace {

constexpr Duration kSearchAgain = std::chrono::milliseconds(20);
constexpr Duration kSearchMax = std::chrono::milliseconds(500);

std::vector<Offset> offsets_of(const std::vector<TaskId>& tasks) {
  std::vector<Offset> offsets(tasks.size());
  std::ranges::transform(tasks, offsets.begin(), &TaskId::offset);
  return offsets;
}

template <class Record>
bool counts(const Result<Record>& answer, bool from_leader) {
  return answer.ok() || (from_leader && answer.status().code() != ErrorCode::kUnavailable);
}

// A peer answers retry_later if it does not have the shard. To the caller, that means that the
// owner is unavailable.
template <class Record>
Result<Record> without_retry_later(Result<Record> record) {
  if (record.ok() || record.status().code() != ErrorCode::kRetryLater) return record;
  return Status(ErrorCode::kUnavailable, "the manager that stores the record is unavailable");
}

}  // namespace

Status check_payload_exists(const v1::ChannelAnswer& shown) {
  if (shown.manager_removed())
    return {ErrorCode::kDataLoss, "the manager that stored the payload was removed"};
  if (!shown.payload_missing()) return {};
  return {ErrorCode::kNotFound, "the payload is gone: its shard was sealed without it"};
}

// Asks the copies of a shard in turn, and in several rounds: a follower learns of a commit only with
// the next heartbeat, and a new leader may be named meanwhile.
struct RecordSource::Search {
  ShardId shard;
  // Reads from `log`, or else from `holder`, which is "" for the leader. Calls `try_next` if the answer
  // does not count. That is null for the last attempt, whose answer always counts.
  std::function<void(LogStore* log, const std::string& holder, Closure try_next)> ask;
  std::vector<std::string> holders{};  // those that are left in this round, the next one last
  std::optional<MonoTime> give_up_at{};
};

void RecordSource::ask_next(const std::shared_ptr<Search>& search) {
  const ShardId shard = search->shard;
  const std::string& self = logs_.identity().name;
  std::vector<std::string>& holders = search->holders;
  if (holders.empty()) {
    LogStore* led = logs_.find(shard);
    const bool gives_up = search->give_up_at && context_.loop.now() >= search->give_up_at;
    if (led != nullptr || gives_up || is_topic_shard(shard) || !peers_.has_followers(shard))
      return search->ask(led, "", nullptr);
    holders = peers_.reachable_holders(shard);
    holders.push_back(self);
    if (std::erase(holders, "") > 0) holders.emplace_back();
  }
  const std::string holder = std::move(holders.back());
  holders.pop_back();
  search->ask(holder == self ? logs_.stored(shard) : nullptr, holder, [this, search] {
    if (!search->give_up_at) search->give_up_at = context_.loop.now() + kSearchMax;
    const Duration pause = search->holders.empty() ? kSearchAgain : Duration(0);
    context_.call_after(pause, [this, search] { ask_next(search); });
  });
}

void RecordSource::fetch_tasks(ShardId shard, std::vector<TaskId> tasks, std::size_t bytes_max,
                               std::function<void(LogStore::Tasks)> done) {
  // Most deliveries come from a shard that this manager leads. They need not allocate a search.
  if (LogStore* led = logs_.find(shard); led != nullptr)
    return led->read_tasks(offsets_of(tasks), bytes_max, context_.guarded(std::move(done)));
  auto ask = [this, shard, tasks = std::move(tasks), bytes_max, done = std::move(done)](
                 LogStore* log, const std::string& holder, Closure try_next) {
    auto on_answer = [done, from_leader = holder.empty(),
                      try_next = std::move(try_next)](LogStore::Tasks found) {
      if (try_next && !counts(found.front(), from_leader)) return try_next();
      for (Result<StoredTask>& task : found) {
        if (!from_leader && !task.ok()) task = Status(ErrorCode::kRetryLater, "");
      }
      done(std::move(found));
    };
    if (log == nullptr) return peers_.fetch_tasks(shard, holder, tasks, std::move(on_answer));
    log->read_tasks(offsets_of(tasks), bytes_max, context_.guarded(std::move(on_answer)));
  };
  ask_next(std::make_shared<Search>(Search{shard, std::move(ask)}));
}

void RecordSource::fetch_task(TaskId task, TaskDone done) {
  fetch_tasks(task.shard(), {task}, 1, [done = std::move(done)](LogStore::Tasks tasks) {
    if (tasks.front().ok()) return done(tasks.front().value().detached());
    done(without_retry_later(std::move(tasks.front())));
  });
}

void RecordSource::fetch_result(ShardId shard, const ResultRecordId& id, ResultDone done) {
  auto ask = [this, shard, id, done = std::move(done)](LogStore* log, const std::string& holder,
                                                       Closure try_next) {
    auto on_answer = [done, from_leader = holder.empty(),
                      try_next = std::move(try_next)](Result<ResultContent> found) {
      if (try_next && !counts(found, from_leader)) return try_next();
      done(without_retry_later(std::move(found)));
    };
    if (log == nullptr) return peers_.fetch_result(shard, holder, id, std::move(on_answer));
    log->read_record(id, context_.guarded(std::move(on_answer)));
  };
  ask_next(std::make_shared<Search>(Search{shard, std::move(ask)}));
}

}  // namespace baton::manager
