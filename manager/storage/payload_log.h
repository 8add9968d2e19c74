// PayloadLog implements LogStore (see log_store.h for the contract) on a BatchLog. Its batches are in
// log segments, or in LevelDB if they were written before the store had segments.
//
// The log is a sequence of stretches. New batches go to the last one. When it is full, it is closed
// with a stretch record (stretch.h) at a checkpoint of the log. A closed stretch is collected as a
// whole: live records are copied out under their offsets, and its batches are deleted. Memory holds
// only the stretch records, with one index entry per 64 KiB of log, and a few recent batches.
//
// If the shard has several copies, their Raft group owns the BatchLog, and passes on the batches that
// are committed. Verifier looks for damage, Repairer repairs it, and StretchTransfer serves the others.
//
// docs/internals/storage-format.md describes every key and byte.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/base/log_workers.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "common/storage/log/batch_log.h"
#include "common/storage/log/commit_pacer.h"
#include "common/storage/segments/store.h"
#include "manager/storage/batch_cache.h"
#include "manager/storage/collector.h"
#include "manager/storage/compaction_room.h"
#include "manager/storage/dedup_records.h"
#include "manager/storage/deleted_ranges.h"
#include "manager/storage/local_log.h"
#include "manager/storage/open_stretch.h"
#include "manager/storage/reclaimer.h"
#include "manager/storage/record_finder.h"
#include "manager/storage/repairer.h"
#include "manager/storage/stretch_table.h"
#include "manager/storage/stretch_transfer.h"
#include "manager/storage/verifier.h"

namespace baton::manager {

class PayloadLog final : public LocalLog {
 public:
  struct Options {
    ShardId shard;
    bool sealed = false;  // allows only reads and collection, and does not raise the epoch
    SyncMode sync_mode = SyncMode::kAdaptive;
    std::size_t stretch_bytes = std::size_t{4} << 20;
    std::size_t cache_bytes = std::size_t{8} << 20;
    Worker* background = nullptr;  // reclaims disk space; if null, that is left to LevelDB
    LogWorkers workers{};
    bool copy = false;  // It is one of several, and begins at its last closed stretch.
    // Returns true while a backup forbids deleting. Whoever collects or erases must have asked before.
    std::function<bool()> is_held = [] { return false; };
  };

  // Opens the shard, which is empty if it was never written. Verifies the batches after the last
  // checkpoint and returns data_loss, with the location, if synced data there is missing or
  // damaged. Older batches are verified in the background. Blocks. Several shards may share a
  // store. Reference arguments must outlive the log.
  static Result<std::unique_ptr<PayloadLog>> open(Loop& loop, Worker& worker, Store& store,
                                                  Random& random, Options options);
  PayloadLog(const PayloadLog&) = delete;
  PayloadLog& operator=(const PayloadLog&) = delete;

  [[nodiscard]] ShardId shard() const override { return options_.shard; }
  [[nodiscard]] Epoch epoch() const override { return epoch_; }
  [[nodiscard]] Life life() const override { return life_; }
  [[nodiscard]] Epoch written_epoch() const override;
  [[nodiscard]] Offset next_offset() const override { return open_.end(); }
  [[nodiscard]] Offset durable_end() const override;
  [[nodiscard]] Lsn durable_lsn() const override;
  [[nodiscard]] bool knows_end() const override { return !is_copy_ || knows_end_; }
  void set_on_failed(std::function<void(const Status&)> on_failed) override;

  Appended append_tasks(const TaskAttributes& attributes,
                        std::span<const std::string_view> payloads) override;
  Lsn append_result(const ResultRecord& result) override;
  void close_batch() override;
  void when_durable(Lsn lsn, std::function<void(Status)> done) override;

  void read_tasks(std::vector<Offset> offsets, std::size_t bytes_max,
                  std::function<void(Tasks)> done) override;
  void read_record(const ResultRecordId& id,
                   std::function<void(Result<ResultContent>)> done) override {
    repairer_.read_record(id, std::move(done));
  }
  void scan(Offset from, std::size_t tasks_max,
            std::function<void(Result<std::vector<StoredRun>>)> done) override;
  void scan_collected(Offset from, Offset to,
                      std::function<void(Result<std::vector<StoredRun>>)> done) override;
  void record_crc(Offset offset, std::function<void(Result<std::uint32_t>)> done) override;
  Status recent_runs(std::function<void(const StoredRun&)> visit) override {
    return dedup_.visit_runs(visit);
  }
  std::vector<Offset> take_damaged() override { return repairer_.poll(); }

