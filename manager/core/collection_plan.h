// CollectionPlan: decides when the ledger is asked about a closed stretch, and whether that is collected.
//
// A stretch is collected once at most three fifths of its bytes are kept, and its survivors are sifted again
// whenever a quarter of them has gone. So the disk holds under twice what is kept, and a record is copied once.
//
// The ledger is asked once about each new stretch. After that the center tells what it has freed, from which
// the plan knows the least that can be left. It asks again only when that would be worth collecting. In
// case a hint is missing, at most one other stretch a second is asked about in vain, however long the backlog.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "manager/core/disk_use.h"

namespace baton::manager {

class CollectionPlan {
 public:
  using Key = std::pair<ShardId, Lsn>;  // A stretch is named by its first batch.
  // A survivor takes at least so many bytes beyond its content.
  static constexpr std::uint64_t kRecordOverhead = 64;

  // Tasks and results. The bytes are those of their content.
  struct Records {
    std::uint64_t tasks = 0;
    std::uint64_t results = 0;
    std::uint64_t unfinished_bytes = 0;  // Freed payloads count here.
    std::uint64_t finished_bytes = 0;
    std::uint64_t result_bytes = 0;

    [[nodiscard]] std::uint64_t count() const { return tasks + results; }
    [[nodiscard]] std::uint64_t bytes() const {
      return unfinished_bytes + finished_bytes + result_bytes;
    }
  };
  // What the survivors really take, and the most that one of them takes beyond its content.
  struct Weight {
    std::uint64_t bytes = 0;
    std::uint64_t overhead_max = 0;
  };

  // `size` is what the stretch takes on the disk. It is only an estimate if the stretch is `collected`.
  // REQUIRES for these two: no stretch is taken.
  void add(Key key, std::uint64_t size, std::uint64_t records, bool collected, MonoTime now);
  void forget(ShardId shard);

  // Notes that the stretch may have lost these records. Ignores an unknown stretch, as does hurry().
  void note_freed(Key key, const Records& freed, MonoTime now);
  // Makes it due at once.
  void hurry(Key key, MonoTime now);
  // Makes every stretch due, because hints were lost.
  void hurry_all(MonoTime now);
  void set_pressure(DiskPressure pressure, MonoTime now);

  // Returns a stretch to ask about. It stays taken until one of the calls below gives it back.
  std::optional<Key> take_due(MonoTime now);
  void forget(Key key) { entries_.erase(key); }
  // There was no usable answer, or the collection could not be done.
  void retry_at(Key key, MonoTime at);
  // Takes the ledger's answer. `has_open` says that some of the live records may become garbage without a
  // hint. Returns true if the stretch is to be collected now, and stays taken for that.
  bool answered(Key key, const Records& live, bool has_open, bool is_damaged, MonoTime now);
  // For such a stretch: the least that its collection will copy, and the most that it should.
  [[nodiscard]] std::uint64_t bytes_to_copy(Key key) const;
  [[nodiscard]] std::uint64_t bytes_worth_copying(Key key) const;
  // The survivors were too large, so the stretch is unchanged.
  void declined(Key key, Weight weight, MonoTime now);
  void collected(Key key, Weight weight, MonoTime now);

  // Returns what takes the room in the stretches.
  [[nodiscard]] DiskUse use() const;

 private:
  // The survivors as they were last measured.
  struct Weighed {
    Weight weight;
    std::uint64_t records = 0;
    std::uint64_t content_bytes = 0;
  };
  struct Entry {
    std::uint64_t size = 0;
    std::uint64_t records = 0;  // on the disk, live or not
    bool collected = false;
    bool is_size_exact = true;
    bool is_answered = false;
    bool has_open = false;
    Records live{};   // as last answered
    Records freed{};  // since the last question was sent
    std::optional<Weighed> weighed{};

    MonoTime answered_at{};
    MonoTime freed_at{};
    MonoTime not_before{};
    std::optional<MonoTime> ask_at{};  // whatever the hints say
    std::optional<MonoTime> worth_since{};
    std::optional<MonoTime> due{};  // Unset while it is taken.
    bool urgent = false;

    // Both return the least that can be left.
    [[nodiscard]] std::uint64_t records_left() const;
    [[nodiscard]] std::uint64_t kept_bytes() const;
  };
  using Queue = std::set<std::pair<MonoTime, Key>>;

  [[nodiscard]] std::uint64_t kept_bytes_max(const Entry& entry) const;
  [[nodiscard]] bool is_worth_collecting(const Entry& entry) const;
  // Returns when the stretch should be collected, unless it is not worth that.
  std::optional<MonoTime> collection_time(Entry& entry, MonoTime now) const;
  static void weigh(Entry& entry, Weight weight);
  void schedule(Key key, Entry& entry, MonoTime now);
  void enqueue(Key key, Entry& entry, bool urgent, MonoTime at);
  void dequeue(Key key, Entry& entry);

  std::map<Key, Entry> entries_;
  Queue urgent_;
  Queue others_;
  MonoTime others_not_before_{};
  DiskPressure pressure_ = DiskPressure::kNone;
};

}  // namespace baton::manager
