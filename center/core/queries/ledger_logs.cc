// The query that says where a page of a task's log is stored.
#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "center/core/tables/tables.h"

namespace baton::center {
namespace {

// A manager fetches the chunks of a page all at once.
constexpr std::size_t kLogViewPiecesMax = 32;

class LogViewMaker {
 public:
  explicit LogViewMaker(const LogRequest& request)
      : live_(request.live), room_(request.bytes_max) {}

  void add_attempt(const AttemptLog& attempt, std::uint64_t from) {
    at_ = from;
    add_range(attempt, 0, live_ ? attempt.end : attempt.head_end());
    add_range(attempt, attempt.tail_begin(), attempt.end);
    add_piece(attempt, attempt.end, {});
  }
  LogView take() { return std::move(view_); }

 private:
  void add_range(const AttemptLog& attempt, std::uint64_t from, std::uint64_t to) {
    for (const ChunkPlace& chunk : attempt.chunks) {
      const std::uint64_t begin = std::max(from, chunk.offset);
      const std::uint64_t end = std::min(to, chunk.end());
      if (begin >= end) continue;
      add_piece(attempt, begin, {});
      add_piece(attempt, end, {chunk.shard, chunk.lsn});
    }
  }

  // Adds the bytes up to `end`. Without a place they are omitted.
  void add_piece(const AttemptLog& attempt, std::uint64_t end, const ResultPlace& place) {
    if (end <= at_) return;
    if (room_ > 0 && view_.places.size() < kLogViewPiecesMax) {
      const std::uint64_t length = place ? std::min(end - at_, room_) : end - at_;
      const auto kind = place ? LogPiece::Kind::kStored : LogPiece::Kind::kOmitted;
      view_.page.pieces.push_back({kind, attempt.attempt, {attempt.token, at_}, length});
      view_.places.push_back(place);
      at_ += length;
      if (place) room_ -= length;
    }
    if (at_ < end) view_.page.more = true;
  }

  const bool live_;
  std::uint64_t room_;
  std::uint64_t at_ = 0;
  LogView view_;
};

// Returns where the last `bytes_max` bytes begin.
LogCursor start_of_end(const TaskLog& log, const LogRequest& request) {
  std::uint64_t left = request.bytes_max;
  auto at = log.attempts.end() - 1;
  for (; request.all_attempts && at != log.attempts.begin() && at->end < left; --at)
    left -= at->end;
  return {at->token, at->end - std::min(at->end, left)};
}

}  // namespace

LogView Ledger::locate_log(const LogRequest& request) const {
  const TaskLog* log = tables_->logs.find(request.task);
  if (log == nullptr || (log->forgotten && !request.live)) return {};
  const LogCursor from = request.last ? start_of_end(*log, request) : request.from;
  LogViewMaker maker(request);
  for (const AttemptLog& attempt : log->attempts) {
    if (attempt.token >= from.token)
      maker.add_attempt(attempt, attempt.token == from.token ? from.offset : 0);
  }
  return maker.take();
}

}  // namespace baton::center