  [[nodiscard]] std::optional<Dropped> next_dropped(Offset from) const override;
  void note_live(Offset first, std::uint64_t count) override;
  StretchNews take_stretch_news() override;
  [[nodiscard]] std::optional<Stretch> closed_stretch(Lsn first) const override;
  [[nodiscard]] std::vector<Stretch> closed_stretches(std::size_t max) const override;
  void collect(const Stretch& stretch, std::vector<Offset> live,
               std::vector<ResultRecordId> live_results, std::function<void(Status)> done) override;
  // Like collect(), but it declines if it would have to copy more than `bytes_max` out of the log.
  using Weighed = std::function<void(const Result<Collector::Weight>&)>;
  void collect_within(std::optional<std::uint64_t> bytes_max, const Stretch& stretch,
                      std::vector<Offset> live, std::vector<ResultRecordId> live_results,
                      Weighed done);
  // The ledger no longer needs so many tasks or results of this range. It may lie beyond the end.
  void note_freed(Offset first, Offset last, std::uint64_t tasks, std::uint64_t bytes);
  void note_freed(Lsn first, Lsn last, std::uint64_t results, std::uint64_t bytes);
  // Returns the size of a closed stretch's batches, or else an estimate of its survivors' size.
  [[nodiscard]] std::uint64_t disk_bytes(const Stretch& stretch) const;
  // Returns the size of what is deleted, but still takes room in LevelDB.
  [[nodiscard]] std::uint64_t unreclaimed_bytes() const;
  [[nodiscard]] bool is_reclaiming() const { return reclaimer_ && !reclaimer_->idle(); }
  [[nodiscard]] bool lacks_room_to_reclaim() const {
    return reclaimer_ && reclaimer_->lacks_room();
  }
  // Frees that room without waiting, and even if it takes much rewriting. For a disk that is short.
  void reclaim_now();
  void collect_soon(Lsn first) override;
  // Calls collect_soon() for all stretches that hold a record, if those are few.
  void collect_rest_soon();

  // Returns true if damage has taken its last records, so that it must be sealed (damaged_tail.h).
  [[nodiscard]] bool has_lost_end() const { return has_lost_end_; }
  [[nodiscard]] BatchCache& cache() override { return cache_; }
  [[nodiscard]] Verifier& verifier() { return verifier_; }
  [[nodiscard]] Repairer& repairer() { return repairer_; }
  [[nodiscard]] StretchTransfer& transfer() { return transfer_; }
  void read_local_tasks(const std::vector<Offset>& offsets, std::size_t bytes_max,
                        std::function<void(Tasks)> done) override;
  void read_local_record(const ResultRecordId& id,
                         std::function<void(Result<ResultContent>)> done) override;
  [[nodiscard]] ReadPlace place_of(Offset offset) const override;

  // ---- For a topic (topics/topic_log.h) ----

  [[nodiscard]] const StretchTable& stretches() const override { return table_; }
  // Has no lsn if the log has none.
  [[nodiscard]] const ResultRecordId& newest_result() const { return newest_result_; }
  // See EntityIndex.
  [[nodiscard]] Offset swept_to() const { return swept_to_; }
  void set_swept_to(Offset offset) { swept_to_ = offset; }
  [[nodiscard]] Offset sweep_bound() const { return sweep_bound_; }
  void set_sweep_bound(Offset offset) { sweep_bound_ = offset; }

  // ---- As one of several copies (payload_log_copy.cc) ----

  [[nodiscard]] bool is_copy() const override { return is_copy_; }
  // Returns true if nothing is being written or collected.
  [[nodiscard]] bool may_become_copy() const;
  // Closes its BatchLog. `changes` must be written before the group opens that. Blocks.
  Status become_copy(KvBatch& changes);
  void set_knows_end(bool knows) { knows_end_ = knows; }
  [[nodiscard]] bool is_empty() const override;
  [[nodiscard]] const OpenStretch& open_stretch() const override { return open_; }

  // The last batch of the last closed stretch, and its CRC, or 0 if that is not known.
  struct Base {
    Lsn last;
    std::uint32_t chain = 0;
  };
  [[nodiscard]] Base base() const;
  // Changes that CRC. REQUIRES: there is a closed stretch, and nothing is being collected.
  void set_chain(std::uint32_t chain, KvBatch& changes);
  [[nodiscard]] bool is_collecting() const { return !collections_.empty(); }

