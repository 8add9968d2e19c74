#include "common/storage/segments/log_segments.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/storage/files/stored_files.h"

namespace baton {
namespace {

constexpr std::uint64_t kSegmentSlackBytes = std::uint64_t{16} << 10;

}  // namespace

LogSegments::LogSegments(DurableEnv& env, KvStore& store, const std::string& store_directory)
    : env_(env),
      store_(store),
      directory_(store_directory.substr(0, store_directory.rfind('/') + 1) + "segments"),
      spares_(env, store_directory) {}

std::string LogSegments::path(std::uint32_t log, std::uint64_t number) const {
  return numbered_path(directory_, "log-" + std::to_string(log) + "-", Lsn(number));
}

std::string LogSegments::scratch_path(std::uint32_t log) const {
  return directory_ + "/scratch-" + std::to_string(log);
}

const SegmentTable* LogSegments::table_of(std::uint32_t log) const {
  const auto found = tables_.find(log);
  return found == tables_.end() ? nullptr : &found->second;
}

std::optional<TakeOver> LogSegments::take_over(std::uint32_t log) const {
  const std::lock_guard lock(mutex_);
  const SegmentTable* table = table_of(log);
  return table == nullptr ? std::nullopt : std::optional(table->take_over);
}

std::optional<Lsn> LogSegments::first_lsn(std::uint32_t log) const {
  const std::optional<TakeOver> taken = take_over(log);
  return taken ? std::optional(taken->first) : std::nullopt;
}

Lsn LogSegments::last_lsn(std::uint32_t log) const {
  const std::lock_guard lock(mutex_);
  const SegmentTable* table = table_of(log);
  return table == nullptr ? Lsn() : table->last;
}

Status LogSegments::check_recorded(std::uint32_t log, Lsn first, Lsn last) const {
  const std::lock_guard lock(mutex_);
  const SegmentTable* table = table_of(log);
  if (table == nullptr) return {};
  for (Lsn lsn = std::max(first, table->take_over.first); lsn <= last;) {
    const SegmentRecord* segment = table->at_or_after(lsn);
    if (segment == nullptr || segment->first > lsn) {
      return Status(ErrorCode::kDataLoss, "the record of the segment with batch " +
                                              std::to_string(lsn.value()) + " of log " +
                                              std::to_string(log) + " is missing");
    }
    lsn = segment->last.next();
  }
  return {};
}

bool LogSegments::ends_segment(std::uint32_t log, Lsn lsn) const {
  const std::lock_guard lock(mutex_);
  const SegmentTable* table = table_of(log);
  const SegmentRecord* segment = table == nullptr ? nullptr : table->at_or_after(lsn);
  return segment != nullptr && segment->last == lsn;
}

std::uint64_t LogSegments::bytes(std::uint32_t log, Lsn first, Lsn last) const {
  const std::lock_guard lock(mutex_);
  std::uint64_t bytes = 0;
  if (const SegmentTable* table = table_of(log)) {
    for (auto at = table->segments.lower_bound(first);
         at != table->segments.end() && at->first <= last; ++at)
      bytes += at->second.bytes;
  }
  return bytes;
}

std::vector<SegmentRecord> LogSegments::list(std::uint32_t log) const {
  const std::lock_guard lock(mutex_);
  std::vector<SegmentRecord> records;
  if (const SegmentTable* table = table_of(log)) {
    for (const auto& [first, segment] : table->segments) records.push_back(segment);
  }
  return records;
}

Status LogSegments::begin(std::uint32_t log, const TakeOver& take_over) {
  if (first_lsn(log)) return {};
  BATON_RETURN_IF_ERROR(env_.ensure_directory(directory_));
  SegmentTable table;
  table.take_over = take_over;
  table.tail.first = take_over.first;
  table.tail.synced = table.last = Lsn(take_over.first.value() - 1);
  KvBatch changes;
  put_take_over(log, take_over, changes);
  put_segment_tail(log, table.tail, changes);
  BATON_RETURN_IF_ERROR(store_.write(changes));
  const std::lock_guard lock(mutex_);
  tables_.emplace(log, std::move(table));
  return {};
}

std::uint64_t LogSegments::next_number(std::uint32_t log) const {
  const std::lock_guard lock(mutex_);
  return tables_.at(log).tail.to;
}

void LogSegments::add_batch(const LogSegmentHeader& segment, std::size_t batch_bytes) {
  const std::lock_guard lock(mutex_);
  tables_.at(segment.log).add_batch(segment, batch_bytes);
}

Status LogSegments::record(std::uint32_t log, std::uint64_t open,
                           const std::optional<LogSegmentHeader>& prepared, KvBatch& changes) {
  std::unique_lock lock(mutex_);
  SegmentTable& table = tables_.at(log);
  SegmentTail tail = table.tail;
  std::map<std::uint64_t, std::uint64_t> ends;  // of the segments that this closes, by number
  for (auto at = table.segments.lower_bound(tail.first);
       at != table.segments.end() && at->second.number < open; ++at) {
    at->second.index.shrink_to_fit();
    put_segment_record(log, at->second, changes);
    tail.first = at->second.last.next();
    ends[at->second.number] = at->second.bytes;
  }
  tail.synced = table.last;
  lock.unlock();

  tail.from = std::max(tail.from, open);
  if (prepared) {
    tail.to = prepared->number + 1;
    tail.generation = prepared->generation;
  }
  put_segment_tail(log, tail, changes);
  BATON_RETURN_IF_ERROR(store_.write(changes));
  // A segment may have ended early, or have got a larger spare. Until the tail moves, nobody removes it.
  Status trimmed;
  for (const auto& [number, end] : ends) {
    if (trimmed.ok()) trimmed = trim(log, number, end, std::max(end / 8, kSegmentSlackBytes));
  }
  lock.lock();
  table.tail = tail;
  return trimmed;
}

Status LogSegments::trim(std::uint32_t log, std::uint64_t number, std::uint64_t end,
                         std::uint64_t slack) {
  std::uint64_t size = 0;
  if (!env_.GetFileSize(path(log, number), &size).ok() || size <= end + slack) return {};
  BATON_ASSIGN_OR_RETURN(const BlockFilePtr file,
                         env_.open_block_file(path(log, number), BlockMode::kWrite));
  return file->truncate(end);
}

Status LogSegments::close(std::uint32_t log, KvBatch& changes) {
  std::unique_lock lock(mutex_);
  const SegmentTable& table = tables_.at(log);
  const SegmentTail tail = table.tail;
  const SegmentRecord last =
      table.segments.empty() ? SegmentRecord() : table.segments.rbegin()->second;
  lock.unlock();

  if (tail.from == tail.to && changes.empty()) return {};
  BATON_RETURN_IF_ERROR(record(log, tail.to, std::nullopt, changes));
  for (std::uint64_t unused = std::max(tail.from, last.number + 1); unused < tail.to; ++unused) {
    const std::string name = path(log, unused);
    const bool torn = std::any_of(torn_.begin(), torn_.end(),
                                  [&](const Torn& write) { return write.file == name; });
    if (torn) {
      BATON_RETURN_IF_ERROR(from_leveldb(env_.RemoveFile(name)));
    } else {
      spares_.add(name);
    }
  }
  return last.number < tail.from ? Status() : trim(log, last.number, last.bytes, 0);
}

Status LogSegments::cut_tail(std::uint32_t log, Lsn last_kept, KvBatch& changes, Lsn skips_to) {
  const Lsn last = std::max(last_kept, skips_to);
  const Result<Location> end = locate(log, last_kept);
  if (end.status().code() != ErrorCode::kNotFound) BATON_RETURN_IF_ERROR(end.status());
  std::vector<Lsn> dropped;
  std::optional<SegmentRecord> shortened;
  for (SegmentRecord& segment : list(log)) {
    if (segment.first > last_kept) {
      changes.remove(segment_key(log, segment.number));
      dropped.push_back(segment.first);
    } else if (segment.last > last_kept) {
      segment.last = last_kept;
      while (segment.index.back().place > segment.place_of(last_kept)) segment.index.pop_back();
      segment.bytes = end.value().position + end.value().bytes;
      put_segment_record(log, segment, changes);
      shortened = std::move(segment);
    }
  }
  const std::uint64_t next = next_number(log);
  const SegmentTail tail{next, next, 0, last.next(), last};
  put_segment_tail(log, tail, changes);
  BATON_RETURN_IF_ERROR(store_.write(changes));
  {
    const std::lock_guard lock(mutex_);
    SegmentTable& table = tables_.at(log);
    BATON_CHECK(table.tail.from == next);
    table.tail = tail;
    table.last = last;
    if (shortened) table.segments[shortened->first] = *shortened;
  }
  BATON_RETURN_IF_ERROR(release(log, dropped));
  return spares_.shrink(0);
}

Status LogSegments::clear(std::uint32_t log, KvBatch& changes) {
  if (!first_lsn(log)) return store_.write(changes);
  const TakeOver from_the_start{Lsn(1)};
  put_take_over(log, from_the_start, changes);
  BATON_RETURN_IF_ERROR(cut_tail(log, Lsn(), changes));
  const std::lock_guard lock(mutex_);
  tables_.at(log).take_over = from_the_start;
  return {};
}

Status LogSegments::remove(std::uint32_t log, Lsn first, Lsn last, std::span<const Lsn> kept,
                           KvBatch& changes) {
  std::vector<Lsn> dropped;
  std::unique_lock lock(mutex_);
  if (const SegmentTable* table = table_of(log)) {
    for (auto at = table->segments.lower_bound(first); at != table->segments.end(); ++at) {
      const SegmentRecord& segment = at->second;
      if (segment.last > last || segment.number >= table->tail.from) break;
      const auto is_inside = [&](Lsn lsn) { return lsn >= segment.first && lsn <= segment.last; };
      if (std::any_of(kept.begin(), kept.end(), is_inside)) continue;
      changes.remove(segment_key(log, segment.number));
      dropped.push_back(segment.first);
    }
  }
  lock.unlock();
  if (changes.empty()) return {};
  BATON_RETURN_IF_ERROR(store_.write(changes));
  return release(log, dropped);
}

Status LogSegments::release(std::uint32_t log, const std::vector<Lsn>& firsts) {
  for (const Lsn first : firsts) {
    std::deque<OpenFile> closing;  // outside the lock
    std::unique_lock lock(mutex_);
    const auto gone = tables_.at(log).segments.extract(first);
    closing.swap(open_files_);
    lock.unlock();
    if (gone) spares_.add(path(log, gone.mapped().number));
  }
  return spares_.shrink(SpareFiles::kMost);
}

}  // namespace baton
