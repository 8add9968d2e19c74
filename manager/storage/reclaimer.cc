#include "manager/storage/reclaimer.h"

#include <algorithm>
#include <utility>

namespace baton::manager {
namespace {

// Limits the size of one compaction, so that shutdown never waits long for it.
constexpr std::uint64_t kRangeBytesMax = std::uint64_t{64} << 20;
constexpr Duration kLookForRoomAgain = std::chrono::seconds(1);

}  // namespace

void Reclaimer::add(std::string from, std::string to, std::uint64_t bytes) {
  if (ranges_.empty()) waits_since_ = loop_.now();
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
  wait(std::clamp(waits_since_ + kWaitMax - loop_.now(), Duration(0), kQuiet));
}

void Reclaimer::wait(Duration length) {
  loop_.cancel(timer_);
  timer_ = loop_.call_after(length, gate_.on_loop([this] {
    timer_ = 0;
    start();
  }));
}

bool Reclaimer::choose_next() {
  const auto fits = [this](const Range& range) {
    return has_room_(range.from, range.to, range.bytes);
  };
  if (fits(ranges_.front())) return true;
  // Garbage outside a range may be rewritten with it. A store that is mostly garbage therefore needs less
  // room if it is compacted as a whole. All keys begin with a letter.
  if (const Range all{"", "\xff", bytes_}; fits(all)) {
    ranges_ = {all};
    return true;
  }
  std::ranges::rotate(ranges_, ranges_.begin() + 1);
  return false;
}

void Reclaimer::start() {
  if (busy_ || ranges_.empty()) return;
  lacks_room_ = !choose_next();
  if (lacks_room_) return wait(kLookForRoomAgain);
  loop_.cancel(std::exchange(timer_, 0));
  busy_ = true;
  const Range next = std::move(ranges_.front());
  ranges_.pop_front();
  background_.run(gate_.job([this, next] { compact_(next.from, next.to); }),
                  gate_.on_loop([this, bytes = next.bytes] {
                    busy_ = false;
                    bytes_ -= bytes;
                    start();
                  }));
}

}  // namespace baton::manager
