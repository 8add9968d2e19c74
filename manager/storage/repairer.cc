#include "manager/storage/repairer.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

constexpr Duration kRepairAgainAfter = std::chrono::seconds(1);
constexpr std::size_t kRepairTasksMax = 1024;
constexpr std::size_t kRepairBytesMax = std::size_t{4} << 20;

bool is_damaged(const Status& read) { return read.code() == ErrorCode::kDataLoss; }

Status not_repaired() {
  return {ErrorCode::kUnavailable, "the record is damaged here, and another copy is away"};
}

}  // namespace

void Repairer::read_tasks(const std::vector<Offset>& offsets, std::size_t bytes_max,
                          std::function<void(LogStore::Tasks)> done) {
  log_.read_local_tasks(offsets, bytes_max,
                        [this, offsets, bytes_max, done = std::move(done)](LogStore::Tasks tasks) {
                          std::vector<std::string> keys;
                          for (std::size_t i = 0; i < tasks.size(); ++i) {
                            if (is_damaged(tasks[i].status()))
                              keys.push_back(survivor_key(log_.shard(), offsets[i]));
                          }
                          if (keys.empty()) return done(std::move(tasks));
                          fetch(keys, [this, offsets, bytes_max, done](bool all_answered) {
                            log_.read_local_tasks(
                                offsets, bytes_max, [all_answered, done](LogStore::Tasks again) {
                                  for (Result<StoredTask>& task : again) {
                                    if (!all_answered && is_damaged(task.status()))
                                      task = not_repaired();
                                  }
                                  done(std::move(again));
                                });
                          });
                        });
}

void Repairer::read_record(const ResultRecordId& id,
                           std::function<void(Result<ResultContent>)> done) {
  log_.read_local_record(id, [this, id, done = std::move(done)](Result<ResultContent> found) {
    if (!is_damaged(found.status()) || !log_.is_copy()) return done(std::move(found));
    fetch({result_survivor_key(log_.shard(), id)}, [this, id, done](bool all_answered) {
      log_.read_local_record(id, [this, id, all_answered, done](Result<ResultContent> again) {
        if (again.ok()) note_damaged_batch(id.lsn);
        done(all_answered || !is_damaged(again.status()) ? std::move(again) : not_repaired());
      });
    });
  });
}

// Fetches the tasks as survivors, which have the attributes too.
void Repairer::scan(const StoredRun& unreadable,
                    std::function<void(Result<std::vector<StoredRun>>)> done) {
  const Offset from = unreadable.first;
  const Offset to(from.value() + std::min<std::uint64_t>(unreadable.count, kRepairTasksMax));
  std::vector<std::string> keys;
  for (Offset offset = from; offset < to; offset = offset.next())
    keys.push_back(survivor_key(log_.shard(), offset));
  fetch(keys, [this, from, to, done = std::move(done)](bool all_answered) {
    log_.scan_collected(from, to, [this, all_answered, done](Result<std::vector<StoredRun>> runs) {
      if (!runs.ok()) return done(std::move(runs));
      for (StoredRun& run : runs.value()) {
        // Nothing here was collected, so a task without a survivor is still damaged.
        run.unreadable |= run.dropped;
        run.dropped = false;
        run.stored_at = loop_.wall_now();
        if (run.unreadable && !all_answered) return done(not_repaired());
      }
      done(std::move(runs));
    });
  });
}

void Repairer::fetch(const std::vector<std::string>& keys, Fetched done) {
  if (!fetch_) return done(false);
  fetch_(keys, [watch = JobGate::Watch(gate_), done = std::move(done)](bool all_answered) {
    if (watch.open()) done(all_answered);
  });
}

void Repairer::note_damaged(Offset offset) {
  // A stopped store fails every read, which says nothing about the record.
  if (!store_.failure().ok() || !damaged_.insert(offset).second) return;
  if (log_.is_copy()) {
    queued_tasks_.insert(offset);
  } else {
    lost_.push_back(offset);
  }
}

