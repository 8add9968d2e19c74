#include "client/admin/log_reader.h"

#include <algorithm>
#include <utility>

namespace baton::client {
namespace {

constexpr Millis kLogFollowWait{4000};
constexpr Millis kLogRetryPause{200};
constexpr Millis kLogResendPatience{20'000};

}  // namespace

void LogReader::next(Admin::Callback<LogPage> done) {
  if (pause_ == Duration()) return ask(done);
  loop_.call_after(std::exchange(pause_, {}), [weak = weak_from_this(), done = std::move(done)] {
    if (const auto self = weak.lock()) self->ask(done);
  });
}

void LogReader::ask(const Admin::Callback<LogPage>& done) {
  const Millis wait = options_.follow && begun_ ? kLogFollowWait : Millis(0);
  admin_.task_log({options_.task, options_.from, options_.follow, wait}, options_.timeout,
                  [weak = weak_from_this(), done](Result<LogPage> page) {
                    const auto self = weak.lock();
                    if (!self) return;
                    if (page.ok()) {
                      self->advance(page.value());
                    } else {
                      self->pause_ = kLogRetryPause;
                    }
                    done(std::move(page));
                  });
}

// After a peer has lost power, a manager learns only from a failed fetch that it must connect again.
void LogReader::doubt_first_gap(LogPage& page) {
  const auto gap = std::ranges::find(page.pieces, LogPiece::Kind::kUnavailable, &LogPiece::kind);
  if (gap == page.pieces.end() || std::exchange(has_doubted_, true)) return;
  page.pieces.erase(gap, page.pieces.end());
  page.more = true;
  page.ended = false;
  pause_ = kLogRetryPause;
}

void LogReader::advance(LogPage& page) {
  begun_ = true;
  doubt_first_gap(page);
  const auto missing = std::ranges::find_if(page.pieces, [&](const LogPiece& piece) {
    return piece.kind == LogPiece::Kind::kUnavailable && piece.at.token == page.running;
  });
  if (missing != page.pieces.begin()) give_up_at_.reset();
  if (missing != page.pieces.end()) {
    if (!give_up_at_)
      give_up_at_ = loop_.now() + (options_.follow ? kLogResendPatience : options_.timeout);
    if (loop_.now() < *give_up_at_) {
      page.pieces.erase(missing, page.pieces.end());
      page.more = true;
      pause_ = kLogRetryPause;
    }
  }
  if (!page.pieces.empty()) options_.from = page.pieces.back().end();
}

}  // namespace baton::client
