// The options of a task inside its attribute block: one field each, only what was asked for.
//
// docs/storage-format.md has the tags.
#pragma once

#include <cstdint>

#include "common/base/bytes.h"
#include "common/base/status.h"
#include "common/base/task_options.h"

namespace baton::manager {

// Priority, with_completion and the delay are fields of the block itself (record_codec.cc).
inline constexpr std::uint8_t kOptionTagFirst = 6;
// Behind the options: CRC32C u32 of the block before it, since no record CRC covers a block.
inline constexpr std::uint8_t kBlockCrcTag = 21;
inline constexpr std::uint8_t kDelayTag = 23;
inline constexpr std::uint8_t kOptionTagLast = 25;

constexpr bool is_option_tag(std::uint8_t tag) {
  return tag >= kOptionTagFirst && tag <= kOptionTagLast && tag != kBlockCrcTag && tag != kDelayTag;
}

void write_options(ByteWriter& out, const TaskOptions& options);

// Reads the value of one field; the caller checks that `in` is at its end.
// REQUIRES: is_option_tag(tag). unsupported_version for a policy of a newer Baton.
Status read_option(std::uint8_t tag, ByteReader& in, TaskOptions& options);

}  // namespace baton::manager
