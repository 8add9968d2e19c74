#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "manager/storage/payload_log.h"

namespace baton::manager {
namespace {

Status no_such_task(TaskId task) {
  return Status(ErrorCode::kNotFound, "task " + to_string(task) + " is not stored here");
}

// So many backlogs can be read ahead side by side. Each has up to two steps in the cache.
constexpr std::size_t kBacklogsReadAhead = 8;

// Returns the entry after the last one at or before `offset`. It must be the last, because a batch
// without tasks has the same offset as the next one.
template <class Index>
auto entry_after(const Index& index, Offset offset) {
  return std::ranges::upper_bound(index, offset, {}, &IndexEntry::first);
}

}  // namespace

// A read that needs the worker.
struct PayloadLog::ColdRead {
  Tasks tasks;
  std::vector<ReadPlace> places;     // of the tasks that are not in memory
  std::vector<std::size_t> indexes;  // where each belongs in `tasks`
  Tasks found;
  RecordFinder::Batches batches;

  void add(const ReadPlace& place, Tasks& answer) {
    places.push_back(place);
    indexes.push_back(answer.size());
    answer.emplace_back(StoredTask());
  }
  // Saves the search for a task that is in the same batches as the last one.
  bool add_if_beside_last(Offset offset, Tasks& answer) {
    ReadPlace place = places.back();
    if (place.collected || offset < place.offset || offset >= place.end) return false;
    place.offset = offset;
    add(place, answer);
    return true;
  }
};

void PayloadLog::read_tasks(std::vector<Offset> offsets, std::size_t bytes_max,
                            std::function<void(Tasks)> done) {
  if (is_copy_) {
    repairer_.read_tasks(offsets, bytes_max, std::move(done));
  } else {
    read_local_tasks(offsets, bytes_max, std::move(done));
  }
  if (!offsets.empty()) keep_reading_ahead(offsets.front(), offsets.back());
}

void PayloadLog::record_crc(Offset offset, std::function<void(Result<std::uint32_t>)> done) {
  read_local_tasks({offset}, 1, [this, offset, done = std::move(done)](Tasks tasks) {
    const Result<StoredTask>& task = tasks.front();
    if (task.ok())
      return done(
          RecordHeader::of_task(TaskId(options_.shard, offset), task.value().payload()).record_crc);
    if (task.status().code() != ErrorCode::kDataLoss) return done(task.status());
    const auto crc = std::make_shared<Result<std::uint32_t>>(task.status());
    worker_.run(
        gate_.job([this, crc, place = place_of(offset)] { *crc = finder_.salvage_crc(place); }),
        gate_.on_loop([crc, done] { done(*crc); }));
  });
}

void PayloadLog::read_local_tasks(const std::vector<Offset>& offsets, std::size_t bytes_max,
                                  std::function<void(Tasks)> done) {
  Tasks tasks;
  tasks.reserve(offsets.size());
  std::shared_ptr<ColdRead> cold;
  TaskReader reader;
  std::size_t bytes = 0;
  for (const Offset offset : offsets) {
    if (bytes >= bytes_max) {
      tasks.emplace_back(RecordFinder::not_read());
      continue;
    }
    if (cold != nullptr && cold->add_if_beside_last(offset, tasks)) continue;
    if (!reader.has(offset)) reader.open(batch_at_hand(offset));
    if (reader.has(offset)) {
      Result<StoredTask>& task = tasks.emplace_back(reader.read(offset));
      if (task.ok()) {
        bytes += task.value().bytes();
      } else {
        task = classify_failure(offset, task.status());
      }
    } else if (offset >= durable_end()) {
      tasks.emplace_back(beyond_end(no_such_task(TaskId(options_.shard, offset))));
    } else if (!offset || table_.was_dropped(offset)) {
      tasks.emplace_back(no_such_task(TaskId(options_.shard, offset)));
    } else {
      if (cold == nullptr) cold = std::make_shared<ColdRead>();
      cold->add(place_of(offset), tasks);
    }
  }
  if (cold == nullptr) {
    return loop_.post(gate_.on_loop(
        [tasks = std::move(tasks), done = std::move(done)]() mutable { done(std::move(tasks)); }));
  }
  cold->tasks = std::move(tasks);
  // Cached tasks may have used up the limit. The finder reads at least one task anyway.
  const std::size_t room = bytes_max - std::min(bytes, bytes_max);
  worker_.run(gate_.job([this, cold, room] {
    cold->found = finder_.read(cold->places, room, cold->batches);
  }),
              gate_.on_loop([this, cold, done = std::move(done)] {
                finish_cold_read(*cold);
                done(std::move(cold->tasks));
              }));
}

// Returns the task's batch if it is durable, in memory and not collected, otherwise null.
std::shared_ptr<const TaskBatch> PayloadLog::batch_at_hand(Offset offset) {
  const StretchRecord* stretch = table_.find(offset);
  if (stretch != nullptr && stretch->collected) return nullptr;
  if (auto batch = cache_.find(offset)) return batch;
  const auto after = entry_after(recent_, offset);
  auto fresh = after == recent_.begin() ? nullptr : log_->cached(std::prev(after)->lsn);
  if (fresh == nullptr) return nullptr;
  Result<std::shared_ptr<const TaskBatch>> batch =
      TaskBatch::decode(options_.shard, std::move(fresh));
  if (!batch.ok()) return nullptr;
  // Nobody will come for the rest of a batch that has a single task.
  if (batch.value()->end() > batch.value()->first().next()) cache_.add(batch.value());
  return std::move(batch).value();
}

void PayloadLog::finish_cold_read(ColdRead& read) {
  for (std::size_t i = 0; i < read.places.size(); ++i) {
    Result<StoredTask>& found = read.found[i];
    read.tasks[read.indexes[i]] =
        found.ok() ? std::move(found) : classify_failure(read.places[i].offset, found.status());
  }
  if (read.batches.empty()) return;
  const bool in_sequence =
      cache_.find(Offset(read.batches.front()->first().value() - 1)) != nullptr;
  std::uint64_t bytes = 0;
  std::uint64_t tasks = 0;
  for (const auto& batch : read.batches) {
    bytes += batch->footprint();
    tasks += batch->end().value() - batch->first().value();
    cache_.add(batch);
  }
  // A read that goes on where an earlier one ended is draining a backlog. If it is as large as a
  // step, reading ahead would save nothing.
  const std::uint64_t step = options_.cache_bytes / (2 * kBacklogsReadAhead) * tasks / bytes;
  if (in_sequence && step > read.tasks.size()) read_ahead(read.batches.back()->end(), step);
}

void PayloadLog::keep_reading_ahead(Offset first, Offset last) {
  const auto reached = std::ranges::find_if(ahead_, [&](const Ahead& ahead) {
    return first < ahead.to && last >= ahead.from && last.value() < ahead.to.value() + ahead.tasks;
  });
  if (reached == ahead_.end()) return;
  const Ahead ahead = *reached;
  ahead_.erase(reached);
  read_ahead(ahead.to, ahead.tasks);
}

void PayloadLog::read_ahead(Offset from, std::uint64_t tasks) {
  const auto covers = [from](const Ahead& ahead) { return ahead.from <= from && from < ahead.to; };
  if (from >= durable_end() || batch_at_hand(from) || std::ranges::any_of(ahead_, covers)) return;
  const ReadPlace first = place_of(from);
  const ReadPlace last =
      place_of(Offset(std::min(from.value() + tasks, durable_end().value()) - 1));
  if (first.collected || last.collected) return;
  if (ahead_.size() == kBacklogsReadAhead) ahead_.erase(ahead_.begin());
  ahead_.push_back({from, last.end, tasks});
  const auto batches = std::make_shared<RecordFinder::Batches>();
  // The limit matters only if the payloads ahead are much larger than those behind.
  worker_.run(gate_.job([this, batches, first, last] {
    *batches = finder_.read_ahead(first.start, last.last, options_.cache_bytes / 4);
  }),
              gate_.on_loop([this, batches] {
                for (auto& batch : *batches) cache_.add(std::move(batch));
              }));
}

ReadPlace PayloadLog::place_of(Offset offset) const {
  BATON_CHECK(offset < durable_end());
  const StretchRecord* stretch = table_.find(offset);
  if (stretch != nullptr && stretch->collected)
    return {offset, stretch->first, stretch->last, true};
  const std::vector<IndexEntry>& index = stretch != nullptr ? stretch->index : open_.index();
  const auto after = entry_after(index, offset);
  BATON_CHECK(after != index.begin());
  IndexEntry end{durable_end(), durable_lsn().next()};
  if (stretch != nullptr && stretch->last < end.lsn) end = {stretch->to, stretch->last.next()};
  if (after != index.end() && after->lsn < end.lsn) end = *after;
  return {offset, std::prev(after)->lsn, Lsn(end.lsn.value() - 1), false, end.first};
}

// Uses the stretch records to decide whether a missing task was collected or lost.
Status PayloadLog::classify_failure(Offset offset, Status failure) {
  if (!is_lost(failure)) return failure;
  const TaskId task(options_.shard, offset);
  if (table_.was_dropped(offset) || repairer_.is_replaced(offset)) return no_such_task(task);
  // A failed collection write may still have taken effect, so a stopped store cannot decide.
  if (Status stopped = store_.failure(); !stopped.ok()) return stopped;
  repairer_.note_damaged(offset);
  if (failure.code() == ErrorCode::kDataLoss) return failure;
  return Status(ErrorCode::kDataLoss, "the record of task " + to_string(task) + " is missing");
}

// Returns the error for a record beyond the end of this log.
Status PayloadLog::beyond_end(Status if_final) const {
  if (knows_end()) return if_final;
  return {ErrorCode::kUnavailable, "this copy of the shard may be behind"};
}

void PayloadLog::read_local_record(const ResultRecordId& id,
                                   std::function<void(Result<ResultContent>)> done) {
  const auto post = [&](Result<ResultContent> result) {
    loop_.post(
        gate_.on_loop([done = std::move(done), result = std::move(result)] { done(result); }));
  };
  if (!id.lsn || id.lsn > durable_lsn() || table_.was_dropped(id)) {
    const Status absent(ErrorCode::kNotFound,
                        "the result of task " + to_string(id.task) + " is not stored here");
    post(id.lsn > durable_lsn() ? beyond_end(absent) : absent);
    return;
  }
  if (const auto fresh = log_ ? log_->cached(id.lsn) : nullptr) {
    const Result<std::shared_ptr<const TaskBatch>> batch = TaskBatch::decode(options_.shard, fresh);
    const Result<TaskBatch::ResultView> view =
        batch.ok() ? batch.value()->result(id.task, id.token, id.kind) : batch.status();
    post(view.ok() ? Result<ResultContent>(ResultContent{std::string(view.value().bytes),
                                                         std::string(view.value().content_type)})
                   : view.status());
    return;
  }
  const auto found =
      std::make_shared<Result<ResultContent>>(Status(ErrorCode::kInternal, "not read"));
  worker_.run(gate_.job([this, id, found] { *found = finder_.read_result(id, result_batches_); }),
              gate_.on_loop([this, id, found, done = std::move(done)] {
                if (found->status().code() != ErrorCode::kNotFound) {
                  done(std::move(*found));
                  return;
                }
                if (const Status stopped = store_.failure(); !stopped.ok()) {
                  done(stopped);
                  return;
                }
                done(Status(table_.was_dropped(id) ? ErrorCode::kNotFound : ErrorCode::kDataLoss,
                            "the result of task " + to_string(id.task) + " is missing"));
              }));
}

}  // namespace baton::manager
