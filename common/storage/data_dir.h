// DataDir: a daemon's data directory, held by one process at a time.
//
//   LOCK       locked while the daemon runs
//   identity   who the directory belongs to (identity.h), replaced as a whole
//   store/     the Store
//   segments/  its log segments, from identity version 2 on
//   dropped/   what was cut from the ends of logs (dropped_writes.h)
//   ballast    holds disk space, which a start on a full disk takes back
// A daemon may keep further files of its own beside them.
//
// Every error is one sentence for the operator that names the path and the problem. A directory
// that is refused stays unchanged.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/files/disk_room.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/identity.h"
#include "common/storage/segments/store.h"

namespace baton {

class DataDir {
 public:
  // Opens `path` for a daemon of the given kind. Creates the directory and its parents if it is
  // missing, and initialises it if it is empty. `env` must outlive the DataDir. Errors:
  // - unavailable: locked by another process, or an I/O error
  // - invalid_argument: not a directory, unreadable, or neither empty nor a data directory
  // - conflict: it belongs to the other kind of daemon
  // - unsupported_version: a newer Baton wrote it
  // - data_loss: the identity is damaged, or is missing although a store exists
  static Result<std::unique_ptr<DataDir>> open(DurableEnv& env, std::string path, StoreKind kind,
                                               Random& random);
  ~DataDir();
  DataDir(const DataDir&) = delete;
  DataDir& operator=(const DataDir&) = delete;

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] const Identity& identity() const { return identity_; }
  // Returns data_loss if `disk` could not be measured because the directory is no longer there.
  [[nodiscard]] Status check_present(const DiskFacts& disk) const;
  // Replaces the identity durably. On error, identity() is unchanged. Blocks while it writes one
  // small file, which is rare outside startup, enrolment and sealing.
  Status save(const Identity& identity);
  // Replaces identity() at once, and returns a job for any thread that makes it durable. The job
  // never undoes a later save, and must not outlive the DataDir.
  [[nodiscard]] std::function<Status()> save_later(const Identity& identity);

  // Opens the key-value store, creating it the first time. Returns data_loss if it is damaged or
  // lost, or conflict if it belongs to another directory. Destroy the store before the DataDir.
  // `before_drop` runs before a torn write is cut.
  Result<std::unique_ptr<Store>> open_store(KvStore::Options options,
                                            std::function<Status()> before_drop = {},
                                            LogSegments::HasOthers has_others = {});
  Result<std::unique_ptr<Store>> open_store() { return open_store(KvStore::Options{}); }
  // Lets the directory hold the formats of `level`, now and after every later open: the logs of
  // `store` continue in log segments. The identity is saved first, so that an older Baton refuses the
  // directory before it holds anything new. A level that is not higher changes nothing.
  Status raise_level(Store& store, FeatureLevel level = kFeatureLevelNewest);
  // Allocates the ballast once the disk has room for it. Call this with each measurement of the
  // disk. It blocks only that once.
  void keep_ballast(const DiskFacts& disk);
  [[nodiscard]] std::uint64_t ballast_size() const;

 private:
  DataDir(DurableEnv& env, std::string path) : env_(env), path_(std::move(path)) {}
  Status lock();
  Status write_identity(const Identity& identity, std::uint64_t change);
  Status read_identity(StoreKind kind);
  Status create_identity(StoreKind kind, Random& random);
  [[nodiscard]] std::string file(const char* name) const { return path_ + "/" + name; }

  DurableEnv& env_;
  const std::string path_;
  leveldb::FileLock* lock_ = nullptr;
  Identity identity_;
  bool tried_ballast_ = false;
  std::uint64_t changes_ = 0;
  std::mutex writing_;
  std::uint64_t change_written_ = 0;  // guarded by writing_
};

}  // namespace baton
