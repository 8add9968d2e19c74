// LedgerHost: owns the ledger, the log that orders its entries, and the archive of their effects.
//
// It restores the snapshot, replays the log, begins each term with a TermStart, applies committed
// entries and writes snapshots. It knows nothing of managers or connections.
//
// The archive, the feed and the auditor get each entry after its answers have left
// (entry_recorder.h). They catch up whenever one of them is asked for.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "proto/storage.pb.h"

#include "center/core/audit/auditor.h"
#include "center/core/ledger.h"
#include "center/service/entry_recorder.h"
#include "center/service/event_feed.h"
#include "center/service/figures/ledger_figures.h"
#include "center/service/snapshot_schedule.h"
#include "center/storage/archive/archive.h"
#include "center/storage/archive/history_lookups.h"
#include "center/storage/snapshot_pages.h"
#include "common/base/logger.h"
#include "common/base/loop.h"
#include "common/log/replicated_log.h"

namespace baton::center {

class LedgerHost {
 public:
  struct Options {
    Archive::Options archive;
    std::uint64_t snapshot_log_bytes = 0;  // Log growth that triggers a snapshot.
    ClusterId cluster;                     // From the data directory; used in the first TermStart.
    Uuid boot{};                           // See NodeContext::boot.
    // The level of a new ledger, and the level to which a sole center raises it when it starts.
    Rules first_level = kRulesNewest;
    Rules level_min = Rules::k1;
    std::uint32_t replicas = 1;  // See CenterOptions.
    Generation restored{};       // Likewise.
    Generation restores_to{};  // The same, but the log has begun it, and no operator has asked now.
    bool restored_hold = false;       // See CenterOptions.
    std::uint32_t voters_before = 0;  // How many centers voted before a restore dropped the others.
    std::size_t feed_bytes = EventFeed::kMemoryBytes;  // For recent events.
    // Returns TermStart::away.
    std::function<std::optional<Millis>(const Ledger&)> away = [](auto&) { return std::nullopt; };
  };
  struct Events {
    // The first entry of our term was applied. The center serves until on_stopped.
    std::function<void()> on_serving;
    std::function<void()> on_stopped;
    // Called after each entry while serving, before the callback of its proposal.
    std::function<void(const Effects&)> on_applied;
    // The process must exit. Nothing more will be acknowledged.
    std::function<void(const Status&)> on_failed;
    // Called after every entry, also at a follower.
    std::function<void(const Effects&)> on_entry = [](const Effects&) {};
    // Called when it has written a snapshot without a mark, and before it begins the next.
    std::function<void()> on_saved_alone = [] {};
  };
  struct Loaded {
    RestoredCenter center;
    std::uint64_t snapshot_bytes = 0;
  };
  // Receives the result of a proposal. `effects` is null if it was lost or its fate is unknown.
  using Applied = std::function<void(Lsn index, const Effects* effects)>;

  // Builds the ledger from a snapshot. Blocks, on any thread.
  static Result<Loaded> load(ReplicatedLog::Restored restored);
  // Opens the archive, and reads the log's snapshot unless that is `loaded`. Blocks. The referenced
  // objects must outlive the host.
  static Result<std::unique_ptr<LedgerHost>> open(Loop& loop, Worker& worker, DurableEnv& env,
                                                  Logger& logger,
                                                  std::shared_ptr<ReplicatedLog> log,
                                                  Options options,
                                                  std::optional<Loaded> loaded = {});

  // Applies what the log hands out, and serves when it leads. Events are posted to the loop, never run inside a call.
  void start(Events events);

  // Stamps the entry with the current time and proposes it. REQUIRES: serving().
  void propose(v1::LedgerEntry entry, Applied done, std::uint32_t work = 1);
  // The rules of the next proposal. They are ahead of the ledger's from raise_level() until that
  // proposal is applied. REQUIRES: serving().
  [[nodiscard]] Rules level() const { return level_; }
  void raise_level() { level_ = kRulesNewest; }
  [[nodiscard]] Uuid boot() const { return options_.boot; }
  // Calls `done(ok)` once all earlier proposals are applied and this center still leads. A read at
  // that point is linearizable.
  void barrier(std::function<void(Status)> done) { log_->barrier(std::move(done)); }

  // Returns true if a newcomer that replays the log would end its segments where this center did. If
  // not, a snapshot is on its way, and on_saved_alone follows. REQUIRES: serving().
  [[nodiscard]] bool prepare_for_newcomer();

