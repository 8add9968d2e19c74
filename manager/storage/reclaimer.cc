#include "manager/storage/reclaimer.h"

#include <algorithm>
#include <utility>

namespace baton::manager {
namespace {

// Limits the size of one compaction, so that shutdown never waits long for it.
constexpr std::uint64_t kRangeBytesMax = std::uint64_t{64} << 20;

}  // namespace

void Reclaimer::add(std::string from, std::string to, std::uint64_t bytes) {
  bytes_ += bytes;
  const auto before = std::find_if(ranges_.rbegin(), ranges_.rend(),
                                   [&](const Range& range) { return range.to == from; });
  if (before != ranges_.rend() && before->bytes + bytes <= kRangeBytesMax) {
    before->to = std::move(to);
    before->bytes += bytes;
  } else {
    ranges_.push_back({std::move(from), std::move(to), bytes});
  }
  if (busy_) return;
  if (bytes_ >= kBytes) return start();
  wait();
}

void Reclaimer::wait() {
  loop_.cancel(timer_);
  timer_ = loop_.call_after(kQuiet, gate_.on_loop([this] {
    timer_ = 0;
    start();
  }));
}

// Compacts all queued ranges, one at a time.
void Reclaimer::start() {
  if (busy_ || ranges_.empty()) return;
  loop_.cancel(std::exchange(timer_, 0));
  busy_ = true;
  const Range next = std::move(ranges_.front());
  ranges_.pop_front();
  bytes_ -= next.bytes;
  background_.run(gate_.job([this, next] { compact_(next.from, next.to); }), gate_.on_loop([this] {
    busy_ = false;
    start();
  }));
}

}  // namespace baton::manager