void Repairer::note_lost(Offset offset) {
  note_damaged(offset);
  if (queued_tasks_.erase(offset) > 0) lost_.push_back(offset);
}

// A collection leaves out a damaged result, and a transfer whatever its sender lacks.
void Repairer::find_missing_survivors(const StretchRecord& collected) {
  if (!log_.is_copy() || collected.empty()) return;
  const auto damage = std::make_shared<Damage>();
  const auto look = [this, shard = log_.shard(), collected, damage] {
    *damage = damaged_survivors(store_, shard, collected);
  };
  worker_.run(gate_.job(look), gate_.on_loop([this, damage, first = collected.first] {
    note_damage(first, *damage);
  }));
}

void Repairer::note_damage(Lsn first, const Damage& damage) {
  for (const Offset offset : damage.tasks) {
    if (!log_.stretches().was_dropped(offset)) note_damaged(offset);
  }
  if (!log_.is_copy()) return;
  for (const ResultRecordId& id : damage.results) {
    if (std::ranges::count(queued_results_, id) == 0) queued_results_.push_back(id);
  }
  if (!damage.in_batch) return;
  log_.cache().clear();  // The repair would take a cached task for an intact one.
  // The collection leaves out whatever else is damaged, which is then fetched.
  if (damage.tasks.empty()) note_damaged_batch(first);
}

std::vector<Offset> Repairer::poll() {
  std::erase_if(queued_results_,
                [this](const auto& id) { return log_.stretches().was_dropped(id); });
  if (!repairing_ && loop_.now() >= retry_at_) {
    if (!queued_tasks_.empty()) {
      repair_queued_tasks();
    } else if (!queued_results_.empty()) {
      repair_queued_result();
    }
  }
  return std::exchange(lost_, {});
}

void Repairer::repair_queued_tasks() {
  repairing_ = true;
  std::vector<Offset> offsets(std::min(queued_tasks_.size(), kRepairTasksMax));
  std::copy_n(queued_tasks_.begin(), offsets.size(), offsets.begin());
  read_tasks(offsets, kRepairBytesMax, [this, offsets](const LogStore::Tasks& tasks) {
    repairing_ = false;
    for (std::size_t i = 0; i < offsets.size(); ++i) {
      const Offset offset = offsets[i];
      const Status& read = tasks[i].status();
      if (read.ok()) {
        queued_tasks_.erase(offset);
        damaged_.erase(offset);
        // Only now that the task is safe may a collection drop its batch.
        const StretchRecord* stretch = log_.stretches().find(offset);
        note_damaged_batch(stretch != nullptr ? stretch->first : log_.open_stretch().first());
      } else if (is_lost(read)) {
        queued_tasks_.erase(offset);
        if (log_.stretches().was_dropped(offset)) {
          damaged_.erase(offset);  // It was collected while it waited, so nobody needs it.
        } else if (!is_replaced(offset)) {
          lost_.push_back(offset);
        }
      } else if (read.code() == ErrorCode::kUnavailable) {
        retry_at_ = loop_.now() + kRepairAgainAfter;
      }
    }
  });
}

// It asks for one result at a time, since each may fill an answer.
void Repairer::repair_queued_result() {
  repairing_ = true;
  const ResultRecordId id = queued_results_.back();
  fetch({result_survivor_key(log_.shard(), id)}, [this, id](bool all_answered) {
    repairing_ = false;
    if (all_answered) {
      std::erase(queued_results_, id);
    } else {
      retry_at_ = loop_.now() + kRepairAgainAfter;
    }
  });
}

void Repairer::note_damaged_batch(Lsn batch) {
  const StretchRecord* stretch = log_.stretches().find(batch);
  if (stretch != nullptr && stretch->collected) return;
  const Lsn first = stretch != nullptr ? stretch->first : log_.open_stretch().first();
  damaged_stretches_.insert(first);
  log_.collect_soon(first);
}

}  // namespace baton::manager
