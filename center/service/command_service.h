// CommandService: checks the commands of managers, proposes them, and answers with their outcomes
// once their entry is applied.
#pragma once

#include <cstddef>
#include <string>
#include <utility>

#include "proto/center.pb.h"

#include "center/service/center_metrics.h"
#include "center/service/change_order.h"
#include "center/service/cluster_room.h"
#include "center/service/entry_proposer.h"
#include "center/service/idle_polls.h"
#include "center/service/manager_connections.h"
#include "center/service/pushes.h"
#include "center/service/time/idle_heartbeats.h"
#include "common/net/reply.h"

namespace baton::center {

class CommandService {
 public:
  // Managers must wait for outcomes. A connection with more unanswered bytes than this is closed.
  static constexpr std::size_t kUnansweredBytesMax = std::size_t{64} << 20;

  // The referenced objects must outlive this one.
  CommandService(const Ledger& ledger, ManagerConnections& connections, EntryProposer& proposer,
                 ChangeOrder& order, IdleHeartbeats& idle, IdlePolls& polls, Pushes& pushes,
                 Gate& access, ClusterRoom& room, CenterMetrics& metrics)
      : ledger_(ledger),
        connections_(connections),
        proposer_(proposer),
        order_(order),
        idle_(idle),
        polls_(polls),
        pushes_(pushes),
        access_(access),
        room_(room),
        metrics_(metrics) {}

  // `bytes` is the encoded size of the request.
  void on_commands(v1::ChannelCommands&& request, std::size_t bytes,
                   Reply<v1::ChannelOutcomes> reply);
  // Refuses a request as a whole.
  void refuse(const Status& status, Reply<v1::ChannelOutcomes> reply) const;
  // Sends the outcomes and pushes of an applied entry.
  void answer_entry(const MergedEntry& merged, Lsn index, const Effects& effects);

  // While `why` is not empty, reports of new tasks get retry_later with that message. All other
  // commands pass, so that an ack is never refused for lack of disk space.
  void set_disk_low(std::string why) { disk_low_ = std::move(why); }

 private:
  [[nodiscard]] Status admit(const ManagerConnection& connection, Incarnation incarnation,
                             const v1::Command& command);
  void answer_share(const MergedEntry::Share& share, Lsn index, const BatchEffects& effects);
  void answer_frame(CommandFrame& frame) const;

  const Ledger& ledger_;
  ManagerConnections& connections_;
  EntryProposer& proposer_;
  ChangeOrder& order_;
  IdleHeartbeats& idle_;
  IdlePolls& polls_;
  Pushes& pushes_;
  Gate& access_;
  ClusterRoom& room_;
  CenterMetrics& metrics_;
  std::string disk_low_;
};

}  // namespace baton::center
