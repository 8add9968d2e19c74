#include "manager/service/topics/held_topics.h"

#include <utility>

namespace baton::manager {

constexpr Duration kReviewQuietEvery = std::chrono::seconds(1);

HeldTopics::Held::Held(const TopicContext& shared, ShardCopy& shard_copy, TopicPolicy& its_policy)
    : copy(shard_copy),
      policy(its_policy),
      index(shared.logs.context().worker, shared.logs.store(), copy.shard()),
      upkeep(shared, copy.log(), index) {}

void HeldTopics::opened(ShardCopy& copy, TopicPolicy& policy) {
  held_.try_emplace(copy.shard(), shared_, copy, policy);
}

void HeldTopics::closed(ShardId shard) {
  const auto held = held_.extract(shard);
  if (held.mapped().leads) held.mapped().leads->end();
}

const Topic* HeldTopics::topic_of(ShardId shard) const {
  const auto found = by_shard_.find(shard);
  return found == by_shard_.end() ? nullptr : found->second;
}

void HeldTopics::follow_term(Held& held) {
  if (held.leads && held.leads->term() != held.policy.term())
    std::exchange(held.leads, nullptr)->end();
  if (held.leads || !held.policy.term()) return;
  held.leads =
      std::make_unique<TopicLead>(shared_, held.copy, held.policy, held.index, held.upkeep);
}

void HeldTopics::on_change(ShardId shard) {
  Held& held = held_.at(shard);
  follow_term(held);
  if (held.leads) held.leads->on_change();
}

void HeldTopics::on_catalog(const CatalogEntries& entries) {
  topics_ = read_topics(entries);
  by_shard_.clear();
  for (const auto& [name, topic] : topics_) by_shard_[topic.shard] = &topic;
  review_quiet_at_ = {};
  review();
}

void HeldTopics::channel_closed() {
  for (const auto& [shard, held] : held_) {
    if (held.leads) held.leads->channel_closed();
  }
}

void HeldTopics::review() {
  const bool includes_quiet = shared_.now() >= review_quiet_at_;
  if (includes_quiet) review_quiet_at_ = shared_.now() + kReviewQuietEvery;
  for (auto& [shard, held] : held_) {
    if (!includes_quiet && held.copy.group().is_quiet()) continue;
    const Topic* topic = topic_of(shard);
    // After a restore, the id may have gone to another topic.
    if (topic != nullptr && !held.policy.is_placed()) topic = nullptr;
    if (topic != nullptr && topic->settings.compact()) held.upkeep.set_compact();
    if (held.copy.group().is_level() && held.copy.log().durable_lsn() == held.copy.group().usable())
      held.upkeep.note_log_is_level();
    follow_term(held);
    held.upkeep.go_on();
    if (held.leads) held.leads->review(topic);
  }
}

void HeldTopics::serve(const TopicCallPtr& call, TopicDone done) {
  const auto held = held_.find(ShardId(call->request.route().shard()));
  if (held != held_.end()) follow_term(held->second);
  if (held == held_.end() || !held->second.leads) return done(Status(ErrorCode::kNotLeader, ""));
  held->second.leads->serve(call, std::move(done));
}

std::string HeldTopics::leader_of(ShardId shard) const {
  const auto held = held_.find(shard);
  return held == held_.end() ? "" : held->second.copy.group().leader_name();
}

std::vector<v1::TopicInfo> HeldTopics::led() const {
  std::vector<v1::TopicInfo> led;
  for (const auto& [shard, held] : held_) {
    const Topic* topic = topic_of(shard);
    if (topic == nullptr || !held.leads) continue;
    held.leads->describe(led.emplace_back(), /*subscriptions=*/true);
    led.back().set_name(topic->name);
  }
  return led;
}

}  // namespace baton::manager
