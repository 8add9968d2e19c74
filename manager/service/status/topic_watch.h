// TopicWatch: tells a standstill from a moment's lag or an election, by comparing a list of topics with the one before.
//
// The lists may be far apart: a subscription that lags at the same position in both has not moved in between.
// A caller who asks only once has no earlier list and cannot wait for long, so less time is enough then.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/topics.pb.h"

#include "common/base/time.h"
#include "manager/service/status/facts.h"

namespace baton::manager::warnings {

class TopicWatch {
 public:
  static constexpr Millis kStill{10'000};
  // For what a first list has shown. A feeder that works records its position every second.
  static constexpr Millis kStillAtFirst{2'000};

  std::vector<WatchedTopic> look(std::vector<v1::TopicInfo> topics, MonoTime now);
  // Returns true while a subscription that lagged in a first list has not moved, and is not judged yet.
  [[nodiscard]] bool is_in_doubt() const { return is_in_doubt_; }

 private:
  std::map<std::string, MonoTime> since_;  // Only what the last list has shown.
  std::optional<MonoTime> looked_at_;
  MonoTime first_at_{};  // Of the last list that had none within kStill before it.
  bool is_in_doubt_ = false;
};

}  // namespace baton::manager::warnings
