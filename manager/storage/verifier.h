// Verifier checks the checksums of one PayloadLog, and tells its Repairer what is damaged. It runs
// on the loop, and reads in small steps, each a job on the Worker.
//
// The first pass is quick, and covers the closed stretches, which open() skips. A copy is then
// scrubbed: further passes cover its whole log, at the pace at which scrub() is called.
#pragma once

#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/storage/segments/store.h"
#include "manager/storage/local_log.h"

namespace baton::manager {

struct Damage {
  std::vector<Offset> tasks;
  std::vector<ResultRecordId> results;
  bool in_batch = false;  // A batch is damaged, although all its tasks may be readable.
};
// Returns the survivors of a collected stretch that are damaged or missing. Blocks.
Damage damaged_survivors(const Store& store, ShardId shard, const StretchRecord& stretch);

class Verifier {
 public:
  using OnDamage = std::function<void(Lsn stretch, const Damage&)>;
  Verifier(Loop& loop, Worker& worker, const Store& store, const LocalLog& log, OnDamage on_damage)
      : loop_(loop), worker_(worker), store_(store), log_(log), on_damage_(std::move(on_damage)) {}
  ~Verifier() { loop_.cancel(timer_); }

  // Begins the first pass, in which each step schedules the next. Call it once.
  void schedule_step();
  // Starts a step of a later pass, which reads about 1 MiB of batches or one stretch's survivors.
  // Returns false if no step is due. REQUIRES: the log is a copy.
  bool scrub();

 private:
  // The position in a stretch where the next step resumes.
  struct Cursor {
    Lsn lsn;
    Offset offset;
  };
  struct Step {
    std::optional<Cursor> next;  // nullopt when the stretch is done
    Damage damage;
  };
  void start_step(const StretchRecord& stretch);
  void finish_step(const StretchRecord& was, const Step& step);
  // Runs on the Worker.
  [[nodiscard]] Step verify(ShardId shard, const StretchRecord& stretch, Cursor at,
                            bool scrubs) const;

  Loop& loop_;
  Worker& worker_;
  const Store& store_;
  const LocalLog& log_;
  const OnDamage on_damage_;
  Loop::TimerId timer_ = 0;
  Lsn stretch_{1};  // first batch of the stretch being verified; past the end when done
  std::optional<Cursor> cursor_;
  bool scrubs_ = false;  // The first pass is over.
  bool reading_ = false;
  Lsn pass_end_;  // A pass leaves later batches to the next, or it might never end.
  MonoTime next_pass_at_{};
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
