// TopicRouter: brings a request to its topic's leader, which is this manager or another.
//
// It needs no center for that, but asks the holders of the copies in turn. It has connections of its
// own, so that no fetch of a payload waits behind a page of events. If one holder cannot be reached, the
// others are asked to relay the request to it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "manager/service/peers/peer_channels.h"
#include "manager/service/topics/held_topics.h"

namespace baton::manager {

class TopicRouter {
 public:
  // The referenced objects must outlive this one.
  TopicRouter(ServiceContext& context, Transport& transport, const ShardLogs& logs,
              const Members& members, HeldTopics& held)
      : context_(context),
        logs_(logs),
        members_(members),
        held_(held),
        channels_(context, transport, logs, members, "topics") {}

  // Calls `done` within the request's timeout, perhaps inside the call. The answer is unavailable if
  // no leader is found within `patience`. REQUIRES: the request has a route and a timeout.
  void route(TopicCallPtr call, Duration patience, TopicDone done);
  // Passes the request of another manager on to the leader that this one's copy hears, and to no other.
  void relay(TopicCallPtr call, TopicDone done);
  // Closes the connections to managers that have moved or left.
  void on_members();
  void stop();

 private:
  struct Routing {
    TopicCallPtr call;
    TopicDone done;  // null once it is answered
    MonoTime give_up_at;
    Loop::TimerId timer = 0;
    std::set<std::string> tried{};  // in this round
    std::string why{};              // as a leader has told it
    Duration pause{};               // before the last round
    bool is_relay = false;
    bool asks_for_relay = false;

    [[nodiscard]] ShardId shard() const { return ShardId(call->request.route().shard()); }
  };
  using RoutingPtr = std::shared_ptr<Routing>;

  [[nodiscard]] std::string next_to_ask(const Routing& routing) const;
  void start(const RoutingPtr& routing);
  void try_next(const RoutingPtr& routing);
  void forward(const RoutingPtr& routing, const std::string& name);
  void on_reply(const RoutingPtr& routing, const std::string& name, TopicReply reply);
  void finish(Routing& routing, TopicReply reply);

  ServiceContext& context_;
  const ShardLogs& logs_;
  const Members& members_;
  HeldTopics& held_;
  PeerChannels channels_;
  std::map<ShardId, std::string> answered_last_;
  bool stopped_ = false;
};

}  // namespace baton::manager
