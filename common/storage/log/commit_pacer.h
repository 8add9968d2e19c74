// CommitPacer decides on which thread a group commit runs.
//
// A commit never waits for company: what arrives during one sync shares the next. It blocks the loop
// only if the loop has nothing else to read, the commit is light and the disk is fast, because then
// waking two threads costs more than it saves. Otherwise it runs on a Worker.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/time.h"

namespace baton {

// The simulator forces the non-adaptive modes to exercise every order of events.
enum class SyncMode : std::uint8_t { kAdaptive, kInline, kWorker, kAlternating };

struct CommitLoad {
  std::uint32_t records = 0;  // tasks and results, or the work in the ledger's commands
  std::size_t bytes = 0;
  bool unread_input = false;
};

class CommitPacer {
 public:
  explicit CommitPacer(SyncMode mode) : mode_(mode) {}

  [[nodiscard]] bool runs_on_worker(const CommitLoad& load) const;
  void finished(Duration took);
  // Has no effect on the modes that the simulator forces.
  void avoid_the_loop() {
    if (mode_ == SyncMode::kAdaptive) mode_ = SyncMode::kWorker;
  }

 private:
  SyncMode mode_;
  Duration last_took_{0};
  bool worker_turn_ = true;
};

}  // namespace baton
