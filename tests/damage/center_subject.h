// A center's directory with a known ledger: a snapshot, several archive segments, table files, a log.
#pragma once

#include <cstdint>
#include <string>

#include "common/base/ids.h"
#include "tests/damage/sweep.h"

namespace baton::damage {

class CenterSubject final : public Subject {
 public:
  explicit CenterSubject(Batches batches = Batches::kInSegments);

  [[nodiscard]] const DamagedDisk& disk() const override { return disk_; }
  Verdict judge(const sim::SimDisk& damaged) override;
  Examined examine(const sim::SimDisk& damaged) override;
  // Returns the last entry of the log that examine() has read most recently.
  [[nodiscard]] Lsn last_examined() const { return last_examined_; }

 private:
  class Life;
  class Story;

  DamagedDisk disk_;
  Lsn acknowledged_;   // The last acknowledged entry.
  std::string right_;  // The undamaged ledger, as text.
  Lsn last_examined_;
};

}  // namespace baton::damage
