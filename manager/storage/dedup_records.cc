#include "manager/storage/dedup_records.h"

#include <string>
#include <string_view>

#include "common/base/generations.h"
#include "common/storage/files/small_record.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

// They cover 1 GiB of log, which is seconds at peak rate and hours at a typical one.
constexpr std::size_t kDedupRecordsKept = 256;

}  // namespace

void DedupRecords::close_stretch(Lsn first, KvBatch& changes) {
  if (open_.empty()) return;
  open_.drop_resolved();
  const std::string key = dedup_key(shard_, first);
  changes.put(key, seal_record(key, kDedupVersion, encode_dedup(open_)));
  open_.clear();
  add(first);
}

void DedupRecords::list_stored(Lsn from) {
  const auto list = [this](std::string_view key, std::string_view) {
    const Lsn first(number_of_key(key));
    if (recent_.empty() || first > recent_.back()) add(first);
    return true;
  };
  // A record that a read error hides only stays for longer.
  static_cast<void>(
      store_.scan(dedup_key(shard_, from), dedup_key(ShardId(shard_.value() + 1), Lsn(0)), list));
}

void DedupRecords::add(Lsn first) {
  recent_.push_back(first);
  if (recent_.size() <= kDedupRecordsKept) return;
  const StretchRecord* stretch = table_.find(recent_.front());
  std::set<Lsn>& list = stretch != nullptr && stretch->collected ? obsolete_ : old_;
  list.insert(recent_.front());
  recent_.pop_front();
}

std::vector<Lsn> DedupRecords::deletable_with(Lsn first) const {
  std::vector<Lsn> records(obsolete_.begin(), obsolete_.end());
  if (old_.contains(first)) records.push_back(first);
  return records;
}

void DedupRecords::note_collected(Lsn first, const std::vector<Lsn>& deleted) {
  if (old_.erase(first) > 0) obsolete_.insert(first);
  for (const Lsn gone : deleted) obsolete_.erase(gone);
}

Status DedupRecords::visit_runs(const Visit& visit) {
  // A topic keeps its stretches for long, and their older dedup records would slow down a new leader.
  const bool only_recent = is_topic_shard(shard_) && !recent_.empty();
  const Lsn from = only_recent ? recent_.front() : Lsn();
  recent_.clear();
  if (!only_recent) {
    old_.clear();
    obsolete_.clear();
  }
  std::set<Lsn> seen;
  Status outcome;
  const auto visit_record = [&](std::string_view key, std::string_view value) {
    const Lsn first(number_of_key(key));
    const Result<std::string_view> body = open_record(key, value, kDedupVersion, "a dedup record");
    const Result<DedupRuns> runs = body.ok() ? decode_dedup(body.value()) : body.status();
    seen.insert(first);
    add(first);
    if (runs.ok()) {
      runs.value().for_each(visit);
    } else {
      outcome = visit_runs_in_log(first, visit);
    }
    return outcome.ok();
  };
  Status read = store_.scan(dedup_key(shard_, from), dedup_key(ShardId(shard_.value() + 1), Lsn(0)),
                            visit_record);
  BATON_RETURN_IF_ERROR(outcome);
  if (read.code() == ErrorCode::kUnavailable) return read;
  if (!read.ok()) {
    // Some dedup records were unreadable. Rebuild them from the log.
    for (const StretchRecord& stretch : table_.from(from)) {
      if (seen.contains(stretch.first)) continue;
      BATON_RETURN_IF_ERROR(visit_runs_in_log(stretch.first, visit));
    }
  }
  open_.for_each(visit);
  return {};
}

// Visits the runs of a stretch's dedup record by reading its batches, if they still exist.
Status DedupRecords::visit_runs_in_log(Lsn first, const Visit& visit) const {
  const StretchRecord* stretch = table_.find(first);
  if (stretch == nullptr || stretch->collected) return {};
  const auto all = static_cast<std::size_t>(stretch->to.value() - stretch->from.value());
  if (all == 0) return {};
  const Result<std::vector<StoredRun>> runs =
      RecordFinder(store_, shard_)
          .scan(stretch->from, stretch->first, stretch->last, stretch->to, all);
  if (runs.status().code() == ErrorCode::kUnavailable) return runs.status();
  if (!runs.ok()) return {};  // also damaged; background verification reports its tasks
  for (const StoredRun& run : runs.value()) {
    if (!run.unreadable && is_deduplicated(run.attributes)) visit(run);
  }
  return {};
}

}  // namespace baton::manager
