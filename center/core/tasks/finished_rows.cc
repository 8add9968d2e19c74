#include "center/core/tasks/finished_rows.h"

#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/task_records.h"

namespace baton::center {
namespace {

bool keeps_too_many(const Tables& tables) {
  return tables.finished.all().size > tables.counters.finished_max;
}

// Returns the row to delete if a limit is exceeded, or kNoSlot, and that limit.
std::pair<std::uint32_t, ResultsLimit> surplus_of(const Tables& tables, const Queue& queue) {
  const QueueSettings& settings = queue.settings;
  const bool too_many = queue.finished.size > settings.keep_count;
  const bool too_large = settings.keep_bytes > 0 && queue.done_bytes > settings.keep_bytes;
  if (too_many) return {queue.finished.first, ResultsLimit::kKeepCount};
  if (too_large) return {oldest_kept(tables, queue), ResultsLimit::kKeepBytes};
  if (queue.replaced.size > std::max(settings.keep_count, kKeepCountDefault))
    return {queue.replaced.first, ResultsLimit::kKeepCount};
  if (tables.counters.rules >= Rules::k8 || !keeps_too_many(tables)) return {kNoSlot, {}};
  return {tables.finished.all().first, ResultsLimit::kFinishedMax};
}

// Deletes the oldest row of the queue that keeps the most. Returns false if none has to go, or may.
bool give_way(Work& work) {
  if (!work.since(Rules::k8) || !keeps_too_many(work.tables) || !work.spend()) return false;
  const Queue& largest = work.tables.queues[QueueId(work.tables.kept_counts.top().id)];
  forget_done(work, oldest_kept(work.tables, largest), ResultsLimit::kFinishedMax);
  return true;
}

void forget_row(Work& work, std::uint32_t slot) {
  Tables& tables = work.tables;
  const TaskRow& row = tables.rows[slot];
  // A replaced task has not failed, so its idempotency key must not become free.
  const TaskState state = replacement_of(tables, row.task) ? TaskState::kDone : row.state;
  forget_task(work, row.task, slot, state);
}

void release_child(Work& work, TaskId parent, TaskId child) {
  Tables& tables = work.tables;
  const bool has_finished_row = is_kept_for_parent(tables, child);  // A quarantined child has none.
  const bool stays = tables.families.kept.find({parent, child})->stays;
  tables.families.kept.erase({parent, child});
  if (!has_finished_row) return;
  const TaskFacts facts = facts_of(tables, child);
  --tables.queues.edit(facts.queue).kept_for_parents;
  if (!stays) return forget_row(work, facts.row);
  tables.rows.edit(facts.row).deadline_ms = work.now_ms();  // Finished rows are ordered by age.
  add_finished(tables, facts.row);
  forget_surplus(work, facts.queue);
}

}  // namespace

std::uint64_t finished_bytes(const Tables& tables, std::uint32_t slot) {
  const TaskRow& row = tables.rows[slot];
  const TaskPages& pages = tables.members.shard(row.task.shard()).tasks;
  const std::uint64_t payload = row.keeps_payload ? pages.payload_bytes(row.task.offset()) : 0;
  const Checkpoint* steps = tables.checkpoints.find(row.task);
  return payload + (steps == nullptr ? 0 : steps->place.bytes) + row.result_bytes +
         tables.logs.kept_bytes(row.task) + tables.workflows.piece_bytes(row.task) +
         tables.workflows.inbox(row.task).bytes;
}

bool keeps_row(const QueueSettings& settings, Cause cause, bool has_result) {
  // The point of purging or discarding is to get rid of the tasks.
  if (cause == Cause::kPurged || cause == Cause::kDiscarded || cause == Cause::kDeadTooLong)
    return false;
  if (cause == Cause::kReplaced) return true;  // Whoever waits for it must find its replacement.
  switch (settings.keep) {
    case KeepFinished::kNone:
      return false;
    case KeepFinished::kResults:
      // Explicit cancellations are rare, and the operator should be able to see the outcome.
      return has_result || cause == Cause::kCancelled || cause == Cause::kCleanedUp;
    case KeepFinished::kAll:
      break;
  }
  return true;
}

std::uint32_t oldest_kept(const Tables& tables, const Queue& queue) {
  const std::uint32_t one = queue.replaced.first;
  const std::uint32_t other = queue.finished.first;
  if (one == kNoSlot || other == kNoSlot) return std::min(one, other);
  return tables.rows[one].deadline_ms <= tables.rows[other].deadline_ms ? one : other;
}

void add_finished(Tables& tables, std::uint32_t slot) {
  Queue& queue = tables.queues.edit(tables.rows[slot].queue);
  const bool apart =
      tables.counters.rules >= Rules::k8 && replacement_of(tables, tables.rows[slot].task);
  tables.finished.add(tables.rows, apart ? queue.replaced : queue.finished, slot);
  queue.done_bytes += finished_bytes(tables, slot);
  update_kept(tables, queue.id);
}

void update_kept(Tables& tables, QueueId id) {
  const Queue& queue = tables.queues[id];
  const std::int64_t rows = std::int64_t{queue.finished.size} + queue.replaced.size;
  tables.kept_counts.set(id.value(), -rows, id.value());
  if (rows == 0) return tables.kept_ends.erase(id.value());
  const std::int64_t oldest_ms = tables.rows[oldest_kept(tables, queue)].deadline_ms;
  tables.kept_ends.set(id.value(), oldest_ms + queue.settings.keep_age.count(), id.value());
}

std::pair<Millis, ResultsLimit> results_reach(const Tables& tables, const Queue& queue) {
  const QueueSettings& settings = queue.settings;
  if (settings.keep == KeepFinished::kNone) return {Millis(0), ResultsLimit::kKeep};
  if (settings.keep_count == 0) return {Millis(0), ResultsLimit::kKeepCount};
  auto cut = queue.last_cut;
  if (queue.finished.size >= settings.keep_count)
    cut = {ResultsLimit::kKeepCount, tables.rows[queue.finished.first].deadline_ms};
  const Millis reach(tables.counters.lease_ms - cut.second);
  if (cut.first != ResultsLimit::kUnknown && reach < settings.keep_age) return {reach, cut.first};
  return {settings.keep_age, ResultsLimit::kKeepAge};
}

bool finished_row_is_due(const Tables& tables) {
  return tables.kept_ends.next() <= tables.counters.lease_ms ||
         (tables.counters.rules >= Rules::k8 && keeps_too_many(tables));
}

void forget_done(Work& work, std::uint32_t slot, ResultsLimit limit) {
  Tables& tables = work.tables;
  const TaskRow row = tables.rows[slot];
  Queue& queue = tables.queues.edit(row.queue);
  queue.done_bytes -= finished_bytes(tables, slot);
  if (work.since(Rules::k8) && queue.finished.first == slot)
    queue.last_cut = {limit, row.deadline_ms};
  tables.finished.remove(tables.rows,
                         queue.replaced.first == slot ? queue.replaced : queue.finished, slot);
  update_kept(tables, row.queue);
  forget_row(work, slot);
}

void forget_surplus(Work& work, QueueId id) {
  while (true) {
    const auto [surplus, limit] = surplus_of(work.tables, work.tables.queues[id]);
    if (surplus == kNoSlot) break;
    if (!work.spend()) {
      work.tables.jobs.surplus_queues.insert(id);
      return;
    }
    forget_done(work, surplus, limit);
  }
  give_way(work);  // Only once, so that no ack pays for a limit that was lowered.
}

void continue_forgetting(Work& work) {
  while (work.tables.kept_ends.next() <= work.now_ms() && work.spend()) {
    const Queue& queue = work.tables.queues[QueueId(work.tables.kept_ends.top().id)];
    forget_done(work, oldest_kept(work.tables, queue), ResultsLimit::kKeepAge);
  }
  std::set<QueueId>& queues = work.tables.jobs.surplus_queues;
  while (!queues.empty() && work.budget > 0)
    forget_surplus(work, queues.extract(queues.begin()).value());
  while (give_way(work)) continue;
}

void release_children(Tables& tables, TaskId parent, Token token) {
  if (const TaskId first = FamilyTable::next(tables.families.kept, parent, TaskId(1)))
    tables.jobs.releases.push_back({parent, token, first});
}

void continue_releases(Work& work) {
  std::deque<JobTable::Release>& releases = work.tables.jobs.releases;
  const FamilyTable::Pairs<KeptChild>& kept = work.tables.families.kept;
  while (!releases.empty() && work.spend()) {
    JobTable::Release& job = releases.front();
    const TaskId child = FamilyTable::next(kept, job.parent, job.next);
    job.next = TaskId(child.value() + 1);
    if (!child) {
      releases.pop_front();
    } else if (kept.find({job.parent, child})->token < job.token) {
      release_child(work, job.parent, child);
    }
  }
}

}  // namespace baton::center
