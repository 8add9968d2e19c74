// MemoryWatch: measures this center's memory, and says when its state changes.
//
// It measures once a second, and after every few thousand new tasks, so that a fast producer cannot
// fill the memory between two measurements. It only reads the ledger, which knows nothing of memory.
//
// It gives free memory back to the kernel near the maximum, and whenever the ledger has halved.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "proto/broker.pb.h"

#include "center/core/ledger.h"
#include "center/service/memory/holdings.h"
#include "center/service/memory/memory_gauge.h"
#include "center/service/memory/memory_probe.h"
#include "common/base/logger.h"
#include "common/base/loop.h"

namespace baton::center {

class MemoryWatch {
 public:
  // Without `max`, it is a share of the probe's limit. The referenced objects must outlive this one.
  MemoryWatch(const Loop& loop, Logger& logger, const std::string& name, MemoryProbe probe,
              std::optional<std::uint64_t> max);

  // Call it once a second, except while a second ledger is being loaded.
  void tick(const Ledger& ledger);
  // Call it after each entry. Returns true if it has measured.
  bool on_entry(const Ledger& ledger);

  // Its `max_bytes` is 0 if there is no maximum.
  [[nodiscard]] const v1::CenterMemory& last() const { return last_; }

 private:
  void read_limit();
  void trim_if_halved(const Ledger& ledger);
  void measure(const Ledger& ledger, std::size_t queues_to_count);
  void log_change(v1::MemoryState before) const;

  const Loop& loop_;
  Logger& logger_;
  const MemoryProbe probe_;
  const std::optional<std::uint64_t> max_;
  HoldingsCounter holdings_;
  MemoryGauge gauge_;
  v1::CenterMemory last_;
  std::uint64_t limit_ = 0;
  std::uint64_t ticks_ = 0;
  std::uint64_t created_ = 0;      // The ledger's count of tasks at the last measurement.
  std::uint64_t ledger_peak_ = 0;  // Its largest size in bytes since it has last halved.
  MonoTime next_trim_{};
};

}  // namespace baton::center
