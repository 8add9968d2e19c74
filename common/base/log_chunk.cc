#include "common/base/log_chunk.h"

#include "common/base/bytes.h"

namespace baton {

void append_log_run(std::string& runs, const LogRun& run) {
  ByteWriter out(runs);
  out.varint(2 * run.text.size() + (run.stream == LogStream::kStderr ? 1 : 0));
  out.bytes(run.text);
}

std::string encode_log_chunk(std::uint64_t offset, std::string_view runs) {
  std::string bytes;
  ByteWriter out(bytes);
  out.varint(offset);
  out.bytes(runs);
  return bytes;
}

Result<LogChunk> decode_log_chunk(std::string_view bytes) {
  ByteReader in(bytes);
  LogChunk chunk;
  chunk.offset = in.varint();
  while (in.remaining() > 0 && chunk.length <= kLogChunkBytesMax) {
    const std::uint64_t header = in.varint();
    const std::string_view text = in.bytes(header / 2);
    if (text.empty()) in.fail();
    chunk.runs.push_back({header % 2 == 1 ? LogStream::kStderr : LogStream::kStdout, text});
    chunk.length += text.size();
  }
  if (!in.at_end() || !is_log_range(chunk.offset, chunk.length))
    return Status(ErrorCode::kInvalidArgument, "the payload is not a chunk of a log");
  return chunk;
}

}  // namespace baton