  // Makes a snapshot due, which begins with one of the next entries. When that is saved, `done` gets the
  // shards that it has. If the disk has no room for it, `done` may be called at once.
  using Snapshotted = std::function<void(const Result<std::vector<PlacedShard>>&)>;
  void request_snapshot(Snapshotted done);
  [[nodiscard]] bool is_snapshot_requested() const { return !snapshot_requests_.empty(); }
  void hold_archive(bool held) { archive_->set_held(held); }

  // Like HistoryLookups::look_up, but with public indexes, and the manager of the creation event.
  void look_up(TaskId task, std::string_view cursor, std::size_t limit, HistoryLookups::Done done);

  [[nodiscard]] EventFeed& feed() {
    recorder_->catch_up();
    return feed_;
  }

  // Flushes the entries applied so far to the archive's files.
  void write_out_archive() {
    recorder_->catch_up();
    archive_->write_out();
  }
  [[nodiscard]] const Auditor& auditor() const {
    recorder_->catch_up();
    return recorder_->auditor();
  }
  [[nodiscard]] Lsn audited_from() const { return audited_from_; }
  [[nodiscard]] const Archive& archive() const {
    recorder_->catch_up();
    return *archive_;
  }
  [[nodiscard]] bool serving() const { return serving_; }
  // The last entry before this term, and whether other centers may have written some. REQUIRES: serving().
  [[nodiscard]] Lsn inherited() const { return inherited_; }
  [[nodiscard]] bool is_one_of_several() const { return several_; }
  // Returns true if only this machine's wall clock has measured the time before this term.
  [[nodiscard]] bool has_rebooted() const { return rebooted_; }
  // Returns true if it has applied all that it can, and is not saving a snapshot.
  [[nodiscard]] bool is_idle() const { return !saving_ && ledger_.index() == log_->last_index(); }
  [[nodiscard]] const Ledger& ledger() const { return ledger_; }
  // Returns the time since the last entry, or 0 while entries have no clock. REQUIRES: serving().
  [[nodiscard]] Millis since_entry() const {
    return ledger_.rules() == Rules::k1 ? Millis(0) : clock() - ledger_.clock();
  }
  [[nodiscard]] const LedgerFigures& figures() const { return figures_; }
  [[nodiscard]] TypeKeeper& types() { return figures_.types(); }
  [[nodiscard]] FreedLog& freed() { return figures_.freed(); }
  [[nodiscard]] const ReplicatedLog& log() const { return *log_; }
  [[nodiscard]] Lsn snapshot_index() const { return snapshot_index_; }
  [[nodiscard]] std::uint64_t entries() const { return entries_; }
  [[nodiscard]] std::uint64_t snapshots() const { return snapshots_; }

 private:
  LedgerHost(Loop& loop, Worker& worker, DurableEnv& env, Logger& logger,
             std::shared_ptr<ReplicatedLog> log, std::unique_ptr<Archive> archive, Ledger ledger,
             Options options, Lsn snapshot_index);

  [[nodiscard]] Millis clock() const;
  void lead(Term term);
  void tell_generation(Lsn index);
  void apply(Lsn index, Term term, std::string_view bytes);
  [[nodiscard]] bool is_snapshot_due() const;
  void save_snapshot_if_due();
  void on_mark();
  void save_snapshot();
  void fail(const Status& status);

  Loop& loop_;
  Logger& logger_;
  const std::shared_ptr<ReplicatedLog> log_;
  const std::unique_ptr<Archive> archive_;
  const std::unique_ptr<HistoryLookups> lookups_;
  EventFeed feed_;
  const Options options_;
  Events events_;

  Ledger ledger_;
  const std::unique_ptr<EntryRecorder> recorder_;
  const Effects* effects_ = nullptr;  // The effects of the last entry.
  SnapshotSchedule schedule_;
  std::vector<Snapshotted> snapshot_requests_;  // Their snapshot has not begun yet.
  LedgerFigures figures_{ledger_, loop_.now()};
  Lsn audited_from_;  // The first entry that the auditor checked.
  Rules level_ = Rules::k1;
  bool serving_ = false;
  bool failed_ = false;
  bool saving_ = false;
  MonoTime no_snapshot_until_{};  // Set when a snapshot has not fitted on the disk.
  bool marking_ = false;          // A marked entry is on its way.
  bool several_ = false;
  bool rebooted_ = false;
  Lsn inherited_;
  Lsn snapshot_index_;
  std::uint64_t entries_ = 0;
  std::uint64_t snapshots_ = 0;
};

}  // namespace baton::center
