// LocalLog: a ReplicatedLog with a single voter, stored on the local disk.
//
// Each entry is one BatchLog batch: the lsn is its index and the epoch its term. Entries proposed
// during a sync share the next one. Opening the log starts a new, synced term. Snapshots are files
// next to the store. A key in the store names the current one, and is updated in the same write
// that truncates the log.
//
// Like a log with several voters, it delivers only committed entries and may lose leadership. Here
// that happens only on a failure, which ends the process.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/log/replicated_log.h"
#include "common/log/snapshot_file.h"
#include "common/log/snapshot_place.h"
#include "common/storage/files/durable_env.h"
#include "common/storage/log/batch_log.h"
#include "common/storage/segments/store.h"

namespace baton {

class LocalLog final : public ReplicatedLog {
 public:
  struct Options {
    std::string snapshot_directory;  // created if missing; holds only this log's snapshots
    // Replaced snapshots are moved here, under the same name, before save_snapshot completes. The
    // caller must remove them, and a crash may lose one. If empty, they are deleted instead.
    std::string replaced_directory;
    SyncMode sync_mode = SyncMode::kAdaptive;
    std::size_t segment_bytes = BatchLog::Options().checkpoint_bytes;
    LogWorkers workers;
  };

  // Opens the log in `store` and raises the term. Returns data_loss, naming the entry, if one is
  // missing or damaged. Blocks. Reference arguments must outlive the log.
  static Result<std::unique_ptr<LocalLog>> open(Loop& loop, Worker& worker, DurableEnv& env,
                                                Store& store, Random& random, Options options);
  ~LocalLog() override;

  // Reads and verifies the snapshot and all later entries. Blocks.
  Result<Restored> restore() override;
  void start(Events events) override;
  void propose(std::string entry, std::uint32_t work,
               std::function<void(ProposalFate, Lsn)> done) override;
  void barrier(std::function<void(Status)> done) override;
  [[nodiscard]] bool is_leader() const override { return leader_; }
  [[nodiscard]] Term term() const override { return Term(log_->epoch().value()); }
  [[nodiscard]] Lsn last_index() const override { return log_->durable_lsn(); }
  [[nodiscard]] Lsn first_index() const override { return log_->first_lsn(); }
  [[nodiscard]] std::uint64_t bytes_since_snapshot() const override {
    return bytes_since_snapshot_;
  }
  void save_snapshot(Lsn index, std::unique_ptr<SnapshotSource> source,
                     std::function<void(Status)> done) override;

 private:
  struct ReplayEntry {
    Lsn index;
    Term term;
    std::string bytes;
  };
  struct Proposal {
    Lsn index;
    std::string entry;
    std::function<void(ProposalFate, Lsn)> done;  // empty for a barrier
    std::function<void(Status)> barrier;
  };
  struct Saving;

  LocalLog(Loop& loop, Worker& worker, DurableEnv& env, Options options);
  Status remove_other_snapshots() const;

  void replay_some();
  void on_durable(Lsn index, const Status& status);
  void fail(const Status& status);

  void save_next_pages();
  void finish_pages();
  void switch_snapshot(std::uint32_t chain);
  [[nodiscard]] Status put_away(Lsn replaced) const;
  void end_saving(const Status& status);

  Loop& loop_;
  Worker& worker_;
  DurableEnv& env_;
  const Options options_;
  std::unique_ptr<BatchLog> log_;
  Events events_;

  bool leader_ = false;
  Status failure_;
  SnapshotPlace snapshot_;
  std::uint64_t bytes_since_snapshot_ = 0;
  std::deque<ReplayEntry> replay_;  // read by restore(), handed out after start()
  std::deque<Proposal> proposals_;  // uncommitted entries and the barriers that wait for them
  std::unique_ptr<Saving> saving_;  // the snapshot under way
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
