// GroupLog: the ReplicatedLog of one member of a Raft group. It adds proposals, barriers for reads and
// snapshots to a RaftGroup.
//
// Snapshots are files next to the store. A key in the store names the current one, and is updated in
// the same write that truncates the log.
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
#include "common/log/snapshot_keeper.h"
#include "common/raft/raft_group.h"

namespace baton {

class GroupLog final : public ReplicatedLog {
 public:
  // The number of this log in its store.
  static constexpr std::uint32_t kLog = 0;

  struct Options {
    std::string snapshot_directory;  // created if missing; holds only this log's snapshots
    // Replaced snapshots are moved here, under the same name, before save_snapshot completes. The
    // caller must remove them, and a crash may lose one. If empty, they are deleted instead.
    std::string replaced_directory;
    SyncMode sync_mode = SyncMode::kAdaptive;
    std::size_t segment_bytes = BatchLog::Options().checkpoint_bytes;
    LogWorkers workers;
    RaftGroup::Options
        group;  // Its options for batches and for the snapshot are set from the above.
  };

  // Opens the log in `store`. Returns data_loss, naming the entry, if one is missing or damaged.
  // Blocks. Reference arguments must outlive the log.
  static Result<std::unique_ptr<GroupLog>> open(Loop& loop, Worker& worker, DurableEnv& env,
                                                Store& store, Random& random, Options options);

  // Reads and verifies the snapshot. Blocks.
  Result<Restored> restore() override;
  void start(Events events) override;
  void propose(std::string entry, std::uint32_t work,
               std::function<void(ProposalFate, Lsn)> done) override;
  void mark_next() override { marks_next_ = true; }
  void barrier(std::function<void(Status)> done) override;
  [[nodiscard]] bool is_leader() const override { return announced_; }
  [[nodiscard]] bool has_rivals() const override { return !group_->is_sole_voter(); }
  [[nodiscard]] bool is_shared() const override {
    return group_->store().configuration_at(applied_).members.size() != 1 ||
           group_->configuration().members.size() != 1;
  }
  [[nodiscard]] Term term() const override { return group_->term(); }
  [[nodiscard]] Lsn last_index() const override { return group_->usable(); }
  [[nodiscard]] Lsn first_index() const override { return group_->store().first(); }
  [[nodiscard]] std::uint64_t bytes_since_snapshot() const override {
    return bytes_since_snapshot_;
  }
  void save_snapshot(Lsn index, std::unique_ptr<SnapshotSource> source,
                     std::function<void(Status)> done) override;

  // For changes of the configuration, and to see the others. Entries go through propose().
  [[nodiscard]] RaftGroup& group() { return *group_; }
  // `on_change` is called whenever the group may have changed, after the events.
  void set_on_change(Closure on_change) { on_change_ = std::move(on_change); }

  [[nodiscard]] const SnapshotKeeper& snapshots() const { return snapshots_; }
  // Replaces the log by another member's snapshot, which must be durable at snapshots().path_of(). No
  // events follow before the next start(). Fails as RaftGroup::skip_to() does. Blocks.
  // REQUIRES: no snapshot is being saved.
  Status adopt(LogPosition snapshot, std::uint32_t chain, const Configuration& configuration);

 private:
  struct Proposal {
    Lsn index;  // The entry that it waits for, once that is known.
    std::string entry;
    std::uint32_t work = 0;
    bool marked = false;
    std::function<void(ProposalFate, Lsn)> done;  // empty for a barrier
    std::function<void(Status)> barrier;
  };

  GroupLog(Loop& loop, Worker& worker, DurableEnv& env, const Options& options,
           SnapshotPlace snapshot);

  [[nodiscard]] bool still_leads() const {
    return announced_ && group_->leads() && group_->term() == led_in_;
  }
  void submit(Proposal proposal);
  void append(Proposal proposal);
  void update_later();
  void update();
  bool apply_some();
  void end_lead();
  void fail(const Status& status);

  Loop& loop_;
  std::unique_ptr<RaftGroup> group_;
  SnapshotKeeper snapshots_;
  Events events_;
  Closure on_change_;

  bool group_started_ = false;
  bool applying_ = false;   // from start() until adopt()
  bool announced_ = false;  // on_leader was called, for this term:
  Term led_in_;
  bool marks_next_ = false;
  bool update_posted_ = false;
  Status failure_;
  Lsn applied_;
  Lsn counted_;  // the last entry in bytes_since_snapshot_
  std::uint64_t bytes_since_snapshot_ = 0;
  std::deque<Proposal> unsent_;  // while the lead is being handed over
  std::deque<Proposal> proposals_;
  std::deque<Proposal> barriers_;
  Lsn last_barrier_;  // the last empty entry that was added for them
  JobGate gate_;      // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
