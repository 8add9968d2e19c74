// KvStore: a daemon's ordered key-value store, a thin thread-safe wrapper around LevelDB.
// It is opened as part of a Store (store.h).
//
// Every write is synced. check_wal relies on this when it requires older log files to be complete.
// Each component builds its keys in one place, and the first byte of a key identifies its kind (see
// docs/internals/storage-format.md).
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include <leveldb/write_batch.h>

#include "common/base/status.h"
#include "common/storage/files/disk_room.h"
#include "common/storage/files/dropped_writes.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/leveldb/store_env.h"

namespace leveldb {
class Cache;
class DB;
}  // namespace leveldb

namespace baton {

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
  };

  KvStore(const KvStore&) = delete;
  KvStore& operator=(const KvStore&) = delete;

  // Blocks until the batch is durable. After one failure, every call returns unavailable. Only the
  // next open reveals whether the failed batch was applied.
  Status write(KvBatch& batch);

  // Returns not_found if the key is absent, or data_loss if its block is damaged.
  [[nodiscard]] Result<std::string> get(std::string_view key) const;

  // Calls visit(key, value) for each key in [from, to), in order, until it returns false. Returns
  // data_loss if a block is damaged and unavailable if a read failed. In both cases keys may have
  // been skipped. Avoid starting before a deleted range, because each deleted key costs time.
  using Visit = std::function<bool(std::string_view key, std::string_view value)>;
  Status scan(std::string_view from, std::string_view to, const Visit& visit) const;

  // Frees the memory of the blocks that get() has cached.
  void drop_cached_blocks();
  // Frees the disk space of deleted keys in [from, to). Blocks while it reads the range, but other
  // reads and writes continue. Errors are handled like those of background work. Only one call may
  // run at a time.
  void compact(std::string_view from, std::string_view to);
  // Estimates the bytes of [from, to) in table files, which is how much compact() has to read.
  [[nodiscard]] std::uint64_t table_bytes(std::string_view from, std::string_view to) const;
  // These two estimate the free space that must be there first: for writing so many bytes, and for a
  // compaction while so many bytes of the store are deleted ones. A store without it may stop.
  [[nodiscard]] std::uint64_t room_to_write(std::uint64_t bytes) const;
  [[nodiscard]] std::uint64_t room_to_compact(std::uint64_t deleted) const;
  // Returns the size of all table files.
  [[nodiscard]] std::uint64_t table_bytes() const;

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

 protected:
  KvStore(DurableEnv& env, std::string directory);
  ~KvStore();
  // See Store::open.
  Status open_keys(const Options& options, DroppedWrites& dropped);

  DurableEnv& env_;
  const std::string directory_;

 private:
  bool compact_range(std::string_view from, std::string_view to);
  [[nodiscard]] std::uint64_t unflushed_bytes() const;

  std::uint64_t write_buffer_bytes_ = 0;
  std::atomic<bool> serialize_writes_ = false;  // see compact()
  std::mutex write_mutex_;
  StoreEnv files_{env_};
  std::unique_ptr<leveldb::Cache> cache_;
  std::unique_ptr<leveldb::Logger> silent_;
  std::unique_ptr<leveldb::DB> db_;
};

}  // namespace baton
