// FlightLimit: how many tasks a producer has in flight at one manager. Does no I/O.
//
// Tasks that only queue up at a manager gain nothing: they delay other clients, and their outcome
// is unknown if the manager dies. So the limit halves with every round trip that is much slower
// than the fastest, and grows by one for every task that is confirmed in time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "common/base/limits.h"
#include "common/base/time.h"

namespace baton::client {

class FlightLimit {
 public:
  static constexpr std::size_t kTasksMin = 64;

  [[nodiscard]] std::size_t tasks() const { return tasks_; }

  // Records that a request with `count` tasks was confirmed.
  void confirmed(std::size_t count, MonoTime sent_at, MonoTime now) {
    const Duration latency = now - sent_at;
    fastest_ = std::min(fastest_, latency);
    if (latency <= 2 * fastest_ + kSlack) {
      tasks_ = std::min(tasks_ + count, kProducerWindow);
    } else if (sent_at >= halved_at_) {  // an older request says nothing about the new limit
      // If even the lowest limit does not help, the disk or the network has become slower.
      if (tasks_ == kTasksMin) fastest_ = latency;
      tasks_ = std::max(tasks_ / 2, kTasksMin);
      halved_at_ = now;
    }
  }

 private:
  // Syncs vary by this much without any queue.
  static constexpr Duration kSlack = std::chrono::milliseconds(50);

  std::size_t tasks_ = kProducerWindow;  // a first burst need not wait for the limit to grow
  Duration fastest_ = Duration::max();
  MonoTime halved_at_ = MonoTime::min();
};

}  // namespace baton::client
