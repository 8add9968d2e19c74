// TurnQueue holds the closures of an AsioLoop and runs them in the order of a turn: the posted
// ones, then the sends, then the last ones and what they post and send.
//
// A chain of closures that post each other ends before the sends, so all it writes to a connection
// leaves in one system call. A long chain is interrupted, so that it cannot starve the sockets.
#pragma once

#include <atomic>
#include <cstddef>
#include <mutex>
#include <utility>
#include <vector>

#include "common/base/loop.h"

namespace baton {

class TurnQueue {
 public:
  // post() calls `wake` if the loop sleeps.
  explicit TurnQueue(Closure wake) : wake_(std::move(wake)) {}

  void post(Closure closure);  // from any thread
  void post_send(Closure closure) { sends_.waiting.push_back(std::move(closure)); }
  void post_last(Closure closure) { last_.waiting.push_back(std::move(closure)); }

  // Returns true if nothing waits. The loop then counts as sleeping until the next post() or turn.
  [[nodiscard]] bool try_sleep();
  // Once `stopped` is set, only the sends still run. The rest is kept for the next turn.
  void run_turn(const Loop& clock, const std::atomic<bool>& stopped);

 private:
  // Closures that are added while a round runs wait for the next round.
  struct Phase {
    std::vector<Closure> waiting;
    std::vector<Closure> round;
    std::size_t next = 0;

    [[nodiscard]] bool empty() const { return waiting.empty() && next == round.size(); }
    // Begins a round unless one is unfinished. Returns false if there is nothing to run.
    bool begin_round();
    // Returns false at the end of the round.
    bool run_one();
  };

  bool begin_posted_round();
  void run_and_send(const Loop& clock, const std::atomic<bool>& stopped);

  const Closure wake_;
  std::mutex mutex_;  // guards posted_.waiting and sleeping_
  bool sleeping_ = false;
  Phase posted_;
  Phase sends_;
  Phase last_;
};

}  // namespace baton
