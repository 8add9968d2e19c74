// PastKeeper: keeps a timeline of the cluster, and of each of the most active queues.
//
// An entry costs time only for the queues that it touches, and memory is bounded: about 3 MB. A queue's
// activity is the number of its transitions, which halves every ten minutes. Once all places are taken,
// a queue gets that of a removed one, or of one that is less than half as active. Its timeline begins
// then.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "center/core/ledger.h"
#include "center/service/figures/timeline.h"

namespace baton::center {

class PastKeeper {
 public:
  static constexpr std::size_t kQueuesMax = 100;
  // With this many queues waiting for a place, the less active half is forgotten.
  static constexpr std::size_t kRivalsMax = 4096;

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
  [[nodiscard]] std::size_t rivals() const { return rivals_.size(); }

 private:
  struct Activity {
    double value = 0;
    std::int64_t step = 0;  // of the hour's scale, at which `value` holds

    // Lets the value decay until the step `now`, and returns it.
    double& at(std::int64_t now);
  };
  struct Kept {
    Activity activity;
    Timeline timeline{};
  };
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
  Kept* find_place(QueueId queue, std::uint64_t transitions);
  bool make_room(double activity);
  void thin_out_rivals();

  const Ledger& ledger_;
  MonoTime started_{};
  Millis now_{0};  // since `started_`
  std::int64_t step_ = 0;
  Timeline cluster_;
  // The ledger has no sum of blocked tasks.
  std::vector<std::uint64_t> blocked_in_;  // by queue id
  std::uint64_t blocked_ = 0;
  std::map<QueueId, Kept> kept_;
  std::map<QueueId, Activity> rivals_;
  // The least activity among `kept_` when it was last looked for in this step. It spares most searches.
  double least_ = 0;
};

}  // namespace baton::center
