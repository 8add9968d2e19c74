#include <algorithm>
#include <utility>

#include "common/base/generations.h"
#include "common/storage/files/small_record.h"
#include "manager/storage/payload_log.h"
#include "manager/storage/records/dedup_record.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {

// Returns a batch that is far enough for `tasks` tasks, or the last before a collected stretch.
Lsn PayloadLog::last_to_scan(const ReadPlace& place, std::size_t tasks) const {
  for (const StretchRecord& stretch : table_.from(place.start)) {
    if (stretch.collected) return Lsn(stretch.first.value() - 1);
    if (stretch.to.value() - place.offset.value() >= tasks) return stretch.last;
  }
  return durable_lsn();
}

void PayloadLog::scan(Offset from, std::size_t tasks_max,
                      std::function<void(Result<std::vector<StoredRun>>)> done) {
  using Runs = Result<std::vector<StoredRun>>;
  const auto post = [&](Runs runs) {
    loop_.post(gate_.on_loop([done = std::move(done), runs = std::move(runs)] { done(runs); }));
  };
  if (from >= durable_end() || tasks_max == 0) {
    post(std::vector<StoredRun>());
    return;
  }
  const ReadPlace place = place_of(std::max(from, Offset(1)));
  if (place.collected) {
    post(Status(ErrorCode::kConflict, "the attributes of task " +
                                          to_string(TaskId(options_.shard, place.offset)) +
                                          " were collected after being reported to the ledger"));
    return;
  }
  const auto runs = std::make_shared<Runs>(std::vector<StoredRun>());
  const Lsn last = std::min(last_to_scan(place, tasks_max), durable_lsn());
  const Offset end = last == durable_lsn() ? durable_end() : table_.find(last)->to;
  worker_.run(gate_.job([this, place, last, end, tasks_max, runs] {
    *runs = finder_.scan(place.offset, place.start, last, end, tasks_max);
  }),
              gate_.on_loop([this, from, tasks_max, runs, asked_at = collected_so_far_,
                             done = std::move(done)] {
                const bool whole =
                    runs->ok() && (runs->value().empty() || !runs->value().front().unreadable);
                // A stopped store cannot distinguish damage from a collection.
                const Status stopped = store_.failure();
                if (whole) {
                  done(std::move(*runs));
                } else if (!stopped.ok()) {
                  done(stopped);
                } else if (asked_at != collected_so_far_) {
                  // A collection may have removed the batches meanwhile, so retry.
                  scan(from, tasks_max, done);
                } else if (is_copy_ && runs->ok()) {
                  scan_mended(runs->value().front(), done);
                } else {
                  done(std::move(*runs));
                }
              }));
}

void PayloadLog::scan_collected(Offset from, Offset to,
                                std::function<void(Result<std::vector<StoredRun>>)> done) {
  const auto runs = std::make_shared<Result<std::vector<StoredRun>>>(std::vector<StoredRun>());
  worker_.run(gate_.job([this, from, to, runs] { *runs = finder_.scan_survivors(from, to); }),
              gate_.on_loop([runs, done = std::move(done)] { done(std::move(*runs)); }));
}

Status PayloadLog::recent_runs(std::function<void(const StoredRun&)> visit) {
  // A topic keeps its stretches for long, and their older dedup records would slow down a new leader.
  const bool only_recent = is_topic_shard(options_.shard) && !recent_dedup_.empty();
  const Lsn from = only_recent ? recent_dedup_.front() : Lsn();
  recent_dedup_.clear();
  if (!only_recent) {
    old_dedup_.clear();
    obsolete_dedup_.clear();
  }
  std::set<Lsn> seen;
  Status outcome;
  const auto visit_record = [&](std::string_view key, std::string_view value) {
    const Lsn first(number_of_key(key));
    const Result<std::string_view> body = open_record(key, value, kDedupVersion, "a dedup record");
    const Result<DedupRuns> runs = body.ok() ? decode_dedup(body.value()) : body.status();
    seen.insert(first);
    note_dedup_record(first);
    if (runs.ok()) {
      runs.value().for_each(visit);
    } else {
      outcome = visit_runs_in_log(first, visit);
    }
    return outcome.ok();
  };
  const Status read =
      store_.scan(dedup_key(options_.shard, from),
                  dedup_key(ShardId(options_.shard.value() + 1), Lsn(0)), visit_record);
  BATON_RETURN_IF_ERROR(outcome);
  if (read.code() == ErrorCode::kUnavailable) return read;
  if (!read.ok()) {
    // Some dedup records were unreadable. Rebuild them from the log.
    for (const StretchRecord& stretch : table_.from(from)) {
      if (seen.contains(stretch.first)) continue;
      BATON_RETURN_IF_ERROR(visit_runs_in_log(stretch.first, visit));
    }
  }
  open_dedup_.for_each(visit);
  return {};
}

// Visits the runs of a stretch's dedup record by reading its batches, if they still exist.
Status PayloadLog::visit_runs_in_log(Lsn first,
                                     const std::function<void(const StoredRun&)>& visit) const {
  const StretchRecord* stretch = table_.find(first);
  if (stretch == nullptr || stretch->collected) return {};
  const auto all = static_cast<std::size_t>(stretch->to.value() - stretch->from.value());
  if (all == 0) return {};
  const Result<std::vector<StoredRun>> runs =
      finder_.scan(stretch->from, stretch->first, stretch->last, stretch->to, all);
  if (runs.status().code() == ErrorCode::kUnavailable) return runs.status();
  if (!runs.ok()) return {};  // also damaged; background verification reports its tasks
  for (const StoredRun& run : runs.value()) {
    if (!run.unreadable && is_deduplicated(run.attributes)) visit(run);
  }
  return {};
}

}  // namespace baton::manager
