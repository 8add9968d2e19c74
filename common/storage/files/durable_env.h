// DurableEnv wraps a leveldb::Env and adds guarantees that LevelDB lacks.
//
// Names are durable: creating, renaming or removing a file also syncs its directory.
//
// It is fail-stop: after one failed write, sync, create, rename or remove, all later ones fail too,
// so nothing is acknowledged on top of lost data. A failed sync is never retried, because the
// kernel may have marked the lost pages clean. Reads keep working.
// The one exception is lack of room for a file that holds nothing yet (begin_preparing).
//
// An error in a sequential read also stops all writes. LevelDB would mistake it for the end of its
// log and persist the truncated state.
//
// Table files get extra checks (see table_file.h). All methods are thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <leveldb/env.h>

#include "common/base/logger.h"
#include "common/base/status.h"
#include "common/storage/files/block_file.h"

namespace baton {

// Operations that leveldb::Env lacks. An Env that is not the real file system implements this
// interface too. For any other Env, DurableEnv calls the operating system.
class EnvExtras {
 public:
  virtual ~EnvExtras() = default;
  virtual Result<BlockFilePtr> open_block_file(const std::string& name, BlockMode mode) = 0;
  virtual leveldb::Status sync_directory(const std::string& directory) = 0;
  virtual std::uint64_t free_bytes(const std::string& directory) = 0;
  // Returns the size of the file system, which is unlimited by default.
  virtual std::uint64_t total_bytes(const std::string& /*directory*/) {
    return std::numeric_limits<std::uint64_t>::max();
  }
};

class DurableEnv final : public leveldb::EnvWrapper {
 public:
  // `base` must outlive this object.
  explicit DurableEnv(leveldb::Env& base);
  ~DurableEnv() override;

  // Calls `on_failed` once with the first failure, on the thread that hit it (possibly LevelDB's).
  // Calls it immediately if a failure has already occurred.
  void add_on_failed(std::function<void(const Status&)> on_failed);
  // Returns the first failure, or ok if there has been none.
  [[nodiscard]] Status failure() const;
  // Stops the store as a failed write does.
  void stop(const Status& why);

  // Returns the location of the last damaged table block that was read, or an empty string.
  [[nodiscard]] std::string damage_seen() const;
  // Records that a flipped bit was corrected (flipped_bit.h), and logs each place once.
  void note_correction(const std::string& file, std::uint64_t byte);
  using Corrections = std::set<std::pair<std::string, std::uint64_t>>;  // files and bytes
  [[nodiscard]] Corrections corrections() const;
  // Call this before the store is opened. `logger` must outlive the store.
  void log_corrections_to(Logger& logger);
  // Counts failed reads, opens and listings. What looks like damage after one may be none.
  [[nodiscard]] std::uint64_t failed_reads() const;

  // Returns the space available to an unprivileged process in `directory`, or 0 if unknown.
  [[nodiscard]] std::uint64_t free_bytes(const std::string& directory) const;
  [[nodiscard]] std::uint64_t total_bytes(const std::string& directory) const;
  // Makes the empty file `name` occupy `bytes` of the disk, or none if that is 0. Returns false if
  // the file system cannot do so, which does not stop the store. Only the real one is asked.
  [[nodiscard]] bool allocate(const std::string& name, std::uint64_t bytes) const;
  // Makes every name in `directory` durable.
  leveldb::Status sync_directory(const std::string& directory);
  // Creates `directory`, or makes its name durable if a killed process has created it.
  Status ensure_directory(const std::string& directory);

  // Opens a file that is overwritten in place. A created file's name is durable. Neither a failed
  // read nor a failure to open an existing file stops the store. A missing file is not_found.
  Result<BlockFilePtr> open_block_file(const std::string& name, BlockMode mode);
  // Opens a file to be prepared ahead of its use. Lack of room (is_lack_of_room), here or in any call
  // of the result, does not stop the store: remove the file then. Once it is synced, make its name
  // durable, and open it again for data.
  Result<BlockFilePtr> begin_preparing(const std::string& name,
                                       BlockMode mode = BlockMode::kCreate);

  leveldb::Status NewSequentialFile(const std::string& name,
                                    leveldb::SequentialFile** result) override;
  leveldb::Status NewWritableFile(const std::string& name, leveldb::WritableFile** result) override;
  leveldb::Status NewAppendableFile(const std::string& name,
                                    leveldb::WritableFile** result) override;
  leveldb::Status NewRandomAccessFile(const std::string& name,
                                      leveldb::RandomAccessFile** result) override;
  // Returns true if the disk fails to tell. Opening the file then names the error.
  bool FileExists(const std::string& name) override;
  leveldb::Status GetChildren(const std::string& directory,
                              std::vector<std::string>* names) override;
  leveldb::Status GetFileSize(const std::string& name, std::uint64_t* bytes) override;
  leveldb::Status RemoveFile(const std::string& name) override;
  leveldb::Status RenameFile(const std::string& from, const std::string& to) override;
  leveldb::Status CreateDir(const std::string& name) override;

 private:
  class Latch;
  class File;
  class WholeFile;
  class FileParts;
  class Blocks;

  template <class Outcome>
  Outcome note_opening(const std::string& name, Outcome outcome);
  Result<BlockFilePtr> open_blocks(const std::string& name, BlockMode mode, bool preparing);
  leveldb::Status wrap(leveldb::Status created, const std::string& name,
                       leveldb::WritableFile** result);
  leveldb::Status open_for_reading(const std::string& name,
                                   std::unique_ptr<leveldb::RandomAccessFile>& file);

  EnvExtras* extras_;  // null for the real file system
  std::shared_ptr<Latch> latch_;
};

// Sets how many tables all stores of this process may keep open together (default 500). Other
// tables are opened for each read.
void keep_tables_open(std::size_t tables);

// Converts a LevelDB status: corruption becomes data_loss, and an I/O error becomes unavailable.
Status from_leveldb(const leveldb::Status& status);

// Atomically replaces the file `name`: after a crash it holds either the old bytes or `data`.
// `scratch` is a temporary file in the same directory, and is overwritten if it exists.
Status write_file_atomically(DurableEnv& env, const std::string& name, const std::string& scratch,
                             std::string_view data);

}  // namespace baton
