// DeathNotices: tells one worker at a time of each task that has died without a nack.
//
// The ledger keeps a notice until it is confirmed. Only the leader knows who has been given one, so after
// a change of leader a second worker can get a notice that the first has not confirmed yet.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "proto/broker.pb.h"

#include "center/service/entry_proposer.h"
#include "center/service/ledger_host.h"
#include "center/service/queries/query_reply.h"
#include "common/access/gate.h"

namespace baton::center {

class DeathNotices {
 public:
  static constexpr Millis kLeaseDefault = std::chrono::seconds(90);
  // A notice is then dropped, because it may be what crashes the workers.
  static constexpr int kOffersMax = 10;
  // A request looks at so many notices of a queue, which bounds its cost.
  static constexpr std::size_t kOpenMax = 256;

  // The referenced objects must outlive this one.
  DeathNotices(Loop& loop, Logger& logger, LedgerHost& host, EntryProposer& proposer)
      : loop_(loop), logger_(logger), host_(host), proposer_(proposer) {}

  void on_query(const v1::DeathNoticeTake& query, const Caller& caller, QueryReply reply);
  void on_applied(const Effects& effects);

 private:
  struct Lease {
    MonoTime until{};
    int offers = 0;
  };

  // Returns true if the task has a notice, and the caller may consume from its queue.
  [[nodiscard]] bool may_take(TaskId task, const Caller& caller) const;
  void hand_out(const v1::DeathNoticeTake& query, const Caller& caller, QueryReply reply);
  // Returns no task if the queue has no notice that is free.
  TaskId lease_next(const std::string& queue, const std::vector<std::string>& types, Millis lease);

  Loop& loop_;
  Logger& logger_;
  LedgerHost& host_;
  EntryProposer& proposer_;
  std::map<TaskId, Lease> leases_;
  std::size_t handed_out_ =
      0;  // Chooses the first queue to look at, so that the queues take turns.
};

}  // namespace baton::center
