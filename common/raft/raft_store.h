// RaftStore: the durable state of one member of a Raft group, on a BatchLog. An entry is a batch.
//
// Each change shows at once, and reaches the disk later, in the order of the calls. The entries that
// the owner has not released are in memory. Runs on the loop, and never calls back inside a call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/check.h"
#include "common/raft/group_records.h"
#include "common/storage/log/batch_log.h"

namespace baton {

class RaftStore {
 public:
  struct Options {
    BatchLog::Options batches{};
    std::string name{};  // of this member, for a log that has never had another
    // The owner's snapshot covers the entries up to this one, which has this CRC.
    Lsn snapshot{};
    std::uint32_t snapshot_chain = 0;
    std::optional<bool> doubtful{};  // If set, the open records it.
    std::uint64_t lag_bytes_max = std::uint64_t{256}
                                  << 20;              // of log that is kept for other members
    std::size_t recent_bytes = std::size_t{4} << 20;  // of released entries in memory, likewise
    // The owner removes the batches that its snapshot covers, in any order.
    bool keeps_batches = false;
  };
  struct Events {
    Closure on_progress;  // stored() has risen, or is_recording() has ended
    std::function<void(const Status&)> on_failed;
  };

  // Reads and verifies the entries after the snapshot. A log that has never had a second member
  // begins a new term. Blocks. The referenced objects must outlive the store.
  static Result<std::unique_ptr<RaftStore>> open(Loop& loop, Worker& worker, Store& store,
                                                 Random& random, Options options);
  void start(Events events);

  // ---- The hard state ----

  // Returns false until the log has had a second member.
  [[nodiscard]] bool has_group_records() const { return has_group_records_; }
  [[nodiscard]] std::uint32_t log() const { return options_.batches.log; }
  [[nodiscard]] MemberId self() const { return hard_state_.self; }
  [[nodiscard]] Term term() const { return term_; }
  [[nodiscard]] MemberId voted_for() const {
    return hard_state_.voted_in == term_ ? hard_state_.voted_for : MemberId();
  }
  [[nodiscard]] bool doubtful() const { return hard_state_.doubtful; }
  void set_vote(Term term, MemberId voted_for);
  void set_doubtful(bool doubtful);
  // Returns true until the changes of those two methods are durable.
  [[nodiscard]] bool is_recording() const { return records_ > 0; }

  // ---- The entries ----

  [[nodiscard]] Lsn first() const { return std::max(first_, log_->first_lsn()); }
  [[nodiscard]] LogPosition last() const { return {term_of(last_), last_}; }
  // The log is durable up to here.
  [[nodiscard]] Lsn stored() const;
  [[nodiscard]] bool is_settled() const { return ops_.empty() && stored() == last_; }
  // Returns 0 unless first() - 1 <= index <= last().index.
  [[nodiscard]] Term term_of(Lsn index) const;
  // Returns the first entry that has the same term. REQUIRES: term_of(index) is known.
  [[nodiscard]] Lsn term_start(Lsn index) const {
    BATON_CHECK(term_of(index));
    return std::prev(terms_.upper_bound(index))->first;
  }
  // Returns null unless the entry is in memory.
  [[nodiscard]] BatchPtr recent(Lsn index) const;
  // Returns the CRC to which the entry after `index` is chained. REQUIRES: that one is not released.
  [[nodiscard]] std::uint32_t chain_at(Lsn index) const;
  // Returns the configuration in force at an entry, and the newest with its entry. REQUIRES: index >= snapshot.
  [[nodiscard]] const Configuration& configuration_at(Lsn index) const {
    BATON_CHECK(index >= configurations_.begin()->first);
    return std::prev(configurations_.upper_bound(index))->second;
  }
  [[nodiscard]] const Configuration& configuration() const {
    return configurations_.rbegin()->second;
  }
  [[nodiscard]] Lsn configuration_index() const { return configurations_.rbegin()->first; }
  // Returns the first configuration entry of the newest generation, or the snapshot if that is later.
  [[nodiscard]] Lsn generation_start() const;

  // Adds an entry of this term. `work` is as in CommitLoad.
  void append(BatchKind kind, std::string_view body, std::uint32_t work = 1, bool end_mark = false);
  // Adds a leader's entry. REQUIRES: it follows the last one, and a configuration in it can be decoded.
  void append(BatchPtr batch, std::uint32_t work = 1);
  void end_segment_at(Lsn index) { log_->end_segment_at(index); }
  // REQUIRES: no entry after `last_kept` is released.
  void cut(Lsn last_kept);
  // Copies the entries after `last_kept` to dropped/, if a client may have been told that one of them
  // is stored. cut() does so itself. Blocks. A failure stops the store. REQUIRES: as for cut().
  void save_tail(Lsn last_kept);
  // The entries up to `index` need no longer be in memory. REQUIRES: they are committed and stored.
  // Those from `wanted_from` on stay as long as Options::recent_bytes allows.
  void release(Lsn index, Lsn wanted_from);

  // Reads about `bytes` of the entries from `from` on that are not in memory. Posts none if the first
  // is gone or damaged, after which readable_from() lies behind it.
  void read(Lsn from, std::size_t bytes, std::function<void(std::vector<BatchPtr>)> done);
  [[nodiscard]] const BatchReader& reader() const { return log_->reader(); }
  [[nodiscard]] Lsn readable_from() const { return std::max(first(), readable_from_); }

  // Records the owner's snapshot at `index`, in one write with `changes`, and drops the entries before
  // `wanted_from` that it covers. REQUIRES: the entry is released, and, unless it keeps
  // its batches, the last call is done.
  void compact(Lsn index, std::uint32_t chain, Lsn wanted_from, KvBatch changes,
               BatchLog::Done done);
  // Replaces the log by another member's snapshot, in one write with `changes`. Blocks. Changes nothing
  // if it returns retry_later. REQUIRES: is_settled().
  Status skip_to(LogPosition snapshot, std::uint32_t chain, const Configuration& configuration,
                 KvBatch changes);

 private:
  // A write that waits for its turn: an entry, a truncation, or the hard state.
  struct Op {
    BatchPtr batch{};
    std::uint32_t work = 0;
    std::optional<Lsn> last_kept{};
    Term term{};
    std::unique_ptr<KvBatch> records{};
  };

  RaftStore(Worker& worker, Store& store, Options options)
      : worker_(worker), store_(store), options_(std::move(options)) {}
  Status read_tail();
  Status remember(BatchPtr batch);
  void record_hard_state();
  void pump();
  void on_written(const Status& status);
  [[nodiscard]] Lsn oldest_affordable() const;

  Worker& worker_;
  Store& store_;
  const Options options_;
  std::unique_ptr<BatchLog> log_;
  Events events_;

  bool has_group_records_ = false;
  HardState hard_state_;
  Term term_;
  Lsn first_;  // These two are used only with Options::keeps_batches.
  Lsn snapshot_;
  Lsn last_;
  std::uint32_t chain_ = 0;
  std::map<Lsn, Term> terms_;                    // by first entry
  std::map<Lsn, Configuration> configurations_;  // by entry; the first is that of the snapshot
  std::deque<BatchPtr> recent_;                  // ends with entry last_
  std::size_t recent_bytes_ = 0;
  Term proposed_in_;  // the last term in which this process has added an entry of its own
  Lsn received_to_;   // It has added all later entries itself.
  Lsn readable_from_;

  std::deque<Op> ops_;  // not yet given to the log
  int records_ = 0;     // hard states among them, or being written
  bool writing_records_ = false;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
