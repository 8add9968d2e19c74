#include "manager/service/search/shard_searcher.h"

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/generations.h"
#include "common/base/labels.h"
#include "manager/service/search/task_matcher.h"
#include "manager/storage/log_slice.h"
#include "manager/storage/records/record_codec.h"

namespace baton::manager {
namespace {

constexpr std::size_t kStepsWaitingMax = 64;
constexpr Duration kStepLength = std::chrono::milliseconds(100);
// The pause after a slice is so many times as long as the slice took. So searches get a third of a core.
constexpr int kPausePerWork = 2;
// A slice that took longer has mostly waited, for the disk or for a compaction.
constexpr Duration kSlicePauseMax = std::chrono::milliseconds(100);
// Missing tasks are damage only if they stay missing, because a collection deletes records before
// the log learns of it.
constexpr int kRereadsMax = 3;
constexpr Duration kRereadAfter = std::chrono::milliseconds(20);

bool counts_for(const v1::PeerSearch& request, const TaskAttributes& task) {
  const auto begins = [&](const std::string& prefix) { return task.queue.starts_with(prefix); };
  return (std::ranges::contains(request.queue(), task.queue) ||
          std::ranges::any_of(request.queue_prefix(), begins)) &&
         (request.type().empty() || same_ignoring_case(task.options.type, request.type()));
}

// Adds the slice to `found`. Returns false if tasks were missing. Runs on the worker.
bool search_slice(const Store& store, const v1::PeerSearch& request, const LogSlice& slice,
                  v1::PeerSearched& found) {
  const TaskMatcher matcher(conditions_in(request.where()));
  const char* run = nullptr;
  std::optional<TaskMatcher::Met> met;  // by the run's headers; unset if its tasks do not count
  bool decoded_all = true;
  found.set_before(slice.from.value());
  const auto visit = [&](const SlicedTask& task) {
    if (std::exchange(run, task.attributes.data()) != task.attributes.data()) {
      const Result<TaskAttributes> attributes = decode_attributes(task.attributes);
      decoded_all &= attributes.ok();
      met.reset();
      if (attributes.ok() && counts_for(request, attributes.value()))
        met = matcher.met_by_headers(attributes.value().options.headers);
    }
    if (!met) return true;
    if (matcher.matches(task.payload, *met)) {
      v1::SearchHit& hit = *found.add_hit();
      hit.set_offset(task.offset.value());
      hit.set_searched(found.searched());
    }
    found.set_searched(found.searched() + 1);
    found.set_oldest(task.offset.value());
    found.set_oldest_wall_ms(task.stored_at.ms);
    if (std::cmp_less(found.hit_size(), request.hits_max())) return true;
    found.set_before(task.offset.value());
    return false;
  };
  return read_slice(store, ShardId(request.shard()), slice, visit) && decoded_all;
}

Status searcher_is_busy() { return {ErrorCode::kRetryLater, "this manager is busy with searches"}; }

}  // namespace

struct ShardSearcher::Step {
  const v1::PeerSearch request;
  Done done;  // null once it is answered
  MonoTime ends_at;
  Loop::TimerId timer = 0;
  v1::PeerSearched found{};
  int rereads = 0;
  bool has_had_worker = false;

