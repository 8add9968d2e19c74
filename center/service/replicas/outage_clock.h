// OutageClock: tells a new leader how much real time has passed since the ledger's last entry.
//
// That entry may carry another machine's clock, so this center measures by its own: from the moment
// the entry arrived or, if it has restarted since, from a reading that it keeps in its store. Either
// way the result may be too short, but not too long, so no delay ends early.
//
//   'h' log 'r'   the ledger's term u64 | its real time u64
//                 | when: boot u64 | monotonic clock u64 | wall clock u64
#pragma once

#include <optional>

#include "common/base/ids.h"
#include "common/base/job_gate.h"
#include "common/base/machine_time.h"
#include "common/net/node_context.h"
#include "common/storage/leveldb/kv_store.h"

namespace baton::center {

class OutageClock {
 public:
  // What the ledger says after an entry.
  struct Stand {
    Term term;
    Millis real_time{0};
  };

  // The referenced objects must outlive this one.
  OutageClock(const NodeContext& context, KvStore& store) : context_(context), store_(store) {}

  // Reads what an earlier process has kept. Blocks.
  Status load();
  // Call it after each entry. `arrived` is when the log last grew, if it has in this process.
  void keep(Stand ledger, std::optional<MonoTime> arrived);
  [[nodiscard]] Millis away(Stand ledger, std::optional<MonoTime> arrived) const;

 private:
  struct Reading {
    Stand ledger;
    MachineTime at;
  };
  [[nodiscard]] MachineTime machine_time(MonoTime at) const;

  const NodeContext& context_;
  KvStore& store_;
  std::optional<Reading> loaded_;
  Term kept_term_;
  MonoTime kept_for_;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
