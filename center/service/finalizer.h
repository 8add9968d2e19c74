// Finalizer: raises the cluster's feature level while it runs.
//
// The level rises when the first entry under the new rules is durable. Managers hear of it only
// then: at once if they are connected, otherwise when they next register.
#pragma once

#include <functional>

#include "center/service/centers.h"
#include "center/service/entry_proposer.h"
#include "center/service/ledger_host.h"
#include "center/service/manager_connections.h"
#include "center/service/time/timekeeper.h"
#include "common/base/status.h"
#include "common/net/reply.h"

namespace baton::center {

// Returns ok if every center is known to run the newest program. An older one would stop at the
// first entry of the newest level.
Status check_center_versions(const v1::CenterPage& centers);

class Finalizer {
 public:
  // The referenced objects must outlive this one.
  Finalizer(LedgerHost& host, EntryProposer& proposer, const Timekeeper& timekeeper,
            ManagerConnections& connections, const Centers& centers, Outbox& outbox)
      : host_(host),
        proposer_(proposer),
        timekeeper_(timekeeper),
        connections_(connections),
        centers_(centers),
        outbox_(outbox) {}

  // Calls `done`, now or later, with ok once the ledger has the newest level, with conflict if an
  // older daemon is connected, or with retry_later if one is reconnecting. REQUIRES: the host is serving.
  void finalize(std::function<void(const Status&)> done);
  // For --finalize: raises the level if every center is known to run the newest program. Managers
  // that copy each other's tasks must run it too. REQUIRES: the host is serving.
  void finalize_if_centers_upgraded();

 private:
  [[nodiscard]] Status check_centers() const;
  void raise_level(std::function<void(const Status&)> done);
  [[nodiscard]] Status check_managers() const;
  void tell_managers(Lsn index);

  LedgerHost& host_;
  EntryProposer& proposer_;
  const Timekeeper& timekeeper_;
  ManagerConnections& connections_;
  const Centers& centers_;
  Outbox& outbox_;
};

}  // namespace baton::center
