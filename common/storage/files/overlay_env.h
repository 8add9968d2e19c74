// OverlayEnv reads the files of another Env and keeps all writes in memory.
//
// It lets LevelDB open and recover a store without modifying it, so examining a damaged directory
// cannot make things worse. It is meant only for the writes of an open, which converts the log to
// one table and closes the open log segments. Compactions never run, so they cannot fill memory.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/storage/files/durable_env.h"

namespace baton {

class OverlayEnv final : public leveldb::EnvWrapper, public EnvExtras {
 public:
  // `files` is only read and must outlive this object.
  explicit OverlayEnv(DurableEnv& files) : EnvWrapper(&files), files_(files) {}

  // ---- EnvExtras ----
  // A file that is opened for writing is copied into memory whole.
  Result<BlockFilePtr> open_block_file(const std::string& path, BlockMode mode) override;
  leveldb::Status sync_directory(const std::string&) override { return leveldb::Status::OK(); }
  std::uint64_t free_bytes(const std::string&) override { return 0; }

  // ---- leveldb::Env ----
  leveldb::Status NewSequentialFile(const std::string& path,
                                    leveldb::SequentialFile** result) override;
  leveldb::Status NewRandomAccessFile(const std::string& path,
                                      leveldb::RandomAccessFile** result) override;
  leveldb::Status NewWritableFile(const std::string& path, leveldb::WritableFile** result) override;
  leveldb::Status NewAppendableFile(const std::string& path,
                                    leveldb::WritableFile** result) override;
  bool FileExists(const std::string& path) override;
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* result) override;
  leveldb::Status RemoveFile(const std::string& path) override;
  leveldb::Status CreateDir(const std::string& path) override;
  leveldb::Status RemoveDir(const std::string& path) override;
  leveldb::Status GetFileSize(const std::string& path, std::uint64_t* size) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  // Succeeds without locking anything, because the examiner already holds the directory's lock.
  leveldb::Status LockFile(const std::string& path, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void*), void* argument) override;
  // KvStore calls this with 0 when it closes. All later file operations fail, so the background
  // work that LevelDB waits for ends immediately.
  void SleepForMicroseconds(int micros) override;

 private:
  class Writer;
  class Reader;
  class Blocks;
  using Bytes = std::shared_ptr<std::string>;

  // Returns the file if it was written to the overlay, otherwise null.
  [[nodiscard]] Bytes find(const std::string& path) const;
  [[nodiscard]] bool is_removed(const std::string& path) const;
  leveldb::Status check_open() const;

  DurableEnv& files_;
  mutable std::mutex mutex_;
  std::map<std::string, Bytes> written_;
  std::set<std::string> removed_;
  std::vector<std::pair<void (*)(void*), void*>> background_;
  bool closed_ = false;
};

}  // namespace baton
