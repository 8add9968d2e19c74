// CatalogWrites: proposes the writes that managers ask for, and answers each once every manager that
// is up has it in its copy, or after a second.
//
// When a term begins, the managers take some seconds to come back, and go on routing meanwhile. A new
// exchange, queue or binding of AMQP then also waits for those that were up, and for longer.
#pragma once

#include <list>
#include <map>
#include <set>

#include "proto/center.pb.h"

#include "center/service/change_order.h"
#include "center/service/cluster_room.h"
#include "center/service/entry_proposer.h"
#include "center/service/queries/query_reply.h"
#include "center/service/shards/shard_service.h"
#include "common/base/job_gate.h"

namespace baton::center {

class CatalogWrites {
 public:
  static constexpr Millis kSpreadMax = std::chrono::seconds(1);
  static constexpr Millis kSpreadMaxAfterStart = std::chrono::seconds(5);

  // The referenced objects must outlive this one.
  CatalogWrites(Loop& loop, const LedgerHost& host, EntryProposer& proposer, ChangeOrder& order,
                const ShardService& shards, ClusterRoom& room)
      : loop_(loop),
        host_(host),
        proposer_(proposer),
        order_(order),
        shards_(shards),
        room_(room) {}

  // Call this when a term begins.
  void start();
  void write(const v1::CatalogWrite& request, QueryReply reply);
  void on_beat(Incarnation manager, CatalogVersion copied);

 private:
  struct Spreading {
    CatalogVersion version = 0;
    MonoTime until;
    QueryReply reply;
    std::set<Incarnation> returning{};  // It waits for these too, even if they count as down.
  };

  void await_spread(QueryReply reply, bool declares);
  void answer_spread();

  Loop& loop_;
  const LedgerHost& host_;
  EntryProposer& proposer_;
  ChangeOrder& order_;
  const ShardService& shards_;
  ClusterRoom& room_;
  MonoTime started_at_{};
  std::set<Incarnation> returning_;  // They were up before the start, and have no current copy yet.
  std::list<Spreading> spreading_;   // Oldest first.
  std::map<Incarnation, CatalogVersion> copied_;  // Kept only while something spreads.
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
