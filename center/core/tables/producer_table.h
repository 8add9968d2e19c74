// ProducerTable: maps each producer's sequence numbers to tasks, so that a retry makes no second
// task.
//
// The first occurrence that the ledger applies wins. A plain number is forgotten once the
// producer's resolved_below has passed it. A moved number (one retried at another shard) lingers
// until no shard can report another occurrence: each candidate shard has registered again and
// reported all it had, or is gone. All tables are bounded, and evict what was resolved or seen
// longest ago.
#pragma once

#include <cstdint>
#include <tuple>
#include <utility>
#include <vector>

#include "center/core/tables/member_table.h"
#include "common/base/containers/cow.h"
#include "common/base/containers/paged_map.h"
#include "common/base/limits.h"
#include "common/compat/feature_level.h"

namespace baton::center {

// Maps the plain numbers [seq, seq + count) to the tasks [first, first + count).
struct PlainNumbers {
  std::uint64_t seq = 0;
  TaskId first;
  std::uint32_t count = 0;

  // Returns true if `next` can be merged into this run.
  [[nodiscard]] bool joins(const PlainNumbers& next) const {
    return seq + count == next.seq && first.value() + count == next.first.value() &&
           count < kProducerWindow;
  }
  // REQUIRES: the last number of the run is at least `below`.
  void forget_below(std::uint64_t below) {
    if (below <= seq) return;
    const auto gone = static_cast<std::uint32_t>(below - seq);
    seq = below;
    first = TaskId(first.value() + gone);
    count -= gone;
  }
};

// A number whose record waited for the ledger's verdict, for example because it was moved.
struct MovedNumber {
  std::uint64_t seq = 0;
  TaskId task;            // the winner
  bool has_hash = false;  // the winner waited for the ledger, so its content hash is known
  std::uint64_t content_hash = 0;
  Lsn resolved_at;                // the entry in which resolved_below passed it, if any
  std::uint32_t shards_then = 0;  // the highest shard id at resolved_at
  std::vector<ShardId> maybe_at;  // the shards that may have another occurrence, sorted
  bool anywhere = false;          // any shard may have one
  bool moved = false;             // an occurrence was moved, so plain records may exist
};

struct Producer {
  ProducerId id;
  std::uint64_t resolved_below = 0;
  std::int64_t idle_at_ms = 0;  // lease time of the next idle check, or 0
  std::int64_t seen_ms = 0;
  std::vector<PlainNumbers> plain;  // by seq
  std::vector<MovedNumber> moved;   // by seq
};

class ProducerTable {
 public:
  struct Limits {
    std::size_t producers;
    std::size_t moved_per_producer;
  };
  // With 2,000 new producers a second, each is remembered for two minutes. A whole window of moved
  // numbers must be able to linger while the producer's next window waits for the ledger.
  static constexpr Limits kLimits{1U << 18, 2 * kProducerWindow};
  static constexpr Limits kLimitsBeforeLevel7{1U << 16, kProducerWindow};
  static constexpr std::size_t kPlainPerProducerMax = 1024;
  static constexpr std::size_t kPlainMax = 1U << 20;
  static constexpr std::size_t kLingeringMax = 1U << 18;

  // Consecutive numbers that were either all new or all duplicates.
  struct Run {
    std::uint32_t count = 0;
    bool is_new = false;
  };
  std::vector<Run> admit_plain(ProducerId id, ProducerSeq seq, TaskId first, std::uint32_t count);

  struct Answer {
    bool is_new = false;
    TaskId task;  // the winner; unset if the record is refused
    ErrorCode code = ErrorCode::kOk;
  };
  // Looks up the number of a record that waits for the ledger. Returns the existing task, or is_new
  // if there is none. Fails with conflict if that task has other content, and with not_found if the
  // number was already resolved. `maybe_at` lists the shards that may have a plain record of the
  // number. An empty list means any shard, or none if `only_waits`.
  Answer find_moved(ProducerId id, ProducerSeq seq, std::uint64_t content_hash,
                    const std::vector<ShardId>& maybe_at, bool only_waits, Lsn index,
                    std::uint32_t shards);
  // Maps the number to `task`. REQUIRES: find_moved() has just returned is_new.
  void admit_moved(ProducerId id, ProducerSeq seq, TaskId task, std::uint64_t content_hash,
                   const std::vector<ShardId>& maybe_at, bool only_waits, Lsn index,
                   std::uint32_t shards);
  // Returns the answer for a record that is reported a second time.
  [[nodiscard]] Answer answer_moved(ProducerId id, ProducerSeq seq,
                                    std::uint64_t content_hash) const;

  // Records that the producer was active at lease time `now_ms` and knows all outcomes below
  // `resolved_below`. Call it before admitting its numbers, since `level` sets the limits.
  void seen(ProducerId id, ProducerSeq resolved_below, std::int64_t now_ms, Lsn index,
            std::uint32_t shards, FeatureLevel level);

  // Forgets moved numbers that no shard can report again. Call it when a shard catches up or is
  // gone.
  void sweep(const MemberTable& members);

  // Returns the lease time at which drop_idle() next has work, or 0.
  [[nodiscard]] std::int64_t next_idle_ms() const {
    return idle_.empty() ? 0 : idle_.begin()->first.first;
  }
  // Checks the next producer whose idle deadline has passed. Returns false if there is none.
  bool drop_idle(std::int64_t now_ms, Lsn index, std::uint32_t shards);

  [[nodiscard]] std::size_t size() const { return producers_.size(); }

  using Producers = PagedMap<ProducerId, Cow<Producer>>;
  [[nodiscard]] const Producers& all() const { return producers_; }
  void restore(Producer producer);
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  using IdleKey = std::pair<std::int64_t, ProducerId>;
  using LingerKey = std::tuple<Lsn, ProducerId, std::uint64_t>;

  Producer& edit(ProducerId id);
  void add_plain(Producer& producer, std::uint64_t seq, TaskId first, std::uint32_t count);
  void add_moved(Producer& producer, MovedNumber number, Lsn index, std::uint32_t shards);
  void resolve(Producer& producer, std::uint64_t below, Lsn index, std::uint32_t shards);
  void linger(const Producer& producer, MovedNumber& number, Lsn index, std::uint32_t shards);
  void forget_moved(Producer& producer, std::size_t at);
  void forget_plain(Producer& producer, std::size_t count);
  // Moves the idle deadline to 10 minutes after the last activity. Returns false if it is there
  // already.
  bool put_off(Producer& producer);
  // Evicts a producer to make room for a new one.
  void drop_one(Lsn index, std::uint32_t shards);
  // Treats all numbers of the producer as resolved, and keeps only the lingering ones.
  void drop(ProducerId id, Lsn index, std::uint32_t shards);
  void remove_if_empty(ProducerId id);

  Producers producers_;
  PagedSet<IdleKey> idle_;
  PagedSet<LingerKey> lingering_;
  std::size_t plain_total_ = 0;
  Limits limits_ = kLimits;
};

}  // namespace baton::center
