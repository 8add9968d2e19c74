#include "common/net/asio_turn_queue.h"

#include <chrono>

namespace baton {
namespace {

constexpr int kRoundsPerTurn = 8;
constexpr Duration kRoundsTimeMax = std::chrono::microseconds(500);

}  // namespace

bool TurnQueue::Phase::begin_round() {
  if (next < round.size()) return true;
  round.clear();
  round.swap(waiting);
  next = 0;
  return !round.empty();
}

bool TurnQueue::Phase::run_one() {
  if (next == round.size()) return false;
  std::exchange(round[next++], nullptr)();
  return true;
}

void TurnQueue::post(Closure closure) {
  const std::lock_guard lock(mutex_);
  posted_.waiting.push_back(std::move(closure));
  // Wake under the lock: once the closure can run, the loop may be stopped and destroyed.
  if (std::exchange(sleeping_, false)) wake_();
}

bool TurnQueue::try_sleep() {
  const std::lock_guard lock(mutex_);
  sleeping_ = posted_.empty() && sends_.empty() && last_.empty();
  return sleeping_;
}

bool TurnQueue::begin_posted_round() {
  const std::lock_guard lock(mutex_);
  sleeping_ = false;
  return posted_.begin_round();
}

void TurnQueue::run_and_send(const Loop& clock, const std::atomic<bool>& stopped) {
  const MonoTime until = clock.now() + kRoundsTimeMax;
  for (int round = 0; round < kRoundsPerTurn && begin_posted_round(); ++round) {
    while (!stopped && posted_.run_one()) continue;
    if (stopped || clock.now() >= until) break;
  }
  sends_.begin_round();
  while (sends_.run_one()) continue;
}

void TurnQueue::run_turn(const Loop& clock, const std::atomic<bool>& stopped) {
  run_and_send(clock, stopped);
  if (!last_.begin_round()) return;
  while (!stopped && last_.run_one()) continue;
  // What a sync has made durable is answered before any more input is read.
  run_and_send(clock, stopped);
}

}  // namespace baton