  // Takes the next batch, which is committed and on this disk.
  Status take(const BatchPtr& batch, bool will_be_read);
  // Closes the stretch at the batch just taken. Call recorded() once `changes` are durable.
  void close_stretch_at(const StoredBatch& last, KvBatch& changes);
  void recorded(Lsn last) { recorded_ = std::max(recorded_, last); }
  // Returns the part of another copy's collected stretch that follows the closed ones here, or
  // data_loss if the two logs differ.
  [[nodiscard]] Result<StretchRecord> trim_to_follow(StretchRecord record) const;
  void put_stretch(const StretchRecord& record, KvBatch& changes) const;
  // Replaces the open stretch by such a record, which is durable, as are its survivors.
  void skip(StretchRecord record);

  // Tells whether other copies vote, and so have what is committed.
  void set_has_other_voters(bool has) { has_other_voters_ = has; }

 private:
  struct ColdRead;
  // Tasks that were read ahead. The first read that reaches them starts the next read-ahead.
  struct Ahead {
    Offset from;
    Offset to;
    std::uint64_t tasks = 0;  // how many to read each time
  };
  struct Collection {
    Lsn first;
    std::vector<Offset> live;
    std::vector<ResultRecordId> live_results;
    std::optional<std::uint64_t> bytes_max;
    Weighed done;
  };

  PayloadLog(Loop& loop, Worker& worker, Store& store, Options options, StretchTable table);

  // Opening.
  Status recover(Random& random);
  Result<std::shared_ptr<const TaskBatch>> index_batch(const BatchPtr& stored);

  // Writing (payload_log_append.cc).
  BatchLog::Gathering gather(std::uint32_t records, std::size_t bytes);
  void add_stretch(StretchRecord record, KvBatch& changes);

  // Reading (payload_log_read.cc).
  std::shared_ptr<const TaskBatch> batch_at_hand(Offset offset);
  void finish_cold_read(ColdRead& read);
  void keep_reading_ahead(Offset first, Offset last);
  void read_ahead(Offset from, std::uint64_t tasks);
  Status classify_failure(Offset offset, Status failure);
  [[nodiscard]] Status beyond_end(Status if_final) const;

  // Reading attributes (payload_log_scan.cc).
  [[nodiscard]] Lsn last_to_scan(const ReadPlace& place, std::size_t tasks) const;

  // Collecting (payload_log_collect.cc).
  // The last batch whose stretch may be collected, because its records are durable.
  [[nodiscard]] Lsn collectable_lsn() const;
  void collect_next();
  Collector::Job collector_job(const StretchRecord& stretch, const Collection& collection) const;
  void reclaim(const StretchRecord& stretch, const Collector::Outcome& outcome);
  void reclaim_rest(const StretchRecord& collected);
  template <class Number, class Key>
  void reclaim_rest(Number from, Number to, const Key& key);
  void finish_collection(const Collection& collection, const Result<Collector::Outcome>& outcome);

  Loop& loop_;
  Worker& worker_;
  Store& store_;
  const Options options_;
  const RecordFinder finder_;
  RecordFinder::Batches result_batches_;  // used only on the worker

  Epoch epoch_;
  Life life_;
  std::unique_ptr<BatchLog> log_;  // null when sealed, or a copy
  Lsn end_;                        // the last batch, if log_ is null

  bool has_lost_end_ = false;
  bool is_copy_ = options_.copy;
  bool knows_end_ = false;
  std::uint32_t chain_ = 0;  // the CRC of batch end_
  Lsn recorded_;             // the stretch records up to here are durable
  bool has_other_voters_ = false;
  ResultRecordId newest_result_;
  Offset swept_to_{1};
  Offset sweep_bound_;

  StretchTable table_;
  OpenStretch open_;
  WallTime batch_begun_at_;
  std::deque<IndexEntry> recent_;  // every batch that is not durable or still in the log's cache

  Lsn news_from_{1};            // the first stretch that take_stretch_news() has not listed
  std::map<Lsn, Freed> freed_;  // by stretch
  std::set<Lsn> urgent_;        // see collect_soon()

  BatchCache cache_;
  std::vector<Ahead> ahead_;  // oldest first

  std::deque<Collection> collections_;  // the first is being worked on
  std::uint64_t collected_so_far_ = 0;

  DedupRecords dedup_{store_, options_.shard, table_};
  Repairer repairer_{loop_, worker_, store_, *this};
  StretchTransfer transfer_{loop_, worker_, store_, options_.shard, *this, repairer_};
  Verifier verifier_{loop_, worker_, store_, *this,
                     std::bind_front(&Repairer::note_damage, &repairer_)};
  CompactionRoom room_{store_};
  std::optional<Reclaimer> reclaimer_;
  std::optional<DeletedRanges> deleted_;  // feeds reclaimer_

  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton::manager
