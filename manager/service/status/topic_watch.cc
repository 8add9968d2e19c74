#include "manager/service/status/topic_watch.h"

#include <utility>

namespace baton::manager::warnings {

std::vector<WatchedTopic> TopicWatch::look(std::vector<v1::TopicInfo> topics, MonoTime now) {
  const std::map<std::string, MonoTime> before = std::exchange(since_, {});
  const auto since = [&](const std::string& what) {
    const auto seen = before.find(what);
    return since_[what] = seen == before.end() ? now : seen->second;
  };
  if (!looked_at_ || now - *looked_at_ >= kStill) first_at_ = now;
  looked_at_ = now;
  is_in_doubt_ = false;
  std::vector<WatchedTopic> watched;
  for (v1::TopicInfo& info : topics) {
    WatchedTopic& topic = watched.emplace_back();
    const std::string shard = std::to_string(info.shard()) + ' ';
    // With one copy there is no election to wait for, and the center knows of one that takes too long.
    const v1::ShardInfo& copies = info.shard_info();
    const bool is_certain = info.has_shard_info() &&
                            (copies.copy_size() <= 1 || copies.state() == v1::SHARD_UNAVAILABLE);
    topic.stays_leaderless =
        info.leader().empty() &&
        (now - since(shard + std::to_string(copies.term())) >= kStill || is_certain);
    for (const v1::SubscriptionInfo& one : info.subscription()) {
      if (one.lag() == 0 || one.unfinished() != 0) continue;
      const MonoTime stands = since(shard + one.queue() + ' ' + std::to_string(one.position()));
      const bool is_stalled = now - stands >= (stands == first_at_ ? kStillAtFirst : kStill);
      if (is_stalled) topic.stalled.push_back(one.queue());
      is_in_doubt_ |= !is_stalled && stands == first_at_;
    }
    topic.info = std::move(info);
  }
  return watched;
}

}  // namespace baton::manager::warnings
