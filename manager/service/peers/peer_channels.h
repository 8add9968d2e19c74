// PeerChannels: the connections over which one service forwards requests to other managers. Each is
// dialled when it is first needed.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "common/compat/needs.h"
#include "common/net/request_channel.h"
#include "manager/service/members.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class PeerChannels {
 public:
  // The last two are as in ChannelOptions. The referenced objects must outlive this one.
  PeerChannels(ServiceContext& context, Transport& transport, const ShardLogs& logs,
               const Members& members, std::string what, Duration dead_after = kConnectionDeadAfter)
      : context_(context),
        transport_(transport),
        logs_(logs),
        members_(members),
        what_(std::move(what)),
        dead_after_(dead_after) {}

  // The channel may not be open. Returns null for an unknown manager, and after stop().
  RequestChannel* to(const std::string& name);
  // REQUIRES: the channel to that manager is open.
  [[nodiscard]] bool has_feature(const std::string& name, std::string_view feature) const {
    return links_.at(name).features.has(feature);
  }
  // Closes the connections to managers that have moved or left. Their requests get no answer.
  void on_members();
  void stop();

 private:
  struct Link {
    Address address;
    std::unique_ptr<RequestChannel> channel;
    PeerFeatures features{};
  };

  ServiceContext& context_;
  Transport& transport_;
  const ShardLogs& logs_;
  const Members& members_;
  const std::string what_;
  const Duration dead_after_;
  std::map<std::string, Link> links_;
  bool stopped_ = false;
};

}  // namespace baton::manager
