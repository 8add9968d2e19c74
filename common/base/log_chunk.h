// The bytes of one chunk of a log, as a client sends them and a manager stores them.
//
//   chunk  offset in the claim's log, varint | runs
//   run    2 * length + (1 for standard error), varint | text
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/log_values.h"
#include "common/base/status.h"

namespace baton {

struct LogRun {
  LogStream stream = LogStream::kStdout;
  std::string_view text;  // Never empty.
};

struct LogChunk {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;  // The bytes of text in all runs.
  std::vector<LogRun> runs;
};

// Returns true if a chunk may have this offset and length.
constexpr bool is_log_range(std::uint64_t offset, std::uint64_t length) {
  return length >= 1 && length <= kLogChunkBytesMax && offset < (std::uint64_t{1} << 62);
}

void append_log_run(std::string& runs, const LogRun& run);
std::string encode_log_chunk(std::uint64_t offset, std::string_view runs);
// The runs point into `bytes`. Fails with invalid_argument.
Result<LogChunk> decode_log_chunk(std::string_view bytes);

}  // namespace baton
