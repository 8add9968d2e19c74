// Encodes task options in an attribute block, with one field for each option that is set.
//
// docs/internals/storage-format.md lists the tags.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/base/task_options.h"

namespace baton::manager {

// Priority, with_completion and the delay are fields of the block itself (record_codec.cc).
inline constexpr std::uint8_t kOptionTagFirst = 6;
// The last field: a CRC32C (u32) of the preceding bytes, since no record CRC covers the block.
inline constexpr std::uint8_t kBlockCrcTag = 21;
inline constexpr std::uint8_t kDelayTag = 23;
inline constexpr std::uint8_t kOptionTagLast = 26;
inline constexpr std::uint8_t kHeadersTag =
    30;  // One flipped bit would turn the CRC's tag into 29.
inline constexpr std::uint8_t kNewestOptionTag = 36;

constexpr bool is_option_tag(std::uint8_t tag) {
  if (tag >= kHeadersTag && tag <= kNewestOptionTag) return true;
  return tag >= kOptionTagFirst && tag <= kOptionTagLast && tag != kBlockCrcTag && tag != kDelayTag;
}

void write_options(ByteWriter& out, const TaskOptions& options);

// Reads one field's value. The caller checks that `in` is fully consumed. Returns
// unsupported_version for an unknown failure policy. REQUIRES: is_option_tag(tag).
Status read_option(std::uint8_t tag, ByteReader& in, TaskOptions& options);

}  // namespace baton::manager
