// ActService: forwards an operator's action on a list of tasks to the ledger.
//
// The ledger decides about each task separately. A confirmed task may not have been reported yet,
// so the service retries unknown tasks until the request times out or their shard turns out not to
// contain them.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "proto/broker.pb.h"
#include "proto/center.pb.h"

#include "common/base/ledger_values.h"
#include "common/net/reply.h"
#include "manager/service/center/center_link.h"
#include "manager/service/peers/peer_links.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class ActService {
 public:
  // `registered` returns whether the center currently accepts this manager's commands.
  ActService(ServiceContext& context, ShardLogs& logs, PeerLinks& peers, CenterLink& link,
             std::function<bool()> registered)
      : context_(context),
        logs_(logs),
        peers_(peers),
        link_(link),
        registered_(std::move(registered)) {}

  // Returns an error only for a malformed request (see common/net/reply.h).
  Status on_act(const v1::Act& request, Reply<v1::Acted> reply);
  // Makes all retries and new requests fail as unavailable.
  void drain() { draining_ = true; }

 private:
  struct Acting {
    Reply<v1::Acted> reply;
    ActOn act;
    v1::ChangeStamp stamp;
    std::uint64_t revision = 0;        // Set if the center found the stamp too old.
    std::vector<v1::ActedItem> items;  // One outcome per task.
    std::vector<std::size_t> open;     // Indexes of the tasks without a final outcome.
    bool asked_peers = false;
    std::set<TaskId> missing;  // Tasks that a peer did not find in its shard.
    std::set<TaskId> judged;   // The value of `missing` when the ledger was last asked.
    MonoTime deadline{};
    Duration pause{};
  };
  using ActingPtr = std::shared_ptr<Acting>;

  [[nodiscard]] static Status check(const v1::Act& act);
  void act(const ActingPtr& acting);
  void on_outcome(const ActingPtr& acting, const Status& status,
                  const v1::ChannelOutcomes& outcomes);
  void settle_missing(Acting& acting) const;
  void ask_peers(const ActingPtr& acting);
  static void fail_open(Acting& acting, const Status& why);
  static void answer(const Acting& acting);

  ServiceContext& context_;
  ShardLogs& logs_;
  PeerLinks& peers_;
  CenterLink& link_;
  const std::function<bool()> registered_;
  bool draining_ = false;
};

}  // namespace baton::manager
