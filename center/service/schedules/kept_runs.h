// KeptRuns: counts the runs of schedules that their queues keep, for the metrics.
//
// The ledger has no index of names, so one pass over its tasks counts for all schedules. A pass begins
// only when the metrics are read, and pauses after each page. Until it ends, the last counts stand.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "center/core/ledger.h"
#include "center/service/schedules/schedule_figures.h"
#include "common/base/loop.h"

namespace baton::center {

class KeptRuns {
 public:
  KeptRuns(Loop& loop, const Ledger& ledger) : loop_(loop), ledger_(ledger) {}
  ~KeptRuns() { stop(); }
  KeptRuns(const KeptRuns&) = delete;
  KeptRuns& operator=(const KeptRuns&) = delete;

  // Begins a pass for these schedules unless one is under way, and fills in the known counts.
  void fill(std::vector<ScheduleFigures::Row>& rows);
  void stop() { loop_.cancel(std::exchange(timer_, 0)); }

 private:
  using Counts = std::map<std::pair<std::string, std::string>, std::uint64_t>;  // by name and queue

  void count_page(const std::string& cursor);

  Loop& loop_;
  const Ledger& ledger_;
  Counts counting_;
  Counts counted_;
  Loop::TimerId timer_ = 0;  // Set during a pass.
};

}  // namespace baton::center
