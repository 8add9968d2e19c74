#include "client/consumer/log_buffer.h"

#include <algorithm>
#include <utility>

#include "common/base/log_chunk.h"
#include "common/base/text/utf8.h"

namespace baton::client {
namespace {

constexpr std::size_t kLogRunBytesMax = kLogChunkBytesMax / 4;
// A new chunk leaves room to absorb the small ones before it.
constexpr std::size_t kNewChunkBytesMax = kLogChunkBytesMax - kLogRunBytesMax;
constexpr std::size_t kColourBytesMax = 48;

// Returns `text` without a character or colour sequence that begins at its end.
std::string_view complete_part(std::string_view text) {
  std::string_view last = text.substr(text.size() - std::min(text.size(), kColourBytesMax));
  if (const std::size_t escape = last.rfind('\x1b'); escape != std::string_view::npos) {
    last.remove_prefix(escape);
    if (last.find_first_not_of("[0123456789;:", 1) == std::string_view::npos)
      return text.substr(0, text.size() - last.size());
  }
  if (text.empty()) return text;
  const std::string_view before = utf8_cut(text, text.size() - 1);
  return utf8_length(text.substr(before.size())) == 0 ? before : text;
}

}  // namespace

void LogBuffer::write(LogStream stream, std::string_view bytes) {
  std::string& held = held_[stream == LogStream::kStderr ? 1 : 0];
  while (!bytes.empty()) {
    const std::string_view part = bytes.substr(0, kLogRunBytesMax - held.size());
    bytes.remove_prefix(part.size());
    held += part;
    const std::string_view complete = complete_part(held);
    append(stream, complete);
    held.erase(0, complete.size());
  }
}

void LogBuffer::close() {
  append(LogStream::kStdout, std::exchange(held_[0], {}));
  append(LogStream::kStderr, std::exchange(held_[1], {}));
}

void LogBuffer::append(LogStream stream, std::string_view text) {
  if (text.empty()) return;
  if (chunks_.empty() || chunks_.back().sent ||
      chunks_.back().length + text.size() > kNewChunkBytesMax)
    chunks_.push_back({end_});
  append_log_run(chunks_.back().runs, {stream, text});
  chunks_.back().length += static_cast<std::uint32_t>(text.size());
  end_ += text.size();
  unsent_ += text.size();
}

void LogBuffer::trim(std::uint64_t limit) {
  const std::uint64_t head = limit / 2;
  const std::uint64_t tail = std::max(limit - head, kTailBytesMin);
  std::erase_if(chunks_, [&](const Chunk& chunk) {
    if (chunk.offset < head || chunk.end() + tail > end_) return false;
    if (!chunk.sent) unsent_ -= chunk.length;
    return true;
  });
}

// Merging chunks of similar size sends each byte only a logarithmic number of times.
const LogBuffer::Chunk& LogBuffer::take() {
  auto chunk = std::ranges::find(chunks_, false, &Chunk::sent);
  chunk->sent = true;
  unsent_ -= chunk->length;
  while (chunk != chunks_.begin()) {
    Chunk& before = *(chunk - 1);
    if (before.end() != chunk->offset || before.length >= 2 * chunk->length ||
        before.length + chunk->length > kLogChunkBytesMax)
      break;
    before.runs += chunk->runs;
    before.length += chunk->length;
    chunk = chunks_.erase(chunk) - 1;
  }
  return *chunk;
}

void LogBuffer::send_all_again() {
  for (Chunk& chunk : chunks_) {
    if (std::exchange(chunk.sent, false)) unsent_ += chunk.length;
  }
}

}  // namespace baton::client
