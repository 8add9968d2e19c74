// ListQueries: answers a client's read-only queries that are not about one task (lists, a queue's
// details, status) from the current state of the ledger.
#pragma once

#include <string>

#include "proto/center.pb.h"

#include "center/service/centers.h"
#include "center/service/ledger_host.h"
#include "center/service/manager_connections.h"
#include "center/service/time/manager_liveness.h"
#include "center/service/workers/worker_profiles.h"
#include "common/access/gate.h"
#include "common/base/loop.h"

namespace baton::center {

class ListQueries {
 public:
  // The referenced objects must outlive this one.
  ListQueries(const Loop& loop, const LedgerHost& host, const ManagerLiveness& liveness,
              const ManagerConnections& connections, const Centers& centers,
              const WorkerProfiles& profiles)
      : loop_(loop),
        host_(host),
        liveness_(liveness),
        connections_(connections),
        centers_(centers),
        profiles_(profiles) {}

  // Any other kind of query gets invalid_argument. Lists have only what the caller may see.
  void fill(const v1::Query& query, const Caller& caller, v1::Answer& answer) const;
  // Only a `caller` who may look at the queue learns why it has stalled.
  void show_queue(const std::string& queue, v1::Answer& answer,
                  const Caller* caller = nullptr) const;
  void show_agent(const std::string& name, v1::Answer& answer) const;

 private:
  void list_tasks(const v1::TaskList& query, const Caller& caller, v1::Answer& answer) const;
  void list_consumers(const v1::ConsumerList& query, const Caller& caller,
                      v1::Answer& answer) const;
  void list_queues(const v1::QueueList& query, const Caller& caller, v1::Answer& answer) const;
  void show_past(const v1::PastShow& query, v1::Answer& answer) const;
  void list_managers(v1::Answer& answer) const;
  void center_status(v1::Answer& answer) const;
  void audit_status(v1::Answer& answer) const;
  [[nodiscard]] const Ledger& ledger() const { return host_.ledger(); }

  const Loop& loop_;
  const LedgerHost& host_;
  const ManagerLiveness& liveness_;
  const ManagerConnections& connections_;
  const Centers& centers_;
  const WorkerProfiles& profiles_;
};

}  // namespace baton::center
