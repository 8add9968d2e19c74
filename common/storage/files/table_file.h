// TableFile reads a LevelDB table with extra checks, so that damage causes at worst an error.
//
// LevelDB does not verify a table's footer or index, or any block during a compaction. A bad size
// can make it allocate unbounded memory, a bad index key silently hides blocks, and a bad entry
// makes it read out of bounds. TableFile verifies the footer and index on open. It passes on a
// block with a bad checksum only if the block's structure is valid. The values are then preserved,
// and their own checksums identify the affected tasks later. A block whose damage lies only within
// survivors counts as whole (survivor_damage.h). One flipped bit is corrected at each read, where
// flipped_bit.h allows that, and in an index of up to 64 KiB.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include <leveldb/env.h>

namespace baton {

bool is_table_name(std::string_view path);

// Called, on any thread, with the file and offset of each damaged block that is read.
using OnDamagedBlock = std::function<void(const std::string& where)>;
// Called likewise with the position in the file of each byte that is corrected.
using OnCorrectedByte = std::function<void(std::uint64_t byte)>;

// Wraps `file`, whose size is `bytes`. Returns Corruption, naming the file, if the footer or the
// index is damaged.
leveldb::Status open_table_file(const std::string& path, std::uint64_t bytes,
                                std::unique_ptr<leveldb::RandomAccessFile> file,
                                OnDamagedBlock on_damaged, OnCorrectedByte on_corrected,
                                leveldb::RandomAccessFile** result);

}  // namespace baton
