// Feeder: turns a topic's events into the tasks of one version of a subscription.
//
// It stores them in this manager's own shard, each with a mark that follows the one before. The
// ledger voids those whose mark does not hold, so nothing depends on this being the only feeder.
// Whenever a verdict is bad or missing, it asks the ledger for the position and goes on from there.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "proto/topics.pb.h"

#include "manager/service/copies/topic_policy.h"
#include "manager/service/topics/topic_catalog.h"
#include "manager/service/topics/topic_reader.h"

namespace baton::manager {

// Sets the lag, and counts as lost what retention has dropped before the subscription has noticed.
void add_lag(Offset first, Offset end, v1::SubscriptionInfo& info);

class Feeder {
 public:
  // The first four must outlive this object.
  Feeder(const TopicContext& shared, ShardCopy& copy, TopicPolicy& policy, TopicReader& reader,
         const Topic& topic, const std::string& queue);
  ~Feeder() { shared_.context.loop.cancel(timer_); }

  [[nodiscard]] CatalogVersion version() const { return subscription_.version; }
  // Call it when events were committed, and a few times a second.
  void go_on();
  void channel_closed() { in_step_ = false; }
  // Returns false until the ledger has told the position.
  bool describe(v1::SubscriptionInfo& info) const;

 private:
  void ask();
  void on_position(const v1::ItemPosition& told);
  void move();
  void on_page(const TopicReader::Page& page);
  void store(const TopicReader::Page& page);
  void pause(const Status& why = {});

  const TopicContext& shared_;
  ShardCopy& copy_;
  TopicPolicy& policy_;
  TopicReader& reader_;
  const std::string topic_;
  const std::string queue_;
  const Subscription subscription_;
  TopicReader::Wish wish_;  // `from` is the next offset to look at

  bool in_step_ = false;  // `position_` is where the ledger will stand after the tasks in flight
  Offset position_;
  std::uint64_t in_flight_ = 0;
  std::uint64_t lost_ = 0;  // between position_ and wish_.from
  std::uint64_t lost_told_ = 0;
  std::uint64_t room_ = 0;  // in the queue
  MonoTime room_until_{};
  MonoTime move_at_{};
  bool busy_ = false;
  Duration pause_{};
  Loop::TimerId timer_ = 0;
  MonoTime warn_at_{};
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
