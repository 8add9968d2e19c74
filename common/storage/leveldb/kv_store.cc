#include "common/storage/leveldb/kv_store.h"

#include <algorithm>
#include <cstdarg>
#include <cstdlib>
#include <utility>

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/iterator.h>
#include <leveldb/options.h>

#include "common/storage/files/flipped_bit.h"
#include "common/storage/files/table_format.h"
#include "common/storage/leveldb/wal_check.h"

namespace baton {
namespace {

// How many tables (8 MiB each) stay open. Others are opened on demand.
constexpr int kOpenFilesMax = 500;
constexpr int kFlushesTried = 1000;
// Room for what others write during a compaction, and for the error of the estimated sizes.
constexpr std::uint64_t kCompactionMarginBytes = std::uint64_t{8} << 20;
constexpr char kScratchFile[] = "/000000.dbtmp";  // LevelDB removes such left-over files itself.
constexpr std::string_view kBeforeAllKeys = "\x01";
constexpr std::string_view kBehindAllKeys = "\xff\xff\xff\xff";  // keys begin with a letter

leveldb::Slice slice(std::string_view text) { return {text.data(), text.size()}; }
std::string_view view(const leveldb::Slice& slice) { return {slice.data(), slice.size()}; }

// Discards LevelDB's log messages. By default it would write a LOG file and rename it at each open.
class SilentLogger final : public leveldb::Logger {
 public:
  void Logv(const char* /*format*/, std::va_list /*arguments*/) override {}
};

// Truncates a torn last write, so that LevelDB never sees a bad record. The remaining bytes are
// rewritten and synced, because they may exist only in the page cache.
Status cut_torn_tail(DurableEnv& env, const std::string& directory, const WalCheck::TornTail& torn,
                     DroppedWrites& dropped) {
  BATON_ASSIGN_OR_RETURN(const std::string bytes, read_file(env, torn.file));
  // An edit of the MANIFEST holds no data, and its loss would show as a missing file.
  if (torn.file.ends_with(".log")) {
    BATON_RETURN_IF_ERROR(
        dropped.keep(torn.file, torn.keep, std::string_view(bytes).substr(torn.keep)));
  }
  return write_file_atomically(env, torn.file, directory + kScratchFile,
                               std::string_view(bytes).substr(0, torn.keep));
}

// Makes LevelDB accept all records of a log. The checksums of damaged survivors still show their damage.
Status repair_log(DurableEnv& env, const std::string& directory, const std::string& file,
                  const WalReader::Repairs& repairs) {
  BATON_ASSIGN_OR_RETURN(std::string bytes, read_file(env, file));
  for (const auto& [position, crc] : repairs.checksums)
    bytes.replace(position, sizeof(crc), mask_crc(crc));
  for (const std::size_t bit : repairs.flipped_bits) {
    flip_bit(bytes, bit);
    env.note_correction(file, bit / 8);
  }
  return write_file_atomically(env, file, directory + kScratchFile, bytes);
}

leveldb::ReadOptions checked_read(bool fill_cache) {
  leveldb::ReadOptions options;
  options.verify_checksums = true;
  options.fill_cache = fill_cache;
  return options;
}

// Adds the location of the damage, which LevelDB's error omits.
Status read_error(const leveldb::Status& status, const std::string& directory,
                  const DurableEnv& env) {
  const Status error = from_leveldb(status);
  if (error.code() != ErrorCode::kDataLoss) return error;
  const std::string seen = env.damage_seen();
  return Status(ErrorCode::kDataLoss, "the store " + directory +
                                          " is damaged: " + status.ToString() +
                                          (seen.empty() ? "" : "; last seen in " + seen));
}

}  // namespace

void KvBatch::put(std::string_view key, std::string_view value) {
  batch_.Put(slice(key), slice(value));
  ++changes_;
}

void KvBatch::remove(std::string_view key) {
  batch_.Delete(slice(key));
  ++changes_;
}

void KvBatch::append(const KvBatch& later) {
  batch_.Append(later.batch_);
  changes_ += later.changes_;
}

void KvBatch::clear() {
  batch_.Clear();
  changes_ = 0;
}

KvStore::KvStore(DurableEnv& env, std::string directory)
    : env_(env), directory_(std::move(directory)), silent_(std::make_unique<SilentLogger>()) {}

KvStore::~KvStore() {
  // A simulated Env runs LevelDB's background work only during a sleep. Without this call, closing
  // would wait forever.
  env_.SleepForMicroseconds(0);
}

Status KvStore::open_keys(const Options& options, DroppedWrites& dropped) {
  BATON_ASSIGN_OR_RETURN(const WalCheck check, check_wal(env_, directory_));
  if (!check.exists && !options.create) {
    return Status(ErrorCode::kDataLoss, "the store " + directory_ + " is gone");
  }
  for (const WalCheck::TornTail& torn : check.torn) {
    BATON_RETURN_IF_ERROR(cut_torn_tail(env_, directory_, torn, dropped));
  }
  for (const auto& [file, repairs] : check.damaged)
    BATON_RETURN_IF_ERROR(repair_log(env_, directory_, file, repairs));

  cache_.reset(leveldb::NewLRUCache(options.cache_bytes));
  leveldb::Options db_options;
  db_options.env = &files_;
  db_options.info_log = silent_.get();
  db_options.block_cache = cache_.get();
  db_options.create_if_missing = options.create;
  db_options.write_buffer_size = write_buffer_bytes_ = options.write_buffer_bytes;
  db_options.max_open_files = kOpenFilesMax;
  // Larger than LevelDB's 2 MiB and 4 KiB: the values are whole batches, and each open file and
  // each block costs memory for its index.
  db_options.max_file_size = options.table_bytes;
  db_options.block_size = std::size_t{16} << 10;
  // Payloads are small and often compressed already; the commit path has no processor time to
  // spare.
  db_options.compression = leveldb::kNoCompression;
  // Never append to an earlier process's log, which may not be durable. Open then converts it to a
  // synced table.
  db_options.reuse_logs = false;
  // check_wal already checks the logs more strictly. Compactions should copy a damaged batch rather
  // than stop the store: its own checksums identify the affected tasks later.
  db_options.paranoid_checks = false;

  leveldb::DB* db = nullptr;
  const leveldb::Status opened = leveldb::DB::Open(db_options, directory_, &db);
  db_.reset(db);
  if (!opened.ok()) {
    // LevelDB ignores some errors and fails later as a result. Report the first error.
    const Status reason = env_.failure();
    return reason.ok() ? read_error(opened, directory_, env_) : reason;
  }
  return env_.failure();
}

void KvStore::drop_cached_blocks() { cache_->Prune(); }

void KvStore::compact(std::string_view from, std::string_view to) {
  // The deletions may still be in the memtable. CompactRange flushes it first, but the flush is
  // skipped if LevelDB groups the request with a concurrent write. So compact an empty range until
  // a new log file shows that the flush happened.
  //
  // Busy writers could make every try fail. LevelDB groups the request only with a write that is
  // still waiting in its queue, so after a failed try the writers wait outside of that queue.
  const auto flush = [this] {
    const std::uint64_t logs = files_.logs_begun();
    for (int i = 0; i < kFlushesTried && files_.logs_begun() == logs; ++i) {
      serialize_writes_ = i > 0;
      if (!compact_range(kBehindAllKeys, kBehindAllKeys)) break;
    }
    serialize_writes_ = false;
  };
  // A young store puts its first table straight into the last level, with its deleted values. LevelDB
  // rewrites it only for a later table that overlaps it, so this deletes two keys that cannot exist.
  if (table_bytes() <= write_buffer_bytes_) {
    flush();
    KvBatch around_all;
    around_all.remove(kBeforeAllKeys);
    around_all.remove(kBehindAllKeys);
    if (!write(around_all).ok()) return;
  }
  flush();
  (void)compact_range(from, to);
}

// Returns false if the store has failed.
bool KvStore::compact_range(std::string_view from, std::string_view to) {
  if (!files_.begin_compaction()) return false;
  const leveldb::Slice begin = slice(from);
  const leveldb::Slice end = slice(to);
  db_->CompactRange(&begin, &end);
  files_.end_compaction();
  return true;
}

std::uint64_t KvStore::table_bytes(std::string_view from, std::string_view to) const {
  const leveldb::Range range(slice(from), slice(to));
  std::uint64_t bytes = 0;
  db_->GetApproximateSizes(&range, 1, &bytes);
  return bytes;
}

std::uint64_t KvStore::table_bytes() const { return table_bytes({}, kBehindAllKeys); }

// Returns the size of the memtables, which become table files before their logs are removed.
std::uint64_t KvStore::unflushed_bytes() const {
  std::string usage;
  db_->GetProperty("leveldb.approximate-memory-usage", &usage);
  const std::uint64_t with_cache = std::strtoull(usage.c_str(), nullptr, 10);
  return with_cache - std::min<std::uint64_t>(with_cache, cache_->TotalCharge());
}

std::uint64_t KvStore::room_to_write(std::uint64_t bytes) const {
  const std::uint64_t unflushed = unflushed_bytes() + bytes;
  return bytes + (unflushed >= write_buffer_bytes_ ? unflushed : 0);
}

std::uint64_t KvStore::room_to_compact(std::uint64_t deleted) const {
  // A single step may write all that is left before it removes an old table.
  const std::uint64_t tables = table_bytes();
  const std::uint64_t left = tables - std::min(tables, deleted);
  return unflushed_bytes() + std::min(tables, left + kCompactionMarginBytes);
}

Status KvStore::write(KvBatch& batch) {
  BATON_RETURN_IF_ERROR(env_.failure());
  leveldb::WriteOptions options;
  options.sync = true;
  std::unique_lock lock(write_mutex_, std::defer_lock);
  if (serialize_writes_) lock.lock();
  const leveldb::Status written = db_->Write(options, &batch.batch_);
  if (!written.ok()) {
    return Status(ErrorCode::kUnavailable,
                  "the store " + directory_ + " has stopped: " + written.ToString());
  }
  // If background work failed meanwhile, the state on disk is unknown: do not acknowledge.
  return env_.failure();
}

Result<std::string> KvStore::get(std::string_view key) const {
  std::string value;
  const leveldb::Status found = db_->Get(checked_read(true), slice(key), &value);
  if (!found.ok()) return read_error(found, directory_, env_);
  return value;
}

Status KvStore::scan(std::string_view from, std::string_view to, const Visit& visit) const {
  const std::uint64_t failed_reads = env_.failed_reads();
  const std::unique_ptr<leveldb::Iterator> at(db_->NewIterator(checked_read(false)));
  for (at->Seek(slice(from)); at->Valid() && view(at->key()) < to; at->Next()) {
    if (!visit(view(at->key()), view(at->value()))) break;
  }
  // Check even if `visit` stopped early. LevelDB skips unreadable blocks, so keys may be missing.
  if (at->status().ok()) return {};
  Status error = read_error(at->status(), directory_, env_);
  // LevelDB keeps only its first error.
  if (error.code() == ErrorCode::kDataLoss && env_.failed_reads() != failed_reads)
    return {ErrorCode::kUnavailable, "the disk failed a read, and " + error.message()};
  return error;
}

}  // namespace baton
