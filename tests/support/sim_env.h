// SimEnv: a leveldb::Env in memory that is deterministic and breaks on demand.
//
// The same calls and the same seed give the same disk and the same trace_hash(). One thread only.
// LevelDB's background work is queued and runs inside a later call, as if its thread had been given
// time then: while somebody writes to a log file or sleeps.
//
// A process that uses it dies in two steps: stop() (or a fault of crash_at) makes every operation
// fail, then, when the process's objects are gone, restart_after_kill() or
// restart_after_power_cut() lets the next one in.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <leveldb/env.h>

#include "common/base/random.h"
#include "common/storage/files/durable_env.h"
#include "tests/support/sim_disk.h"

namespace baton::sim {

// What goes wrong with an operation.
enum class Fault : std::uint8_t {
  kError,       // EIO; the operation had no effect
  kNoSpace,     // ENOSPC; half of an append or write was written
  kShortWrite,  // EIO; half of an append or write was written
  kCleanPages,  // EIO from a sync, after which the kernel takes the unwritten pages for clean
};

class SimEnv final : public leveldb::Env, public EnvExtras {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool strict_directories = true;
    std::uint64_t capacity_bytes = std::uint64_t{1} << 50;
    // As on btrfs and ZFS: an overwrite needs room, and the old bytes keep theirs until the sync.
    bool copy_on_write = false;
  };
  explicit SimEnv(Options options);
  SimEnv() : SimEnv(Options{}) {}
  ~SimEnv() override;

  // ---- Test controls ----

  // Operations that change the disk, counted from 1: create, append, write, truncate, sync,
  // rename, remove, directories.
  [[nodiscard]] std::uint64_t operations() const { return operations_; }
  [[nodiscard]] std::uint64_t reads() const { return reads_; }
  [[nodiscard]] std::uint64_t syncs() const { return syncs_; }
  [[nodiscard]] std::uint64_t faults_met() const { return faults_met_ + mild_faults_met_; }
  // Those that must stop a store: not failed reads, nor lack of room to prepare a log segment.
  [[nodiscard]] std::uint64_t write_faults_met() const { return faults_met_; }
  // Returns a hash of all operations so far.
  [[nodiscard]] std::uint64_t trace_hash() const { return trace_hash_; }

  // Crashes during that operation, which may take partial effect. It and all later operations fail
  // until a restart.
  void crash_at(std::uint64_t operation) { crash_at_ = operation; }
  // Fails that operation and, if `sticky`, every later one until a restart.
  void fail_at(std::uint64_t operation, Fault fault, bool sticky = false);
  void fail_read_at(std::uint64_t read) { fail_read_at_ = read; }
  void set_capacity(std::uint64_t bytes) { capacity_ = bytes; }
  [[nodiscard]] std::uint64_t capacity() const { return capacity_; }
  // The hook runs before each operation that changes the disk and receives its kind ("append",
  // "sync", ...). Use it to simulate latency.
  void set_on_operation(std::function<void(const char* kind)> hook) { hook_ = std::move(hook); }

  void stop() { stopped_ = true; }
  [[nodiscard]] bool stopped() const { return stopped_; }
  // Restarts after the process died. All written data survives, synced or not.
  void restart_after_kill();
  // Restarts after the machine died. Only synced data is sure to survive.
  void restart_after_power_cut();

  // Runs LevelDB's queued background work.
  void run_background();
  // For the hook: the file or directory of this operation. That of a rename is "from>to".
  [[nodiscard]] std::string_view operation_path() const { return operation_path_; }
  // For the hook: this operation was already under way when background work met a fault.
  [[nodiscard]] bool operation_overlaps_fault() const { return overlaps_fault_ == operations_ + 1; }

  // Gives access to the disk, to damage or restore it. REQUIRES: no process is alive.
  [[nodiscard]] SimDisk& disk() { return disk_; }
  [[nodiscard]] const SimDisk& disk() const { return disk_; }
  // Replaces the disk with a fully durable copy of `disk`.
  void set_disk(const SimDisk& disk) { disk_ = disk.copy(); }
  // Returns the paths of all files whose names end in `suffix`.
  [[nodiscard]] std::vector<std::string> paths_ending(const std::string& suffix) const;

  // ---- EnvExtras ----
  Result<BlockFilePtr> open_block_file(const std::string& path, BlockMode mode) override;
  leveldb::Status sync_directory(const std::string& directory) override;
  std::uint64_t free_bytes(const std::string& directory) override;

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
  leveldb::Status LockFile(const std::string& path, leveldb::FileLock** lock) override;
  leveldb::Status UnlockFile(leveldb::FileLock* lock) override;
  void Schedule(void (*function)(void*), void* argument) override;
  void StartThread(void (*function)(void*), void* argument) override;
  leveldb::Status GetTestDirectory(std::string* path) override;
  leveldb::Status NewLogger(const std::string& path, leveldb::Logger** result) override;
  std::uint64_t NowMicros() override { return ++micros_; }
  void SleepForMicroseconds(int micros) override;

 private:
  class Writer;
  class Sequential;
  class RandomAccess;
  class Blocks;
  class Lock;
  struct Outcome {
    leveldb::Status status;
    double part = 1;  // The fraction of a failed append that is still written.
    bool clean_pages = false;
    bool may_have_happened = false;  // the process died during it
  };

  // Counts the operation and decides its outcome.
  Outcome operation(const char* kind, const std::string& path, std::uint64_t size);
  leveldb::Status read_operation(const std::string& path);
  leveldb::Status create(const std::string& path);
  leveldb::Status append(const std::string& path, SimFile& file, const leveldb::Slice& data);
  leveldb::Status sync(const std::string& path, SimFile& file);
  void restart();
  void run_background_beside_next_operation();
  void mix(std::string_view bytes);

  Random random_;
  SimDisk disk_;
  std::uint64_t capacity_;
  bool copy_on_write_;
  std::string_view operation_path_;
  std::string recycling_;  // the spare that gets a new header, until that is synced
  std::function<void(const char*)> hook_;

  std::uint64_t operations_ = 0;
  std::uint64_t reads_ = 0;
  std::uint64_t syncs_ = 0;
  std::uint64_t faults_met_ = 0;
  std::uint64_t mild_faults_met_ = 0;
  std::uint64_t trace_hash_ = 0xcbf29ce484222325U;
  std::uint64_t micros_ = 0;

  static constexpr std::uint64_t kNever = ~std::uint64_t{0};
  std::uint64_t crash_at_ = kNever;
  std::uint64_t fail_at_ = kNever;
  std::uint64_t fail_read_at_ = kNever;
  Fault fault_ = Fault::kError;
  bool sticky_ = false;
  bool stopped_ = false;
  std::uint64_t life_ = 1;  // files and locks of an earlier life are dead

  std::set<std::string> locks_;
  std::deque<std::pair<void (*)(void*), void*>> background_;
  bool in_background_ = false;
  std::uint64_t overlaps_fault_ = 0;  // the number of an operation
};

}  // namespace baton::sim
