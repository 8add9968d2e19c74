// DataDir: a daemon's data directory, held by one process at a time.
//
//   LOCK       locked while the daemon runs
//   identity   who the directory belongs to (identity.h), replaced as a whole
//   store/     the KvStore
// A daemon may keep further files of its own beside them.
//
// Every error is one sentence for the operator that names the path and the problem. A directory
// that is refused stays unchanged.
#pragma once

#include <memory>
#include <string>

#include "common/base/random.h"
#include "common/base/status.h"
#include "common/storage/durable_env.h"
#include "common/storage/identity.h"
#include "common/storage/kv_store.h"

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
  // Replaces the identity durably. On error, identity() is unchanged. Blocks while it writes one
  // small file, which is rare outside startup, enrolment and sealing.
  Status save(const Identity& identity);

  // Opens the key-value store, creating it the first time. Returns data_loss if it is damaged or
  // lost, or conflict if it belongs to another directory. Destroy the store before the DataDir.
  Result<std::unique_ptr<KvStore>> open_store(KvStore::Options options);
  Result<std::unique_ptr<KvStore>> open_store() { return open_store(KvStore::Options{}); }

 private:
  DataDir(DurableEnv& env, std::string path) : env_(env), path_(std::move(path)) {}
  Status lock();
  Status read_identity(StoreKind kind);
  Status create_identity(StoreKind kind, Random& random);
  [[nodiscard]] std::string file(const char* name) const { return path_ + "/" + name; }

  DurableEnv& env_;
  const std::string path_;
  leveldb::FileLock* lock_ = nullptr;
  Identity identity_;
};

}  // namespace baton
