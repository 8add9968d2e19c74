// OutageClock: tells a new leader how much real time has passed since the ledger's last entry.
//
// That entry may carry another machine's clock, so this center measures by its own: from the moment
// the entry arrived or, if it has restarted since, from a reading that it keeps in its store. Either
// way the result may be too short, but not too long, so no delay ends early.
//
//   'h' log 'r'   the ledger's real time u64 | when: boot u64 | monotonic clock u64 | wall clock u64
#pragma once

#include <optional>

#include "common/base/job_gate.h"
#include "common/base/machine_time.h"
#include "common/net/node_context.h"
#include "common/raft/raft_group.h"

namespace baton::center {

class OutageClock {
 public:
  // The referenced objects must outlive this one.
  OutageClock(const NodeContext& context, KvStore& store, const RaftGroup& group)
      : context_(context), store_(store), group_(group) {}

  // Reads what an earlier process has kept. Blocks.
  Status load();
  // Call it now and then, with Ledger::real_time().
  void keep(Millis real_time);
  // Returns nothing if all entries are this center's, for which the ledger knows the answer.
  [[nodiscard]] std::optional<Millis> away(Millis real_time) const;

 private:
  struct Reading {
    Millis real_time{0};
    MachineTime at;
  };
  [[nodiscard]] MachineTime machine_time(MonoTime at) const;

  const NodeContext& context_;
  KvStore& store_;
  const RaftGroup& group_;
  std::optional<Reading> loaded_;
  std::optional<MonoTime> kept_for_;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