  [[nodiscard]] ShardId shard() const { return ShardId(request.shard()); }
  [[nodiscard]] bool has_advanced() const { return found.before() != request.before(); }
};

Status ShardSearcher::on_search(const v1::PeerSearch& request, Reply<v1::PeerSearched> reply) {
  search(request, [reply](const Result<v1::PeerSearched>& found) {
    found.ok() ? reply(found.value()) : reply.fail(found.status());
  });
  return {};
}

void ShardSearcher::search(const v1::PeerSearch& request, Done done) {
  const auto step =
      std::make_shared<Step>(request, std::move(done), context_.loop.now() + kStepLength);
  if (const Status status = begin(step); !status.ok()) finish(*step, status);
}

Status ShardSearcher::begin(const StepPtr& step) {
  const v1::PeerSearch& request = step->request;
  const PayloadLog* log = is_topic_shard(step->shard()) ? nullptr : logs_.stored(step->shard());
  if (log == nullptr) return {ErrorCode::kUnavailable, "this manager does not have the shard"};
  const std::uint64_t end = log->durable_end().value();
  if (request.before() == 0) {
    step->found.set_before(end);
    finish(*step);
    return {};
  }
  BATON_RETURN_IF_ERROR(client::validate_field_matches(conditions_in(request.where())));
  if (request.hits_max() == 0 || request.hits_max() > kHitsMax)
    return {ErrorCode::kInvalidArgument, "hits_max must be 1 to 250"};
  if (request.before() > end && !log->knows_end())
    return {ErrorCode::kUnavailable, "this copy of the shard is behind"};
  if (waiting_.size() >= kStepsWaitingMax) return searcher_is_busy();
  step->found.set_before(std::min(request.before(), end));
  step->found.set_damaged(request.before() > end);  // The log has lost its end.
  step->timer = context_.call_after(kAnswersWithin, [this, step] {
    // On a slow machine, a first slice that is given up would be begun anew for ever.
    if (step->has_had_worker && !step->has_advanced()) return;
    std::erase(waiting_, step);
    finish(*step, step->has_advanced() ? Status() : searcher_is_busy());
  });
  waiting_.push_back(step);
  read_next();
  return {};
}

void ShardSearcher::read_next() {
  while (!busy_ && !waiting_.empty()) {
    const StepPtr step = std::move(waiting_.front());
    waiting_.pop_front();
    const PayloadLog* log = logs_.stored(step->shard());
    const Offset before(step->found.before());
    if (log == nullptr || log->durable_end() < before) {
      finish(*step, {ErrorCode::kUnavailable, "this copy of the shard was deleted"});
      continue;
    }
    LogSlice slice = slice_before(*log, before);
    if (slice.empty()) {
      step->found.set_before(1);
      finish(*step);
      continue;
    }
    busy_ = true;
    const auto read = std::make_shared<std::pair<v1::PeerSearched, bool>>(step->found, false);
    const auto job = [&store = logs_.store(), request = step->request, slice = std::move(slice),
                      read] { read->second = search_slice(store, request, slice, read->first); };
    const auto done = [this, step, read, began = context_.loop.now()] {
      const Duration took = context_.loop.now() - began;
      context_.call_after(std::min(took * kPausePerWork, kSlicePauseMax), [this] {
        busy_ = false;
        read_next();
      });
      on_read(step, read->first, read->second);
    };
    const NodeContext& node = logs_.context();
    Worker& worker = node.background != nullptr ? *node.background : node.worker;
    if (!step->has_had_worker) worker.run([] {}, [step] { step->has_had_worker = true; });
    worker.run(gate_.job(job), gate_.on_loop(done));
  }
}

void ShardSearcher::on_read(const StepPtr& step, const v1::PeerSearched& found, bool whole) {
  if (!step->done) return;
  if (!whole && !found.damaged() && step->rereads++ < kRereadsMax) {
    // Collections run on this worker, so one that has deleted the tasks ends before the empty job.
    const auto again = [this, step] {
      if (step->done) waiting_.push_back(step);
      read_next();
    };
    return logs_.context().worker.run(
        [] {}, gate_.on_loop([this, again] { context_.call_after(kRereadAfter, again); }));
  }
  step->rereads = 0;
  step->found = found;
  if (!whole) step->found.set_damaged(true);
  if (found.before() == 1 || std::cmp_equal(found.hit_size(), step->request.hits_max()) ||
      context_.loop.now() >= step->ends_at)
    return finish(*step);
  waiting_.push_back(step);
}

void ShardSearcher::finish(Step& step, const Status& status) {
  context_.loop.cancel(step.timer);
  if (const PayloadLog* log = logs_.stored(step.shard()); log != nullptr && status.ok())
    step.found.set_left(tasks_before(*log, Offset(step.found.before())));
  context_.post([done = std::exchange(step.done, nullptr), status, found = step.found] {
    status.ok() ? done(found) : done(status);
  });
}

}  // namespace baton::manager
