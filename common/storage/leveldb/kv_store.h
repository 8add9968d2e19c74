// KvStore: a daemon's ordered key-value store, a thin thread-safe wrapper around LevelDB.
// It also owns the segments of its logs (log_segments.h), which its records describe.
//
// Every write is synced. check_wal relies on this when it requires older log files to be complete.
// Each component builds its keys in one place, and the first byte of a key identifies its kind (see
// docs/internals/storage-format.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <string_view>

#include <leveldb/write_batch.h>

#include "common/base/containers/histogram.h"
#include "common/base/status.h"
#include "common/storage/files/disk_room.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/leveldb/store_env.h"

namespace leveldb {
class Cache;
class DB;
}  // namespace leveldb

namespace baton {

class LogSegments;

// Changes that become durable together or not at all.
class KvBatch {
 public:
  void put(std::string_view key, std::string_view value);
  void remove(std::string_view key);
  void append(const KvBatch& later);
  void clear();
  // Returns the approximate size of the write.
  [[nodiscard]] std::size_t bytes() const { return batch_.ApproximateSize(); }
  [[nodiscard]] bool empty() const { return changes_ == 0; }

 private:
  friend class KvStore;
  leveldb::WriteBatch batch_;
  std::size_t changes_ = 0;
};

class KvStore {
 public:
  struct Options {
    // If false, a missing store is reported as data_loss.
    bool create = true;
    std::size_t write_buffer_bytes = std::size_t{16} << 20;
    std::size_t cache_bytes = std::size_t{16} << 20;
    std::size_t table_bytes = std::size_t{8} << 20;
    bool segments = false;  // see use_segments()
  };

  // Opens the store after checking LevelDB's logs (see wal_check.h). A torn tail was never
  // acknowledged and is truncated. Damage to synced data returns data_loss with the file and
  // position. Data that an earlier process may have left only in the page cache is rewritten and
  // synced. The same holds for the log segments. `env` must outlive the store.
  static Result<std::unique_ptr<KvStore>> open(DurableEnv& env, const std::string& directory,
                                               Options options);
  static Result<std::unique_ptr<KvStore>> open(DurableEnv& env, const std::string& directory) {
    return open(env, directory, Options{});
  }
  ~KvStore();
  KvStore(const KvStore&) = delete;
  KvStore& operator=(const KvStore&) = delete;

  // Blocks until the batch is durable. After one failure, every call returns unavailable. Only the
  // next open reveals whether the failed batch was applied.
  Status write(KvBatch& batch);

  // Returns not_found if the key is absent, or data_loss if its block is damaged.
  [[nodiscard]] Result<std::string> get(std::string_view key) const;

  // Calls visit(key, value) for each key in [from, to), in order, until it returns false. Returns
  // data_loss if a block was unreadable, in which case keys may have been skipped. Avoid starting
  // before a deleted range, because each deleted key costs time.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  Status scan(std::string_view from, std::string_view to, const Visit& visit) const;

  // Frees the disk space of deleted keys in [from, to). Blocks while it reads the range, but other
  // reads and writes continue. Errors are handled like those of background work. Only one call may
  // run at a time.
  void compact(std::string_view from, std::string_view to);
  // Estimates the bytes of [from, to) in table files, which is how much compact() has to read.
  [[nodiscard]] std::uint64_t table_bytes(std::string_view from, std::string_view to) const;

  // Makes every log go on in segments, from its open or its next commit, for good. An older Baton
  // would see a shortened log, so the directory's identity must refuse it first. Call both only on
  // the loop.
  void use_segments() { uses_segments_ = true; }
  [[nodiscard]] bool uses_segments() const { return uses_segments_; }
  [[nodiscard]] LogSegments& segments() { return *segments_; }
  [[nodiscard]] const LogSegments& segments() const { return *segments_; }

  // Registers a listener for the first write or sync error, including background errors. It is
  // called once, on any thread. Anything it references must outlive the DurableEnv.
  void add_on_failed(std::function<void(const Status&)> on_failed) {
    env_.add_on_failed(std::move(on_failed));
  }
  [[nodiscard]] Status failure() const { return env_.failure(); }
  // Leaves DiskFacts::stored at 0.
  [[nodiscard]] DiskFacts disk() const {
    return {env_.free_bytes(directory_), env_.total_bytes(directory_)};
  }
  // Returns the total size of the store's files and log segments. Stops counting once it reaches `enough`.
  [[nodiscard]] std::uint64_t stored_bytes(
      std::uint64_t enough = std::numeric_limits<std::uint64_t>::max()) const;

  // Record and return the durations of group commits. Call both only on the loop.
  void count_sync(Duration took) { syncs_.add(took); }
  [[nodiscard]] const Histogram& syncs() const { return syncs_; }

 private:
  KvStore(DurableEnv& env, std::string directory);
  bool compact_range(std::string_view from, std::string_view to);

  DurableEnv& env_;
  StoreEnv files_{env_};
  const std::string directory_;
  std::unique_ptr<leveldb::Cache> cache_;
  std::unique_ptr<leveldb::Logger> silent_;
  std::unique_ptr<leveldb::DB> db_;
  std::unique_ptr<LogSegments> segments_;
  bool uses_segments_ = false;
  Histogram syncs_;
};

}  // namespace baton
