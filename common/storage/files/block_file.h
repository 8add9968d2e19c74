// BlockFile is a file that is overwritten in place, which leveldb::Env does not offer. DurableEnv
// opens it.
//
// What is written is visible to every reader at once and survives the death of the process. After a
// power cut, each sector that was written since the last sync holds any one of its versions,
// whatever became of the other sectors. A change of size since the last sync may be lost too.
//
// One thread at a time writes, syncs and truncates. Others may read meanwhile, except the bytes that
// are being written. An open file stays usable when it is renamed or removed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

// The most that a disk is trusted to write whole or not at all.
inline constexpr std::size_t kSectorBytes = 512;

enum class BlockMode : std::uint8_t {
  kRead,    // an existing file, only to read it
  kWrite,   // an existing file, which keeps its bytes
  kCreate,  // an empty file, in place of any other of that name
};

// Every error is `unavailable` and names the file.
class BlockFile {
 public:
  virtual ~BlockFile() = default;

  // Writes `parts` one behind the other, and grows the file if it must. After a failure, any part of
  // them may have been written.
  virtual Status write_at(std::uint64_t offset, std::span<const std::string_view> parts) = 0;
  // Returns how many bytes it read, which is less than into.size() only at the end of the file.
  virtual Result<std::size_t> read_at(std::uint64_t offset, std::span<char> into) const = 0;
  // Makes the bytes and the size durable.
  virtual Status sync() = 0;
  virtual Result<std::uint64_t> size() const = 0;
  // REQUIRES: `bytes` is at most size().
  virtual Status truncate(std::uint64_t bytes) = 0;
  // Asks the system to serve the next reads from the disk.
  virtual void drop_cached_pages() const {}
};
using BlockFilePtr = std::unique_ptr<BlockFile>;

// Opens a file of the real file system. Returns not_found if it is missing.
Result<BlockFilePtr> open_block_file_of_system(const std::string& name, BlockMode mode);

// Writes real zeros, so that overwriting them later changes nothing but the data. Does not sync.
Status write_zeros(BlockFile& file, std::uint64_t offset, std::uint64_t bytes);

// Whether `status` says that the disk is full, or a quota or the limit on a file's size is reached.
bool is_lack_of_room(const Status& status);

}  // namespace baton
