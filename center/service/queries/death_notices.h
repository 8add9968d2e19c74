// DeathNotices: tells one worker at a time of each task that has died without a nack.
//
// The ledger keeps a notice until it is confirmed. Only the leader knows who has been given one, so after
// a change of leader a second worker can get a notice that the first has not confirmed yet.
#pragma once

#include <cstddef>
#include <map>
#include <string>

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
  // So many notices of one queue can be with workers at once.
  static constexpr std::size_t kOpenMax = 256;

  // The referenced objects must outlive this one.
  DeathNotices(Loop& loop, LedgerHost& host, EntryProposer& proposer)
      : loop_(loop), host_(host), proposer_(proposer) {}

  void on_query(const v1::DeathNoticeTake& query, const Caller& caller, QueryReply reply);

 private:
  struct Lease {
    std::string queue;
    MonoTime until{};
    int offers = 0;
  };

  void hand_out(const v1::DeathNoticeTake& query, const Caller& caller, QueryReply reply);
  // Returns no task if the queue has no notice that is free.
  TaskId lease_next(const std::string& queue, Millis lease);
  void forget_stale_leases();

  Loop& loop_;
  LedgerHost& host_;
  EntryProposer& proposer_;
  std::map<TaskId, Lease> leases_;
  std::size_t swept_size_ = 0;
};

}  // namespace baton::center
