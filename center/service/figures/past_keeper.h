// PastKeeper: keeps a timeline of the cluster, and of each of the most active queues.
//
// An entry costs time only for the queues that it touches, and memory is bounded: about 3 MB. A queue's
// activity is the number of its transitions, and its timeline begins when it gets a place (places.h).
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "center/core/ledger.h"
#include "center/service/figures/places.h"
#include "center/service/figures/timeline.h"

namespace baton::center {

class PastKeeper {
 public:
  static constexpr std::size_t kQueuesMax = 100;
  static constexpr std::size_t kRivalsMax = Places<QueueId, Timeline>::kRivalsMax;

  // The ledger must outlive this object.
  explicit PastKeeper(const Ledger& ledger) : ledger_(ledger) {}

  // Forgets everything. The tasks that wait or run count as activity, so a stuck queue has a past too.
  void start(MonoTime now);
  // REQUIRES: start() was called, and `effects` are those of the ledger's last entry.
  void add(const Effects& effects, MonoTime now);

  // Returns the past of a queue, or for an unset id of the cluster, but leaves `end` unset. It has no
  // steps if the queue has no place, or is nullopt.
  [[nodiscard]] client::Past read(std::optional<QueueId> queue, client::PastSpan span,
                                  MonoTime now) const;
  [[nodiscard]] std::size_t rivals() const { return places_.rivals().size(); }

 private:
  // Consecutive transitions of one queue.
  struct News {
    QueueId queue{};
    client::PastStep counts{};
    std::uint64_t transitions = 0;
  };

  void set_time(MonoTime now);
  void count(const Transition& step, QueueId queue, std::uint32_t tasks, bool failed, News& news);
  void note_blocked(QueueId queue, std::uint64_t tasks);
  void record(const News& news);

  const Ledger& ledger_;
  MonoTime started_{};
  Millis now_{0};  // since `started_`
  Timeline cluster_;
  // The ledger has no sum of blocked tasks.
  std::vector<std::uint64_t> blocked_in_;  // by queue id
  std::uint64_t blocked_ = 0;
  Places<QueueId, Timeline> places_{kQueuesMax};
};

}  // namespace baton::center
