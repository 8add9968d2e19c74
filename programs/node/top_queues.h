// TopQueues: which queues get metrics of their own, and the sum of the others.
//
// There may be any number of queues, and each name costs Prometheus a dozen series. So only the most
// active ones are named: by tasks that came, failed or ended lately, and tasks that are there.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

#include "center/core/views.h"
#include "common/base/time.h"

namespace baton::node {

class TopQueues {
 public:
  static constexpr std::string_view kOthers = "(other)";  // no queue can have this name

  explicit TopQueues(std::size_t named_max) : named_max_(named_max) {}

  // Takes all queues and returns the named ones, followed by kOthers. The totals of kOthers grow by
  // the activity since the last call, so they never fall when a queue is named or removed.
  std::vector<center::QueueView> choose(std::vector<center::QueueView> queues, MonoTime now);

 private:
  using View = center::QueueView;
  // The fields that only grow.
  static constexpr std::array<std::uint64_t View::*, 7> kTotals{&View::created,
                                                                &View::done,
                                                                &View::died,
                                                                &View::cancelled,
                                                                &View::failed_attempts,
                                                                &View::timed_out_attempts,
                                                                &View::steps};
  using Counts = std::array<std::uint64_t, kTotals.size()>;
  struct Seen {
    Counts ever{};
    Counts growth{};  // between the last two calls
    double activity = 0;
    double rank = 0;
    bool named = false;
  };

  void look_at(const std::vector<center::QueueView>& queues, MonoTime now);
  void add_to_others(const center::QueueView& queue, center::QueueView& others);

  const std::size_t named_max_;
  std::vector<Seen> seen_;  // by the queue's id
  Counts others_{};
  bool first_call_ = true;
  MonoTime seen_at_{};
};

}  // namespace baton::node
