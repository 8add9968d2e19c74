// HeldTopics: the topics of the catalog, and the copies of them that this manager holds.
//
// Copies opens and closes those like any other. This adds their upkeep, and a TopicLead while one leads.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "manager/service/topics/topic_lead.h"

namespace baton::manager {

class HeldTopics {
 public:
  explicit HeldTopics(TopicContext shared) : shared_(std::move(shared)) {}

  // The copy and its policy must last until closed().
  void opened(ShardCopy& copy, TopicPolicy& policy);
  void closed(ShardId shard);
  void on_change(ShardId shard);
  void on_catalog(const CatalogEntries& entries);
  void channel_closed();
  // Call it a few times a second.
  void review();

  [[nodiscard]] const Topics& catalog() const { return topics_; }
  // Serves a request that has a route, or answers not_leader.
  void serve(const TopicCallPtr& call, TopicDone done);
  // Returns whom this manager's copy hears leading, or "".
  [[nodiscard]] std::string leader_of(ShardId shard) const;
  // Describes the topics that this manager leads.
  [[nodiscard]] std::vector<v1::TopicInfo> led() const;

 private:
  struct Held {
    Held(const TopicContext& shared, ShardCopy& shard_copy, TopicPolicy& its_policy);

    ShardCopy& copy;
    TopicPolicy& policy;
    EntityIndex index;
    TopicUpkeep upkeep;
    std::unique_ptr<TopicLead> leads;
  };

  [[nodiscard]] const Topic* topic_of(ShardId shard) const;
  void follow_term(Held& held);

  const TopicContext shared_;
  Topics topics_;
  std::map<ShardId, const Topic*> by_shard_;
  std::map<ShardId, Held> held_;
  MonoTime review_quiet_at_{};
};

}  // namespace baton::manager
