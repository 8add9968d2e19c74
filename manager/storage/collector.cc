#include "manager/storage/collector.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "common/base/bytes.h"
#include "common/storage/files/small_record.h"
#include "common/storage/log/batch_log_meta.h"
#include "manager/storage/batch_walk.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/records/payload_keys.h"
#include "manager/storage/records/survivor.h"
#include "manager/storage/records/task_batch.h"

namespace baton::manager {
namespace {

// Survivors are written in steps of about this size, so that a stretch of large payloads needs no
// large buffer.
constexpr std::size_t kWriteBytes = std::size_t{4} << 20;

// LevelDB adds a sequence number and three lengths to each entry of a table.
std::uint64_t entry_bytes(std::string_view key, std::string_view value) {
  return key.size() + value.size() + 11;
}

void weigh(std::string_view key, std::string_view value, Collector::Weight& kept) {
  const std::uint64_t bytes = entry_bytes(key, value);
  kept.bytes += bytes;
  kept.overhead_max = std::max(kept.overhead_max, bytes - survivor_content_bytes(key, value));
}

}  // namespace

Result<Collector::Outcome> Collector::collect(const Job& job) {
  Outcome outcome;
  outcome.stretch = job.stretch;
  std::vector<Offset> live;
  for (const Offset offset : job.live) {
    if (offset >= job.stretch.from && offset < job.stretch.to) live.push_back(offset);
  }
  outcome.stretch.survivors = to_runs(live);
  outcome.stretch.results.clear();
  for (const ResultRecordId& id : job.live_results) {
    if (id.lsn >= job.stretch.first && id.lsn <= job.stretch.last) {
      outcome.stretch.results.push_back(id);
    }
  }
  if (job.stretch.collected) {
    BATON_RETURN_IF_ERROR(check_survivors(job, outcome));
  } else {
    BATON_RETURN_IF_ERROR(copy_from_log(job, outcome));
  }
  if (outcome.kept.declined) return outcome;
  BATON_RETURN_IF_ERROR(finish(job, outcome));
  outcome.old_dedup = job.old_dedup;
  return outcome;
}

Status Collector::copy_out(const StretchRecord& collected) {
  Job job;
  Outcome outcome;
  job.stretch = outcome.stretch = collected;
  return copy_from_log(job, outcome);
}

Status Collector::copy_from_log(const Job& job, Outcome& outcome) {
  BatchWalk walk(store_, shard_, job.stretch.last);
  std::vector<Offset> missing;
  for (const OffsetRun& run : outcome.stretch.survivors) {
    for (std::uint64_t i = 0; i < run.count; ++i) missing.emplace_back(run.first.value() + i);
  }
  std::vector<ResultRecordId> results = outcome.stretch.results;
  std::ranges::sort(results, {}, &ResultRecordId::lsn);
  KvBatch changes;
  for (Lsn lsn = job.stretch.first; lsn <= job.stretch.last; lsn = lsn.next()) {
    // A stretch without live records is not read at all.
    if (missing.empty() && (results.empty() || results.back().lsn < lsn)) break;
    Result<std::string> raw = walk.get_raw(lsn);
    // A temporary read error must not cause anything to be dropped.
    if (raw.status().code() == ErrorCode::kUnavailable) return raw.status();
    if (!raw.ok()) continue;
    const Result<std::shared_ptr<const TaskBatch>> checked =
        TaskBatch::check(shard_, lsn, raw.value());
    if (!checked.ok()) damaged_batches_.push_back(lsn);
    const std::shared_ptr<const TaskBatch> batch =
        checked.ok() ? checked.value() : TaskBatch::salvage(shard_, std::move(raw).value());
    const bool may_keep = batch->attributes_verified() || !job.has_other_voters;
    const auto begin = std::lower_bound(missing.begin(), missing.end(), batch->first());
    const auto end = std::lower_bound(begin, missing.end(), batch->end());
    std::vector<Offset> lost;
    for (auto offset = begin; offset != end; ++offset) {
      const Result<std::string> value = encode_survivor(shard_, *offset, *batch);
      if (value.ok() && may_keep) {
        BATON_RETURN_IF_ERROR(
            put(job, survivor_key(shard_, *offset), value.value(), outcome.kept, changes));
      } else {
        lost.push_back(*offset);
      }
    }
    // Offsets that remain in `missing` at the end are lost.
    missing.insert(missing.erase(begin, end), lost.begin(), lost.end());
    for (const ResultRecordId& id :
         std::ranges::equal_range(results, lsn, {}, &ResultRecordId::lsn)) {
      // A lost result stays listed in the stretch record, so that reading it returns data_loss.
      const Result<std::string> value = encode_result_survivor(shard_, id, *batch);
      if (!value.ok() || !may_keep) continue;
      BATON_RETURN_IF_ERROR(
          put(job, result_survivor_key(shard_, id), value.value(), outcome.kept, changes));
    }
  }
  if (outcome.kept.declined) return {};
  const RecordFinder finder(store_, shard_);
  std::erase_if(missing,
                [&](Offset offset) { return finder.read_survivor(offset).ok(); });  // repaired
  outcome.damaged = std::move(missing);
  return changes.empty() ? Status() : store_.write(changes);
}

Status Collector::check_survivors(const Job& job, Outcome& outcome) {
  // A task that the ledger calls live but an earlier collection dropped is lost.
  const RecordFinder finder(store_, shard_);
  for (const OffsetRun& run : outcome.stretch.survivors) {
    for (std::uint64_t i = 0; i < run.count; ++i) {
      const Offset offset(run.first.value() + i);
      RecordFinder::Batches batches;
      const auto found =
          finder.read({{offset, job.stretch.first, job.stretch.last, true}}, 1, batches);
      if (found.front().status().code() == ErrorCode::kUnavailable) return found.front().status();
      if (!found.front().ok()) outcome.damaged.push_back(offset);
    }
  }
  return {};
}

// With a limit, nothing is written until all survivors are known to fit.
Status Collector::put(const Job& job, const std::string& key, const std::string& value,
                      Weight& kept, KvBatch& changes) {
  weigh(key, value, kept);
  kept.declined = job.copied_bytes_max && kept.bytes > *job.copied_bytes_max;
  if (!kept.declined) changes.put(key, value);
  if (job.copied_bytes_max || changes.bytes() < kWriteBytes) return {};
  BATON_RETURN_IF_ERROR(store_.write(changes));
  changes.clear();
  return {};
}

// They are left by earlier collections, including interrupted ones.
Status Collector::remove_unlisted(Outcome& outcome, KvBatch& changes) const {
  const StretchRecord& stretch = outcome.stretch;
  outcome.kept = {};
  const auto visit_task = [&](std::string_view key, std::string_view value) {
    if (contains(stretch.survivors, Offset(number_of_key(key)))) {
      weigh(key, value, outcome.kept);
    } else {
      changes.remove(key);
      outcome.task_bytes_deleted += entry_bytes(key, value);
    }
    return true;
  };
  BATON_RETURN_IF_ERROR(store_.scan(survivor_key(shard_, stretch.from),
                                    survivor_key(shard_, stretch.to), visit_task));
  std::set<std::string, std::less<>> live_keys;
  for (const ResultRecordId& id : stretch.results)
    live_keys.insert(result_survivor_key(shard_, id));
  const auto visit_result = [&](std::string_view key, std::string_view value) {
    if (live_keys.contains(key)) {
      weigh(key, value, outcome.kept);
    } else {
      changes.remove(key);
      outcome.result_bytes_deleted += entry_bytes(key, value);
    }
    return true;
  };
  return store_.scan(result_survivors_from(shard_, stretch.first),
                     result_survivors_from(shard_, stretch.last.next()), visit_result);
}

Status Collector::finish(const Job& job, Outcome& outcome) {
  StretchRecord& stretch = outcome.stretch;
  stretch.collected = true;
  stretch.index = std::vector<IndexEntry>();
  stretch.bytes = 0;

  KvBatch changes;
  BATON_RETURN_IF_ERROR(remove_unlisted(outcome, changes));
  for (const Lsn lsn : job.old_dedup) {
    const std::string key = dedup_key(shard_, lsn);
    if (const Result<std::string> value = store_.get(key); value.ok())
      outcome.dedup_bytes_deleted += entry_bytes(key, value.value());
    changes.remove(key);
  }

  if (stretch.empty()) {
    changes.remove(stretch_key(shard_, stretch.first));
    for (const StretchRecord& neighbour : job.empty_neighbours) {
      changes.remove(stretch_key(shard_, neighbour.first));
      if (neighbour.last > stretch.last) {
        stretch.term = neighbour.term;
        stretch.chain = neighbour.chain;
      }
      stretch.first = std::min(stretch.first, neighbour.first);
      stretch.last = std::max(stretch.last, neighbour.last);
      stretch.from = std::min(stretch.from, neighbour.from);
      stretch.to = std::max(stretch.to, neighbour.to);
    }
  }
  const std::string key = stretch_key(shard_, stretch.first);
  changes.put(key, seal_record(key, kStretchVersion, encode_stretch(stretch)));
  if (job.stretch.collected) return store_.write(changes);
  // If live tasks were lost, keep the damaged batches for manual repair.
  if (outcome.damaged.empty()) damaged_batches_.clear();
  return remove_batches(store_, shard_.value(), job.stretch.first, job.stretch.last, changes,
                        damaged_batches_);
}

}  // namespace baton::manager
