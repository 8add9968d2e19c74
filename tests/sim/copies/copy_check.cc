#include "tests/sim/copies/copy_check.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "center/core/ledger.h"
#include "manager/service/manager_parts.h"
#include "manager/storage/records/payload_keys.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr std::size_t kRecordsPerRead = 12;  // Even the largest fit into one part.

}  // namespace

CopyCheck::CopyCheck(SimWorld& world, const SimCenters& centers, const SimManagers& managers)
    : world_(world),
      centers_(centers),
      managers_(managers),
      random_(world.scheduler.random().fork()) {}

void CopyCheck::start() {
  world_.scheduler.after(below(random_, 1s), [this] {
    compare(/*all=*/false);
    if (!world_.healed) start();
  });
}

void CopyCheck::compare_all() {
  compare_dedup_records();
  compare(/*all=*/true);
}

// Each copy drops the old ones in its own time, so only the newest must be the same.
void CopyCheck::compare_dedup_records() {
  std::map<ShardId, Offset> newest;
  for (const SimDaemon* manager : managers_.all()) {
    for (const auto& [shard, log] : manager->manager()->logs.all()) {
      Offset own;
      const Status read = log->recent_runs(
          [&own](const manager::StoredRun& run) { own = std::max(own, run.first); });
      if (read.ok() && newest.try_emplace(shard, own).first->second != own)
        return world_.fail("two copies have different dedup records: shard " +
                           std::to_string(shard.value()));
    }
  }
}

void CopyCheck::compare(bool all) {
  if (centers_.ledger() == nullptr) return;
  for (const center::PlacedShard& placed : centers_.ledger()->placed_shards()) {
    if (placed.view.removed || is_topic_shard(placed.view.shard)) continue;
    std::vector<Records> reads;
    for (const auto& record : live_records(placed.view.shard)) {
      if (reads.empty() || reads.back().size() == kRecordsPerRead) reads.emplace_back();
      reads.back().insert(record);
    }
    if (!all && !reads.empty()) reads = {reads[random_.below(reads.size())]};
    for (const SimDaemon* manager : managers_.all()) {
      // Its copy may be half deleted otherwise.
      if (manager->manager() == nullptr ||
          placed.group.in(manager->manager()->logs.identity().store) == nullptr)
        continue;
      for (const Records& records : reads) read(*manager, placed.view.shard, records, all);
    }
  }
}

// The ledger has no list of a shard's results, so those of closed stretches are taken from all copies.
CopyCheck::Records CopyCheck::live_records(ShardId shard) const {
  constexpr auto kAll = std::numeric_limits<std::uint32_t>::max();
  Records records;
  for (const auto& run : centers_.ledger()->live(shard, Offset(1), Offset(kAll)).runs) {
    for (Offset at = run.first; at.value() < run.first.value() + run.count; at = at.next())
      records.emplace(manager::survivor_key(shard, at), Record{shard, at});
  }
  for (const SimDaemon* daemon : managers_.all()) {
    const manager::PayloadLog* log =
        daemon->manager() == nullptr ? nullptr : daemon->manager()->logs.stored(shard);
    if (log == nullptr) continue;
    for (const manager::Stretch& stretch : log->closed_stretches(kAll)) {
      for (const manager::ResultRecordId& id : stretch.results) {
        if (const Record record{.shard = shard, .result = id}; is_live(record))
          records.emplace(manager::result_survivor_key(shard, id), record);
      }
    }
  }
  return records;
}

bool CopyCheck::is_live(const Record& record) const {
  const center::Ledger* ledger = centers_.ledger();
  if (ledger == nullptr) return false;
  if (!record.result)
    return !ledger->live(record.shard, record.offset, record.offset.next()).runs.empty();
  const manager::ResultRecordId& id = *record.result;
  return ledger->settle(id.task, id.token, id.kind, record.shard, id.lsn) == SettleVerdict::kKeep;
}

void CopyCheck::read(const SimDaemon& manager, ShardId shard, Records records, bool all) {
  reading_ += all ? 1 : 0;
  const manager::ManagerParts& parts = *manager.manager();
  parts.context.post([this, &manager, &parts, shard, records = std::move(records), all]() mutable {
    manager::PayloadLog* log = parts.logs.stored(shard);
    std::erase_if(records, [log](const auto& entry) {
      const Record& record = entry.second;
      return log == nullptr || !log->is_copy() ||
             (record.result ? record.result->lsn > log->durable_lsn()
                            : record.offset >= log->durable_end());
    });
    if (records.empty()) return void(reading_ -= all ? 1 : 0);
    std::vector<std::string> keys;
    for (const auto& [key, record] : records) keys.push_back(key);
    log->transfer().read_survivors(
        keys, [this, &manager, records, all](const Result<manager::StretchPart>& found) {
          reading_ -= all ? 1 : 0;
          if (found.ok()) judge(manager, records, found.value(), all);
        });
  });
}

void CopyCheck::judge(const SimDaemon& manager, Records asked, const manager::StretchPart& found,
                      bool all) {
  for (std::size_t i = 0; i < found.keys.size(); i++) {
    const Record record = asked.extract(found.keys[i]).mapped();
    const std::size_t hash = std::hash<std::string>()(found.values[i]);
    const auto [known, is_new] = hashes_.try_emplace(found.keys[i], hash);
    if (known->second != hash) fail("two copies differ: ", manager, record);
    if (!is_new)
      world_.sometimes.happened(record.result ? "live result compared" : "live task compared");
  }
  if (!found.is_last) return;
  for (const auto& [key, record] : asked) {
    // A damaged payload is repaired soon after the start, and a result when it is needed.
    const bool may_wait = (managers_.is_harmed(manager) && (!all || record.result)) ||
                          (!all && managers_.may_have_gap(manager, record.shard));
    if (!may_wait && is_live(record)) fail("a copy lacks a live record: ", manager, record);
  }
}

void CopyCheck::fail(const char* what, const SimDaemon& manager, const Record& record) {
  if (std::exchange(failed_, true)) return;
  const TaskId task = record.result ? record.result->task : TaskId(record.shard, record.offset);
  world_.fail(what + manager.host() + ", shard " + std::to_string(record.shard.value()) +
                  (record.result ? ", a result of " : ", the payload of ") + to_string(task),
              task);
}

}  // namespace baton::sim
