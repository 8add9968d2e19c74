// CutOffRules: decides whether a handler stops or continues when the cluster does not answer for
// longer than the lease. The consumer's option overrides the queue's setting. Does no I/O.
//
// The setting must be known before the outage. The session queries it when the queue's first task
// arrives, and refreshes it along with heartbeats, at most every 10 s.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "common/base/queue_settings.h"
#include "common/base/time.h"

namespace baton::client {

class CutOffRules {
 public:
  // `own` is the consumer's option. If it is unset, each queue's setting applies.
  explicit CutOffRules(std::optional<CutOff> own) : own_(own) {}

  // Returns true if the handler continues. An unknown setting counts as the default, kStop.
  [[nodiscard]] bool goes_on(const std::string& queue) const {
    const auto found = queues_.find(queue);
    const auto told = found == queues_.end() ? std::nullopt : found->second.told;
    return own_.value_or(told.value_or(CutOff::kStop)) == CutOff::kFinish;
  }
  [[nodiscard]] bool knows(const std::string& queue) const {
    const auto found = queues_.find(queue);
    return found != queues_.end() && found->second.told;
  }

  // Queries even if the consumer has its own option, because other settings are needed too.
  void ask_always() { always_ = true; }
  // Returns true if the queue's setting should be queried now.
  [[nodiscard]] bool may_ask(const std::string& queue, MonoTime now) const {
    const auto found = queues_.find(queue);
    return (!own_ || always_) &&
           (found == queues_.end() ||
            (found->second.request == 0 && now >= found->second.asked_at + kAskEvery));
  }
  // REQUIRES: `request` is not 0.
  void asked(std::uint64_t request, const std::string& queue, MonoTime now) {
    Queue& asked = queues_[queue];
    asked.request = request;
    asked.asked_at = now;
  }

  // Records an answer; `rule` is unset if the query failed. Returns false if `request` is not one
  // of these queries.
  bool answered(std::uint64_t request, std::optional<CutOff> rule) {
    const auto asked = std::ranges::find_if(
        queues_, [&](const auto& entry) { return entry.second.request == request; });
    if (request == 0 || asked == queues_.end()) return false;
    asked->second.request = 0;
    if (rule) asked->second.told = rule;
    return true;
  }
  // Forgets the queries in flight, so that they can be resent immediately.
  void connection_lost() {
    for (auto& [name, queue] : queues_) {
      if (std::exchange(queue.request, 0) != 0) queue.asked_at = MonoTime::min();
    }
  }

 private:
  static constexpr Duration kAskEvery = std::chrono::seconds(10);
  struct Queue {
    std::optional<CutOff> told;
    std::uint64_t request = 0;  // the id of the query in flight, or 0
    MonoTime asked_at{};
  };

  const std::optional<CutOff> own_;
  bool always_ = false;
  std::map<std::string, Queue> queues_;  // all queues queried so far
};

}  // namespace baton::client
