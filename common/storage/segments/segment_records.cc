#include "common/storage/segments/segment_records.h"

#include <iterator>
#include <limits>
#include <utility>

#include "common/base/bytes.h"
#include "common/base/check.h"
#include "common/storage/files/small_record.h"
#include "common/storage/leveldb/log_record.h"

namespace baton {
namespace {

constexpr std::uint8_t kSegmentRecordVersion = 1;
constexpr std::uint64_t kPartBytes = std::uint64_t{32} << 10;
constexpr std::uint64_t kPositionMax = std::numeric_limits<std::uint32_t>::max();

Result<SegmentRecord> decode_segment_record(std::uint32_t log, std::string_view key,
                                            std::string_view value) {
  SegmentRecord record;
  ByteReader key_reader(key);
  key_reader.bytes(1 + sizeof(log));
  record.number = key_reader.be64();
  const std::string what =
      "the record of segment " + std::to_string(record.number) + " of log " + std::to_string(log);
  BATON_ASSIGN_OR_RETURN(const std::string_view body,
                         open_record(key, value, kSegmentRecordVersion, what));
  ByteReader in(body);
  record.generation = in.u64();
  record.first = Lsn(in.varint());
  record.bytes = in.varint_max(kPositionMax);
  const std::uint64_t last_place = in.varint_max(record.bytes / kSegmentFrameBytes);
  record.last = Lsn(record.first.value() + last_place);
  record.index.resize(in.varint_max(in.remaining()));
  SegmentRecord::Part at;
  for (SegmentRecord::Part& part : record.index) {
    at.place += static_cast<std::uint32_t>(in.varint_max(last_place - at.place));
    at.position += static_cast<std::uint32_t>(in.varint_max(record.bytes - at.position));
    part = at;
  }
  if (!in.at_end() || record.index.empty() || record.index.front().place != 0)
    return Status(ErrorCode::kDataLoss, what + " is damaged");
  return record;
}

Status read_segment_table(const KvStore& store, std::uint32_t log, SegmentTable& table) {
  BATON_RETURN_IF_ERROR(read_log_record(
      store, log, 't', [&](ByteReader& in) { table.take_over = {Lsn(in.u64()), in.u32()}; }));
  BATON_RETURN_IF_ERROR(read_log_record(store, log, 'n', [&](ByteReader& in) {
    table.tail = {in.u64(), in.u64(), in.u64(), Lsn(in.u64()), Lsn(in.u64())};
  }));
  if (!table.take_over.first || !table.tail.first) {
    return Status(ErrorCode::kDataLoss,
                  "log " + std::to_string(log) + " has lost a bookkeeping record of its segments");
  }
  table.last = Lsn(table.tail.first.value() - 1);
  Status outcome;
  const auto add = [&](std::string_view key, std::string_view value) {
    Result<SegmentRecord> record = decode_segment_record(log, key, value);
    outcome = record.status();
    if (!record.ok()) return false;
    const Lsn first = record.value().first;
    table.segments.emplace_hint(table.segments.end(), first, std::move(record).value());
    return true;
  };
  BATON_RETURN_IF_ERROR(store.scan(segment_key(log, 0), segment_key(log, table.tail.from), add));
  return outcome;
}

}  // namespace

void SegmentTable::add_batch(const LogSegmentHeader& segment, std::size_t batch_bytes) {
  last = last.next();
  if (segments.empty() || segments.rbegin()->second.number != segment.number) {
    SegmentRecord& begun = segments[last];
    begun.number = segment.number;
    begun.generation = segment.generation;
    begun.first = last;
  }
  SegmentRecord& record = segments.rbegin()->second;
  const std::uint64_t end = record.bytes + kSegmentFrameBytes + batch_bytes;
  BATON_CHECK(end <= kPositionMax);
  if (record.index.empty() || end - record.index.back().position > kPartBytes) {
    record.index.push_back({record.place_of(last), static_cast<std::uint32_t>(record.bytes)});
  }
  record.last = last;
  record.bytes = end;
}

const SegmentRecord* SegmentTable::at_or_after(Lsn lsn) const {
  auto found = segments.upper_bound(lsn);
  if (found != segments.begin() && std::prev(found)->second.last >= lsn) --found;
  return found == segments.end() ? nullptr : &found->second;
}

std::string segment_key(std::uint32_t log, std::uint64_t number) {
  std::string key;
  ByteWriter out(key);
  out.u8('g');
  out.be32(log);
  out.be64(number);
  return key;
}

void put_take_over(std::uint32_t log, const TakeOver& take_over, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.u64(take_over.first.value());
  out.u32(take_over.chain);
  put_log_record(log, 't', body, changes);
}

void put_segment_tail(std::uint32_t log, const SegmentTail& tail, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.u64(tail.from);
  out.u64(tail.to);
  out.u64(tail.generation);
  out.u64(tail.first.value());
  out.u64(tail.synced.value());
  put_log_record(log, 'n', body, changes);
}

void put_segment_record(std::uint32_t log, const SegmentRecord& record, KvBatch& changes) {
  std::string body;
  ByteWriter out(body);
  out.u64(record.generation);
  out.varint(record.first.value());
  out.varint(record.bytes);
  out.varint(record.place_of(record.last));
  out.varint(record.index.size());
  SegmentRecord::Part before;
  for (const SegmentRecord::Part& part : record.index) {
    out.varint(part.place - before.place);
    out.varint(part.position - before.position);
    before = part;
  }
  const std::string key = segment_key(log, record.number);
  changes.put(key, seal_record(key, kSegmentRecordVersion, body));
}

Result<std::map<std::uint32_t, SegmentTable>> read_segment_tables(const KvStore& store) {
  std::map<std::uint32_t, SegmentTable> tables;
  BATON_RETURN_IF_ERROR(
      for_each_log_record(store, "tn", [&](std::uint32_t log) { tables.try_emplace(log); }));
  for (auto& [log, table] : tables) BATON_RETURN_IF_ERROR(read_segment_table(store, log, table));
  return tables;
}

}  // namespace baton
