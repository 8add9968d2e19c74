// EntryRecorder: applies entries to the ledger at once, and passes them to the archive, the feed
// and the auditor at the end of the turn, when their answers have left.
//
// The records are the same as if each had been made right after its entry. A crash loses nothing,
// since the log has the entries. Violations that the auditor finds are only logged: they need a
// person, and stopping the center would not help.
#pragma once

#include <array>
#include <cstddef>
#include <string>
#include <string_view>

#include "center/core/audit/auditor.h"
#include "center/core/ledger.h"
#include "center/service/event_feed.h"
#include "center/storage/archive/archive.h"
#include "common/base/job_gate.h"
#include "common/base/logger.h"
#include "common/base/loop.h"

namespace baton::center {

class EntryRecorder {
 public:
  static constexpr std::size_t kWaitingMax = 8;

  // The referenced objects must outlive this one.
  EntryRecorder(Loop& loop, Logger& logger, Ledger& ledger, Archive& archive, EventFeed& feed);

  // `entry` was decoded from `bytes`. The effects are valid until the next call.
  const Effects& apply(Entry entry, Term term, std::string_view bytes);
  // Records the waiting entries now. Call it before reading the archive, the feed or the auditor.
  void catch_up();

  [[nodiscard]] const Auditor& auditor() const { return auditor_; }

 private:
  struct Waiting {
    Entry entry;
    Term term;
    std::string bytes;
    Effects effects;
    LedgerTimes times;
    WallTime event_time;
  };

  void record(const Waiting& waiting);

  Loop& loop_;
  Logger& logger_;
  Ledger& ledger_;
  Archive& archive_;
  EventFeed& feed_;
  Auditor auditor_;
  std::array<Waiting, kWaitingMax> waiting_;  // Reused, with their memory.
  std::size_t count_ = 0;
  bool posted_ = false;
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
