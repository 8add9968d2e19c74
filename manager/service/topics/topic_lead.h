// TopicLead: all that a manager does for a topic in one term in which its copy leads.
//
// A new term begins with a new one, which reads the deduplication and the entities from the log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "manager/service/topics/feeder.h"
#include "manager/service/topics/retention.h"
#include "manager/service/topics/topic_catalog.h"
#include "manager/service/topics/topic_reader.h"
#include "manager/service/topics/topic_writer.h"

namespace baton::manager {

class TopicLead {
 public:
  // The referenced objects must outlive this one.
  TopicLead(const TopicContext& shared, ShardCopy& copy, TopicPolicy& policy, EntityIndex& index,
            TopicUpkeep& upkeep);

  [[nodiscard]] Term term() const { return term_; }
  // Serves a publish, read, get or show.
  void serve(const TopicCallPtr& call, TopicDone done);
  // Call it whenever the copy has changed.
  void on_change();
  // Call it every second or sooner, and when the catalog has changed. `topic` is null if that lacks it.
  void review(const Topic* topic);
  void channel_closed();
  // Answers what is open. Call it before the object is destroyed, unless the manager is.
  void end();
  // Sets what the leader knows, and with `subscriptions` also how far those are.
  void describe(v1::TopicInfo& info, bool subscriptions) const;

 private:
  struct Open {
    TopicDone done;
    bool publishes = false;
  };

  const TopicContext& shared_;
  ShardCopy& copy_;
  TopicPolicy& policy_;
  TopicUpkeep& upkeep_;
  const Term term_ = policy_.term();
  Offset end_ = copy_.log().next_offset();  // as readers and feeders last heard
  bool compact_ = false;
  Entities entities_;
  TopicWriter writer_{shared_, copy_, policy_, entities_};
  TopicReader reader_{shared_, copy_, entities_};
  Retention retention_{shared_, copy_, upkeep_};
  std::map<std::string, Feeder> feeders_;  // by queue
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_open_ = 0;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
