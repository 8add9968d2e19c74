#include "common/storage/log/batch_reader.h"

#include <limits>
#include <utility>

#include "common/base/bytes.h"
#include "common/storage/compat/batch_key.h"
#include "common/storage/segments/log_segments.h"

namespace baton {
namespace {

constexpr std::uint64_t kToEnd = std::numeric_limits<std::uint64_t>::max();

std::string batch_name(std::uint32_t log, Lsn lsn) {
  return "batch " + std::to_string(lsn.value()) + " of log " + std::to_string(log);
}

Status lost(std::uint32_t log, Lsn lsn, const std::string& why) {
  return Status(ErrorCode::kDataLoss, batch_name(log, lsn) + " " + why);
}

// Like check_batch(), but an error also names the segment file.
Result<StoredBatch> check_stored(const LogSegments& segments, std::uint32_t log, Lsn lsn,
                                 std::string bytes) {
  Result<StoredBatch> batch = check_batch(log, lsn, std::move(bytes));
  if (batch.ok()) return batch;
  const Result<LogSegments::Location> where = segments.locate(log, lsn);
  if (!where.ok()) return batch;
  return Status(batch.status().code(),
                batch.status().message() + " (in " + where.value().file + ")");
}

}  // namespace

Result<StoredBatch> check_batch(std::uint32_t log, Lsn lsn, std::string bytes) {
  Result<OpenedBatch> opened = open_batch(bytes);
  if (!opened.ok()) return opened.status().with_prefix(batch_name(log, lsn) + " is damaged: ");
  const BatchHeader header = opened.value().header;
  if (header.log != log || header.lsn != lsn) {
    return lost(log, lsn, "is damaged: " + batch_name(header.log, header.lsn) + " is in its place");
  }
  return StoredBatch{header, opened.value().crc, std::move(bytes)};
}

Result<std::string> BatchReader::get_raw(Lsn lsn) const {
  const std::optional<Lsn> in_segments = store_.segments().first_lsn(log_);
  if (!in_segments || lsn < *in_segments) return store_.get(batch_key(log_, lsn));
  std::optional<std::string> found;
  BATON_RETURN_IF_ERROR(store_.segments().scan(log_, lsn, lsn, [&](Lsn, std::string_view bytes) {
    found.emplace(bytes);
    return false;
  }));
  if (!found) return Status(ErrorCode::kNotFound, batch_name(log_, lsn) + " is in no segment");
  return std::move(*found);
}

Status BatchReader::scan_raw(Lsn from, Lsn last, const VisitRaw& visit) const {
  const Lsn in_segments = store_.segments().first_lsn(log_).value_or(Lsn(kToEnd));
  bool more = true;
  Status keys_read;
  if (from < in_segments) {
    const Lsn end = last < in_segments ? last.next() : in_segments;
    keys_read = store_.scan(batch_key(log_, from), batch_key(log_, end),
                            [&](std::string_view key, std::string_view value) {
                              more = visit(Lsn(ByteReader(key.substr(5)).be64()), value);
                              return more;
                            });
  }
  // Damage among the keys must not hide the segments.
  if (more && last >= in_segments)
    BATON_RETURN_IF_ERROR(store_.segments().scan(log_, from, last, visit));
  return keys_read;
}

Result<StoredBatch> BatchReader::get(Lsn lsn) const {
  BATON_ASSIGN_OR_RETURN(std::string bytes, get_raw(lsn));
  return check_stored(store_.segments(), log_, lsn, std::move(bytes));
}

Status BatchReader::scan(Lsn from, Lsn last, std::optional<std::uint32_t> chain,
                         const Visit& visit) const {
  Status outcome;
  Lsn expected = from;
  const auto visit_one = [&](Lsn lsn, std::string_view value) {
    if (lsn != expected) {
      outcome = lost(log_, expected, "is missing, though " + batch_name(log_, lsn) + " is there");
      return false;
    }
    Result<StoredBatch> batch = check_stored(store_.segments(), log_, lsn, std::string(value));
    if (!batch.ok()) {
      outcome = batch.status();
    } else if (chain && batch.value().header.chain != *chain) {
      outcome =
          lost(log_, lsn, "does not follow the batch before it: one of them is not from this log");
    } else {
      chain = batch.value().crc;
      outcome = visit(batch.value());
    }
    expected = lsn.next();
    return outcome.ok();
  };
  Status read = scan_raw(from, last, visit_one);
  if (read.code() == ErrorCode::kUnavailable) return read;  // It explains a gap.
  BATON_RETURN_IF_ERROR(outcome);
  BATON_RETURN_IF_ERROR(read);
  if (last.value() != kToEnd && expected <= last) return lost(log_, expected, "is missing");
  return {};
}

Status BatchReader::scan_to_end(Lsn from, std::optional<std::uint32_t> chain,
                                const Visit& visit) const {
  return scan(from, Lsn(kToEnd), chain, visit);
}

}  // namespace baton
