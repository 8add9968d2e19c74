// The reads of a PayloadLog that is one of several copies. They take what is damaged from the others.
#include <algorithm>
#include <utility>

#include "manager/storage/payload_log.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

constexpr Duration kMendAgainAfter = std::chrono::seconds(1);
constexpr std::size_t kSuspectsAtOnce = 1024;
constexpr std::size_t kSuspectBytesAtOnce = std::size_t{4} << 20;

bool is_damaged(const Status& read) { return read.code() == ErrorCode::kDataLoss; }

Status not_mended() {
  return {ErrorCode::kUnavailable, "the record is damaged here, and another copy is away"};
}

}  // namespace

Status PayloadLog::beyond_end(Status if_final) const {
  if (knows_end()) return if_final;
  return {ErrorCode::kUnavailable, "this copy of the shard may be behind"};
}

void PayloadLog::find_or_mend(const std::vector<Offset>& offsets, std::size_t bytes_max,
                              std::function<void(Tasks)> done) {
  find_tasks(offsets, bytes_max, [this, offsets, bytes_max, done = std::move(done)](Tasks tasks) {
    std::vector<std::string> keys;
    for (std::size_t i = 0; i < tasks.size(); ++i) {
      if (is_damaged(tasks[i].status())) keys.push_back(survivor_key(options_.shard, offsets[i]));
    }
    if (keys.empty()) return done(std::move(tasks));
    mend(keys, [this, offsets, bytes_max, done](bool asked_all) {
      find_tasks(offsets, bytes_max, [asked_all, done](Tasks again) {
        for (Result<StoredTask>& task : again) {
          if (!asked_all && is_damaged(task.status())) task = not_mended();
        }
        done(std::move(again));
      });
    });
  });
}

void PayloadLog::read_record(const ResultRecordId& id,
                             std::function<void(Result<ResultContent>)> done) {
  if (!is_copy()) return find_record(id, std::move(done));
  find_record(id, [this, id, done = std::move(done)](Result<ResultContent> found) {
    if (!is_damaged(found.status())) return done(std::move(found));
    mend({result_survivor_key(options_.shard, id)}, [this, id, done](bool asked_all) {
      find_record(id, [this, id, asked_all, done](Result<ResultContent> again) {
        if (again.ok()) spoil(id.lsn);
        done(asked_all || !is_damaged(again.status()) ? std::move(again) : not_mended());
      });
    });
  });
}

// The survivors have the attributes too.
void PayloadLog::scan_mended(const StoredRun& unreadable,
                             std::function<void(Result<std::vector<StoredRun>>)> done) {
  const Offset from = unreadable.first;
  const Offset to(from.value() + std::min<std::uint64_t>(unreadable.count, kSuspectsAtOnce));
  std::vector<std::string> keys;
  for (Offset offset = from; offset < to; offset = offset.next())
    keys.push_back(survivor_key(options_.shard, offset));
  mend(keys, [this, from, to, done = std::move(done)](bool asked_all) {
    scan_collected(from, to, [this, asked_all, done](Result<std::vector<StoredRun>> runs) {
      if (!runs.ok()) return done(std::move(runs));
      for (StoredRun& run : runs.value()) {
        run.unreadable |= std::exchange(run.dropped, false);
        run.stored_at = loop_.wall_now();
        if (run.unreadable && !asked_all) return done(not_mended());
      }
      done(std::move(runs));
    });
  });
}

void PayloadLog::mend(const std::vector<std::string>& keys, std::function<void(bool)> done) {
  if (!mend_) return done(false);
  mend_(keys, [watch = JobGate::Watch(gate_), done = std::move(done)](bool asked_all) {
    if (watch.open()) done(asked_all);
  });
}

// Asks for a stretch's collection only after its repair, since that drops the damaged batch.
void PayloadLog::mend_suspects() {
  if (suspects_.empty() || mending_ || loop_.now() < mend_after_) return;
  mending_ = true;
  const std::vector<Offset> offsets(
      suspects_.begin(), std::next(suspects_.begin(), static_cast<std::ptrdiff_t>(std::min(
                                                          suspects_.size(), kSuspectsAtOnce))));
  find_or_mend(offsets, kSuspectBytesAtOnce, [this, offsets](const Tasks& tasks) {
    mending_ = false;
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      const Status& read = tasks[i].status();
      if (read.code() == ErrorCode::kUnavailable) mend_after_ = loop_.now() + kMendAgainAfter;
      if (!read.ok() && !is_lost(read)) continue;
      suspects_.erase(offsets[i]);
      if (read.ok()) known_damaged_.erase(offsets[i]);
      if (!read.ok() && !replaced_.contains(offsets[i])) damaged_.push_back(offsets[i]);
      const StretchRecord* stretch = table_.find(offsets[i]);
      if (read.ok()) spoil(stretch != nullptr ? stretch->first : open_.first());
    }
  });
}

// A collection leaves out a damaged result, and a transfer whatever its sender lacks.
void PayloadLog::look_for_gaps(const StretchRecord& collected) {
  if (!is_copy_ || collected.empty()) return;
  const auto tasks = std::make_shared<std::vector<Offset>>();
  const auto results = std::make_shared<std::vector<std::string>>();
  const auto look = [this, collected, tasks, results] {
    *tasks = Verifier(store_, options_.shard).verify_survivors(collected).damaged;
    for (const ResultRecordId& id : collected.results) {
      std::string key = result_survivor_key(options_.shard, id);
      if (is_lost(store_.get(key).status())) results->push_back(std::move(key));
    }
  };
  worker_.run(gate_.job(look), gate_.on_loop([this, tasks, results] {
    for (const Offset offset : *tasks) {
      if (!was_dropped(offset)) note_damaged(offset);
    }
    suspect_results_.insert(suspect_results_.end(), results->begin(), results->end());
  }));
}

// One at a time, since each may fill a part.
void PayloadLog::mend_results() {
  std::erase_if(suspect_results_, [this](const std::string& key) {
    return was_dropped(result_of_key(options_.shard, key).value());
  });
  if (suspect_results_.empty() || mending_ || loop_.now() < mend_after_) return;
  mending_ = true;
  mend({suspect_results_.back()}, [this, key = suspect_results_.back()](bool asked_all) {
    mending_ = false;
    if (!asked_all) return void(mend_after_ = loop_.now() + kMendAgainAfter);
    std::erase(suspect_results_, key);
  });
}

std::vector<Offset> PayloadLog::take_damaged() {
  mend_suspects();
  mend_results();
  return std::exchange(damaged_, {});
}

void PayloadLog::spoil(Lsn batch) {
  const StretchRecord* stretch = table_.find(batch);
  if (stretch != nullptr && stretch->collected) return;
  const Lsn first = stretch != nullptr ? stretch->first : open_.first();
  spoiled_.insert(first);
  hurry_collection(first);
}

}  // namespace baton::manager
