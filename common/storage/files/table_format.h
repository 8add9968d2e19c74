// Parses as much of LevelDB's table format as is needed to detect damage.
//
//   data blocks | metaindex block | index block | footer, 48 bytes
//   block   entries | restarts, u32 each | count of restarts u32 | type u8, 0 | masked CRC32C u32
//   entry   shared varint | unshared varint | value length varint | unshared bytes | value
//   footer  handle of the metaindex | handle of the index | zeros up to 40 bytes | magic u64
//   handle  offset varint | size varint (without type and CRC)
// A key in a block is the user's key, then a u64: sequence number << 8 | kind (1 value, 0 deleted).
// An index entry maps a key that is >= the last key of a block to that block's handle.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "common/base/status.h"

namespace baton {

inline constexpr std::size_t kTableFooterBytes = 48;
inline constexpr std::size_t kBlockTrailerBytes = 5;
// Baton uses no filter, so the metaindex block is empty, and LevelDB never reads it.
inline constexpr std::size_t kMetaindexBytes = 8 + kBlockTrailerBytes;
inline constexpr std::size_t kInternalKeyBytes = 8;  // the suffix after the user key

struct BlockHandle {
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
};

// Locates a table's index from its footer. Returns data_loss unless the footer is valid and the
// index ends where the footer begins.
Result<BlockHandle> index_of_table(std::string_view footer, std::uint64_t file_bytes);

// Returns true if the type and checksum are valid. `block` includes its trailer.
bool block_is_whole(std::string_view block);

// Passes each entry of `block`, which includes its trailer, to `visit` in order. Returns data_loss
// if the block is malformed or its keys are out of order. LevelDB must never see such a block, even
// if its checksum is valid.
using VisitEntry = std::function<Status(std::string_view key, std::string_view value)>;
Status read_block(std::string_view block, const VisitEntry& visit);

// Returns true if LevelDB sorts `key` after `before`: by user key, then newest first.
// REQUIRES: both keys include the 8-byte suffix.
bool is_behind(std::string_view before, std::string_view key);

// Decodes the value of an index entry.
Result<BlockHandle> decode_block_handle(std::string_view value);

// LevelDB masks the checksums that it stores. mask_crc() returns the four bytes to store.
std::string mask_crc(std::uint32_t crc);
std::uint32_t unmask_crc(std::uint32_t masked);

}  // namespace baton
