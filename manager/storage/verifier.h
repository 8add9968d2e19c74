// Verifier checks the closed stretches of one PayloadLog, which open() skips, and tells its Repairer
// what is damaged. It runs on the loop, and reads in small steps, each a job on the Worker.
#pragma once

#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/segments/store.h"
#include "manager/storage/stretch.h"

namespace baton::manager {

class PayloadLog;

// Returns the surviving tasks of a collected stretch that are damaged or missing. Blocks.
std::vector<Offset> damaged_survivors(const Store& store, ShardId shard,
                                      const StretchRecord& stretch);

class Verifier {
 public:
  Verifier(Loop& loop, Worker& worker, const Store& store, PayloadLog& log)
      : loop_(loop), worker_(worker), store_(store), log_(log) {}
  ~Verifier() { loop_.cancel(timer_); }

  // Call it once. Each step schedules the next, until every closed stretch is verified.
  void schedule_step();

 private:
  // The position in a stretch where the next step resumes.
  struct Cursor {
    Lsn lsn;
    Offset offset;
  };
  struct Step {
    std::optional<Cursor> next;   // nullopt when the stretch is done
    std::vector<Offset> damaged;  // tasks found damaged or missing
  };
  void start_step();
  void finish_step(const StretchRecord& was, const Step& step);
  // Runs on the Worker.
  [[nodiscard]] Step verify(ShardId shard, const StretchRecord& stretch, Cursor at) const;

  Loop& loop_;
  Worker& worker_;
  const Store& store_;
  PayloadLog& log_;
  Loop::TimerId timer_ = 0;
  Lsn stretch_{1};  // first batch of the stretch being verified; past the end when done
  std::optional<Cursor> cursor_;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
