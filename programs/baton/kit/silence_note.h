// SilenceNote: tells the user, once, that what a command has sent is not being answered.
#pragma once

#include <chrono>
#include <cstdint>

#include "common/base/loop.h"
#include "common/base/messages.h"

namespace baton::commands {

class SilenceNote {
 public:
  explicit SilenceNote(Loop& loop) : loop_(loop) { look(); }
  ~SilenceNote() { loop_.cancel(timer_); }
  SilenceNote(const SilenceNote&) = delete;
  SilenceNote& operator=(const SilenceNote&) = delete;

  void sent() { ++open_; }
  void answered() {
    --open_;
    silent_looks_ = 0;
  }

 private:
  // A fail-over takes less than so many seconds.
  static constexpr int kSilentLooksMax = 5;

  void look() {
    if (open_ > 0 && ++silent_looks_ > kSilentLooksMax) {
      return print_message(
          "note: nothing has been confirmed for 5 s; still trying. A queue or a disk may be full, "
          "or too many machines are down: see `baton shard ls` and `baton center ls`");
    }
    timer_ = loop_.call_after(std::chrono::seconds(1), [this] { look(); });
  }

  Loop& loop_;
  std::uint64_t open_ = 0;
  int silent_looks_ = 0;
  Loop::TimerId timer_ = 0;
};

}  // namespace baton::commands
