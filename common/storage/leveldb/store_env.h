// StoreEnv wraps a DurableEnv to work around a crash in LevelDB 1.23.
//
// If a write or sync fails during DB::CompactRange, the call returns early, and the background
// thread later dereferences a null pointer to the caller's request. The process would die before
// reporting which file failed. StoreEnv therefore hides such a failure. Nothing more reaches the
// disk, as after any failure, and LevelDB continues in memory until the store is closed. Writers
// learn of the failure from DurableEnv::failure().
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include <leveldb/env.h>

#include "common/storage/files/durable_env.h"

namespace baton {

class StoreEnv final : public leveldb::EnvWrapper {
 public:
  // `base` must outlive this object, which must outlive the DB and its files.
  explicit StoreEnv(DurableEnv& base) : EnvWrapper(&base), base_(base) {}

  // Call these around DB::CompactRange. If the first returns false, the store has failed and
  // CompactRange must not be called.
  [[nodiscard]] bool begin_compaction();
  void end_compaction();

  // Returns the number of log files created. LevelDB creates one for each memtable flush.
  [[nodiscard]] std::uint64_t logs_begun() const;

  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** result) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** result) override;
  leveldb::Status GetFileSize(const std::string& name, std::uint64_t* size) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;

 private:
  class Writer;
  class MemoryFile;
  using Bytes = std::shared_ptr<const std::string>;

  // Returns the status that LevelDB should see for a disk operation.
  leveldb::Status judge(const leveldb::Status& status);
  [[nodiscard]] bool in_memory() const;
  void closed(const std::string& name);
  [[nodiscard]] Bytes find(const std::string& name) const;

  DurableEnv& base_;
  mutable std::mutex mutex_;
  bool compacting_ = false;
  bool in_memory_ = false;  // a failure was hidden, and nothing more is written to disk
  std::uint64_t logs_begun_ = 0;
  // Tables that are not complete on disk: those that a compaction is writing, and those written
  // only to memory.
  std::map<std::string, Bytes> tables_;
};

}  // namespace baton
