// Retention: moves a topic's bounds, by entries of its own log, in one term of its leader.
//
// Age goes by the earlier of the cluster's middle clocks, and counts only while the center tells that.
#pragma once

#include <cstdint>
#include <utility>

#include "proto/topics.pb.h"

#include "manager/service/copies/shard_copy.h"
#include "manager/service/topics/topic_upkeep.h"

namespace baton::manager {

class Retention {
 public:
  // The referenced objects must outlive this one.
  Retention(const TopicContext& shared, ShardCopy& copy, const TopicUpkeep& upkeep)
      : shared_(shared), copy_(copy), upkeep_(upkeep) {}

  // Call it every second or sooner, while the settings are current and the copy takes entries.
  void go_on(const v1::TopicSettings& settings);

 private:
  void close_stretch_if_idle();
  void keep_age(Millis age, WallTime now);
  void keep_bytes(std::uint64_t bytes);
  void cut_within(Offset from, Offset to, double share_kept);
  void expire_tombstones(WallTime now);
  void raise(TopicBounds wanted);

  const TopicContext& shared_;
  ShardCopy& copy_;
  const TopicUpkeep& upkeep_;
  int busy_ = 0;  // reads and entries under way
  TopicBounds appended_;
  MonoTime next_at_{};
  MonoTime age_at_{};
  TimedOffset oldest_;                        // as last found
  std::pair<Offset, std::uint64_t> weighed_;  // the end and the limit at the last look at the bytes
  MonoTime close_at_ = shared_.now() + shared_.tombstone_step();
  MonoTime close_for_garbage_at_{};
  MonoTime expire_at_{};
  Offset end_;          // of the log, as last seen
  MonoTime idle_at_{};  // if it still ends there
  JobGate gate_;        // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
