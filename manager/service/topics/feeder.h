// Feeder: turns a topic's events into the tasks of one version of a subscription.
//
// It stores them in this manager's own shard, each with a mark that follows the one before. The
// ledger voids those whose mark does not hold, so nothing depends on this being the only feeder.
// Whenever a verdict is bad or missing, it asks the ledger for the position and goes on from there.
// See docs/internals/topics.md, "Marks" and "The feeder".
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
  // The first four arguments must outlive this object. REQUIRES: `queue` has subscribed to `topic`.
  Feeder(const TopicContext& shared, ShardCopy& copy, TopicPolicy& policy, TopicReader& reader,
         const Topic& topic, const std::string& queue);
  ~Feeder() { shared_.context.loop.cancel(timer_); }

  [[nodiscard]] CatalogVersion version() const { return subscription_.version; }
  // Takes the next step, if there is one. Call it when events were committed, and every second or sooner.
  void feed();
  void channel_closed() { position_known_ = false; }
  // Returns false until the ledger has told the position.
  bool describe(v1::SubscriptionInfo& info) const;

 private:
  void query_position();
  void on_position(const v1::ItemPosition& told);
  // Moves the ledger's position over events that are lost or do not match.
  // REQUIRES: no task is in flight, since the command would overtake it and make it void.
  void move_position();
  void on_page(const TopicReader::Page& page);
  void store_tasks(const TopicReader::Page& page);
  // Calls feed() after a pause, which doubles each time until tasks are stored again.
  void back_off(const Status& why = {});

  const TopicContext& shared_;
  ShardCopy& copy_;
  TopicPolicy& policy_;
  TopicReader& reader_;
  const std::string topic_;
  const std::string queue_;
  const Subscription subscription_;
  TopicReader::Wish next_read_;  // `from` is the next offset to look at

  // If true, position_ is where the ledger will stand after the tasks in flight.
  bool position_known_ = false;
  Offset position_;
  std::uint64_t in_flight_ = 0;  // tasks that are stored, and await the ledger's verdict
  std::uint64_t lost_ = 0;       // lost events between position_ and next_read_.from
  std::uint64_t lost_in_ledger_ = 0;
  std::uint64_t room_ = 0;  // how many more tasks the queue may get before room_until_
  MonoTime room_until_{};
  MonoTime move_at_{};  // the earliest time to move over events that do not match
  bool busy_ = false;   // A read, a query or a move is under way.
  Duration pause_{};
  Loop::TimerId timer_ = 0;
  MonoTime warn_at_{};
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
