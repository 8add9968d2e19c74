// Loop and Worker: the interfaces for running code and reading the time.
//
// Each node has one Loop. Its sockets, core and services all run on that thread and need no locks.
// The simulator implements both interfaces with simulated time and no threads.
#pragma once

#include <cstdint>
#include <functional>

#include "common/base/time.h"

namespace baton {

// A callback that runs once.
using Closure = std::function<void()>;

class Loop {
 public:
  using TimerId = std::uint64_t;  // 0 is never a valid id
  static constexpr Duration kTimerSlack = std::chrono::milliseconds(5);

  virtual ~Loop() = default;

  [[nodiscard]] virtual MonoTime now() const = 0;
  [[nodiscard]] virtual WallTime wall_now() const = 0;

  // Runs `closure` on the loop after all closures posted earlier. This is the only method that
  // other threads may call.
  virtual void post(Closure closure) = 0;
  // Runs `closure` at the end of this turn, after the turn's frames have been sent. It is for work
  // that answers should not wait for. Do not rely on its order relative to post().
  virtual void post_last(Closure closure) { post(std::move(closure)); }
  // Returns true if input was left unread in this turn, so that blocking now would delay it.
  [[nodiscard]] virtual bool has_unread_input() const { return false; }

  // Runs `closure` on the loop at `at` or soon after. It never runs inside this call, even if `at`
  // has passed.
  virtual TimerId call_at(MonoTime at, Closure closure) = 0;
  TimerId call_after(Duration delay, Closure closure) {
    return call_at(now() + delay, std::move(closure));
  }
  // Like call_at(), but may wait up to kTimerSlack longer, to share a wake-up with another timer.
  // Repeating timers thereby fall into step, which makes an idle daemon cheaper.
  virtual TimerId call_with_slack(MonoTime at, Closure closure) {
    return call_at(at, std::move(closure));
  }

  // Prevents the timer's closure from running. Ignores 0 and timers that have already fired.
  virtual void cancel(TimerId timer) = 0;
};

// Runs blocking work off the loop, one job at a time, in order.
class Worker {
 public:
  virtual ~Worker() = default;

  // Runs `job` on the worker's thread, then posts `done` to the loop. Called from the loop only.
  virtual void run(Closure job, Closure done) = 0;
};

}  // namespace baton
