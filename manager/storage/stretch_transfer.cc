#include "manager/storage/stretch_transfer.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/storage/log/batch_log_meta.h"
#include "manager/storage/collector.h"
#include "manager/storage/records/payload_keys.h"

namespace baton::manager {
namespace {

constexpr std::size_t kPartBytes = std::size_t{1} << 20;
// Keeps the keys within the metadata of a frame.
constexpr std::size_t kPartValuesMax = 1024;

class PartBuilder {
 public:
  // Returns false once the part is full.
  bool add(std::string_view key, std::string value) {
    if (!key.empty()) part_.keys.emplace_back(key);
    bytes_ += value.size();
    part_.values.push_back(std::move(value));
    return !is_full();
  }
  [[nodiscard]] bool is_full() const {
    return bytes_ >= kPartBytes || part_.values.size() >= kPartValuesMax;
  }
  [[nodiscard]] std::size_t size() const { return part_.values.size(); }
  StretchPart take(bool is_last) {
    part_.is_last = is_last;
    return std::move(part_);
  }

 private:
  StretchPart part_;
  std::size_t bytes_ = 0;
};

}  // namespace

Result<StretchPart> StretchTransfer::read_batches(const StretchRecord& stretch, Lsn from) const {
  PartBuilder part;
  const Status read = BatchReader(store_, shard_.value())
                          .scan_raw(from, stretch.last, [&](Lsn lsn, std::string_view bytes) {
                            Result<StoredBatch> batch =
                                check_batch(shard_.value(), lsn, std::string(bytes));
                            return batch.ok() && lsn.value() == from.value() + part.size() &&
                                   part.add({}, std::move(batch.value().bytes));
                          });
  if (part.size() > 0) return part.take(false);
  BATON_RETURN_IF_ERROR(read);
  return Status(ErrorCode::kDataLoss, "batch " + std::to_string(from.value()) + " is damaged");
}

Result<StretchPart> StretchTransfer::read_remains(const StretchRecord& stretch,
                                                  std::string_view after) const {
  const Lsn end = stretch.last.next();
  const std::array<std::pair<std::string, std::string>, 3> ranges{
      {{dedup_key(shard_, stretch.first), dedup_key(shard_, end)},
       {result_survivors_from(shard_, stretch.first), result_survivors_from(shard_, end)},
       {survivor_key(shard_, stretch.from), survivor_key(shard_, stretch.to)}}};
  const std::string next = std::string(after) + '\0';
  PartBuilder part;
  for (const auto& [from, to] : std::span(ranges).first(stretch.empty() ? 1 : 3)) {
    if (next >= to) continue;
    const Status read = store_.scan(std::max(from, next), to, [&](auto key, auto value) {
      return part.add(key, std::string(value));
    });
    // What is damaged here is missing there, and is then repaired like any damage.
    if (read.code() == ErrorCode::kUnavailable) return read;
    if (part.is_full()) return part.take(false);
  }
  return part.take(true);
}

Result<StretchPart> StretchTransfer::read_records(std::span<const WantedRecord> wanted) const {
  const RecordFinder finder(store_, shard_);
  RecordFinder::Batches nearby;
  PartBuilder part;
  for (const WantedRecord& record : wanted) {
    if (part.is_full()) return part.take(false);
    Result<std::string> value = Status(ErrorCode::kNotFound, "no record");
    std::string key;
    if (record.task) {
      key = survivor_key(shard_, record.task->offset);
      value = finder.as_survivor(*record.task, nearby);
    } else if (record.result) {
      key = result_survivor_key(shard_, *record.result);
      value = finder.as_survivor(*record.result);
    }
    if (value.status().code() == ErrorCode::kUnavailable) return value.status();
    if (value.ok()) part.add(key, std::move(value).value());
  }
  return part.take(true);
}

Status StretchTransfer::store(const StretchPart& part, const StretchRecord* whole) {
  KvBatch changes;
  for (std::size_t i = 0; i < part.keys.size(); ++i) {
    if (!is_remains_key(shard_, part.keys[i]))
      return {ErrorCode::kInvalidArgument, "another copy has sent a foreign key"};
    changes.put(part.keys[i], part.values[i]);
  }
  if (!changes.empty()) BATON_RETURN_IF_ERROR(store_.write(changes));
  if (whole == nullptr || whole->from == whole->to) return {};
  changes.clear();
  Collector::Outcome outcome{.stretch = *whole, .damaged = {}, .old_dedup = {}};
  BATON_RETURN_IF_ERROR(Collector(store_, shard_).sift(outcome, changes));
  return changes.empty() ? Status() : store_.write(changes);
}

Status StretchTransfer::erase(KvBatch& changes) {
  const ShardId next(shard_.value() + 1);
  KvBatch removals;
  Status written;
  const auto remove = [&](std::string_view key, std::string_view) {
    removals.remove(key);
    if (removals.bytes() < kPartBytes) return true;
    written = store_.write(removals);
    removals.clear();
    return written.ok();
  };
  BATON_RETURN_IF_ERROR(store_.scan(entity_key(shard_, {}), entity_key(next, {}), remove));
  BATON_RETURN_IF_ERROR(
      store_.scan(survivor_key(shard_, Offset()), survivor_key(next, Offset()), remove));
  BATON_RETURN_IF_ERROR(store_.scan(result_survivors_from(shard_, Lsn()),
                                    result_survivors_from(next, Lsn()), remove));
  BATON_RETURN_IF_ERROR(store_.scan(dedup_key(shard_, Lsn()), dedup_key(next, Lsn()), remove));
  BATON_RETURN_IF_ERROR(written);
  changes.append(removals);
  BATON_RETURN_IF_ERROR(store_.scan(stretch_key(shard_, Lsn()), stretch_key(next, Lsn()),
                                    [&](std::string_view key, std::string_view) {
                                      changes.remove(key);
                                      return true;
                                    }));
  return erase_log(store_, shard_.value(), changes);
}

}  // namespace baton::manager
