// SendWindow: limits the bytes of entries that are on their way over one link, for all groups together.
//
// A heartbeat or a vote waits behind those bytes. So the limit is what the link has delivered in the
// last one or two periods, which at a steady speed is also the longest wait. If the link has room to
// spare and a period is several round trips, the limit doubles with each of them. It does no I/O.
#pragma once

#include <algorithm>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

class SendWindow {
 public:
  static constexpr std::uint64_t kBytesMin = std::uint64_t{64} << 10;
  static constexpr std::uint64_t kBytesMax = std::uint64_t{2} << 20;

  // Returns how many more bytes may be sent. The last entry may exceed that, since it cannot be split.
  [[nodiscard]] std::uint64_t room() const {
    const std::uint64_t limit = std::clamp(received_ - before_last_period_, kBytesMin, kBytesMax);
    return limit - std::min(limit, sent_ - received_);
  }
  [[nodiscard]] std::uint64_t sent() const { return sent_; }

  void on_sent(std::uint64_t bytes) { sent_ += bytes; }
  // The other side has got `total` of the bytes that were ever sent.
  void on_received(std::uint64_t total) { received_ = std::clamp(total, received_, sent_); }
  // What was on its way over the last connection is lost.
  void on_reconnected() { before_last_period_ = before_period_ = received_ = sent_; }
  void advance(MonoTime now, Duration period) {
    if (now < period_ends_) return;
    period_ends_ = now + period;
    before_last_period_ = before_period_;
    before_period_ = received_;
  }

 private:
  // Totals of bytes. Invariant: each is at least as high as the next.
  std::uint64_t sent_ = 0;
  std::uint64_t received_ = 0;
  std::uint64_t before_period_ = 0;
  std::uint64_t before_last_period_ = 0;
  MonoTime period_ends_{};
};

}  // namespace baton
