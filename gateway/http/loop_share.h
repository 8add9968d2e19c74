// LoopShare: limits how long a door's requests hold the node's loop at a stretch.
//
// The same loop answers the center, which takes 600 ms of silence for a dead manager. No single
// request takes that long, but many that arrive together would. They wait in line instead.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "common/base/loop.h"

namespace baton::http {

class LoopShare {
 public:
  static constexpr Duration kStretchMax = std::chrono::milliseconds(10);

  explicit LoopShare(Loop& loop) : loop_(loop) {}

  // The first call begins a stretch, which lasts until the loop runs its posted closures.
  bool spent() {
    if (began_) return loop_.now() - *began_ >= kStretchMax;
    began_ = loop_.now();
    loop_.post([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) renew();
    });
    return false;
  }

  // Returns true if work may begin now. Otherwise call wait().
  bool admits() { return !spent() && (serving_ || line_.empty()); }
  void wait(Closure go_on) { line_.push_back(std::move(go_on)); }

 private:
  void renew() {
    began_.reset();
    serving_ = true;
    while (!line_.empty() && !spent()) {
      const Closure go_on = std::move(line_.front());
      line_.pop_front();
      go_on();
    }
    serving_ = false;
  }

  Loop& loop_;
  std::optional<MonoTime> began_;
  std::deque<Closure> line_;
  bool serving_ = false;
  const std::shared_ptr<char> alive_ = std::make_shared<char>();
};

}  // namespace baton::http
