#include "manager/core/log_text.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log_chunk.h"
#include "common/base/text/utf8.h"

namespace baton::manager {
namespace {

// Returns the first position at or after `at` that is not inside a valid character.
std::size_t character_boundary(std::string_view text, std::uint64_t at) {
  if (at >= text.size()) return text.size();
  const std::size_t start = utf8_cut(text, at).size();
  return start == at ? at : std::max<std::size_t>(at, start + utf8_length(text.substr(start)));
}

void append_piece(LogPage& page, LogPiece piece) {
  if (piece.length == 0) return;
  if (!page.pieces.empty() && page.pieces.back().at.token == piece.at.token) {
    LogPiece& last = page.pieces.back();
    if (!piece.has_text() && piece.at < last.end()) {  // The last character reaches into it.
      if (piece.end() <= last.end()) return;
      piece.length = piece.end().offset - last.end().offset;
      piece.at = last.end();
    }
    if (last.kind == piece.kind && last.manager == piece.manager) {
      last.length += piece.length;
      last.text += piece.text;
      return;
    }
  }
  page.pieces.push_back(std::move(piece));
}

void append_text(LogPage& page, const LogPiece& wanted, const LogChunk& chunk) {
  const Token token = wanted.at.token;
  std::uint64_t next = chunk.offset;
  for (const LogRun& run : chunk.runs) {
    const std::uint64_t at = std::exchange(next, next + run.text.size());
    if (next <= wanted.at.offset) continue;
    if (at >= wanted.end().offset || page.pieces.size() > kBatchItemsMax) return;
    const std::uint64_t skip = std::max(at, wanted.at.offset) - at;
    const std::size_t from = character_boundary(run.text, skip);
    const std::size_t to = character_boundary(run.text, wanted.end().offset - at);
    append_piece(page, {LogPiece::Kind::kOmitted, wanted.attempt, {token, at + skip}, from - skip});
    append_piece(page, {static_cast<LogPiece::Kind>(run.stream),
                        wanted.attempt,
                        {token, at + from},
                        to - from,
                        std::string(run.text.substr(from, to - from))});
  }
}

}  // namespace

LogPage with_log_text(const LogPage& plan, std::span<const std::string> chunks) {
  LogPage page{{}, plan.more, plan.ended, plan.running};
  for (std::size_t i = 0; i < plan.pieces.size(); ++i) {
    LogPiece piece = plan.pieces[i];
    const Result<LogChunk> chunk = decode_log_chunk(chunks[i]);
    if (chunk.ok() && chunk.value().offset <= piece.at.offset &&
        chunk.value().offset + chunk.value().length >= piece.end().offset) {
      append_text(page, piece, chunk.value());
    } else {
      if (piece.kind == LogPiece::Kind::kStored) piece.kind = LogPiece::Kind::kUnavailable;
      append_piece(page, std::move(piece));
    }
  }
  if (page.pieces.size() > kBatchItemsMax) {
    page.pieces.resize(kBatchItemsMax);
    page.more = true;
    page.ended = false;
  }
  return page;
}

}  // namespace baton::manager
