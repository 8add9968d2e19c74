// CollectionPlan: decides when the ledger is asked which records of a closed stretch still live.
//
// A stretch whose tasks were nearly all read will soon be garbage. It is urgent, and is asked about
// at short, growing intervals. Any other stretch can only have been emptied by a purge, a time to
// live or the like. Of those, at most one a second is asked about in vain, however long the backlog.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::manager {

// A stretch is not worth copying while more than a quarter of it is live.
constexpr bool is_mostly_garbage(std::uint64_t live, std::uint64_t all) { return live * 4 <= all; }

class CollectionPlan {
 public:
  using Key = std::pair<ShardId, Lsn>;  // A stretch is named by its first batch.

  void add(Key key, std::uint64_t records, MonoTime now);
  // Notes that tasks of the stretch were read for delivery. Ignores an unknown stretch.
  void note_read(Key key, std::uint64_t tasks, MonoTime now);

  // Makes it due at once. Ignores an unknown stretch.
  void hurry(Key key, MonoTime now);
  // REQUIRES: it was taken.
  void forget(Key key) { entries_.erase(key); }

  // Returns a stretch to ask about. It is not returned again before one of the calls below.
  std::optional<Key> take_due(MonoTime now);
  // There was no usable answer.
  void retry_at(Key key, MonoTime at);
  // The stretch stays as it is for now, with `live` records.
  void keep(Key key, std::uint64_t live, MonoTime now);
  void collected(Key key, bool has_survivors, MonoTime now);

  // Returns true if the stretch's last tasks are being worked on, so that waiting a little saves
  // copying them.
  [[nodiscard]] bool is_finishing(Key key, MonoTime now) const;

 private:
  struct Entry {
    std::uint64_t records = 0;
    std::uint64_t unread = 0;  // Live at the last answer, less what was read since.
    bool collected = false;
    bool urgent = false;
    Duration pause{};               // Before the next question, while it is urgent.
    std::optional<MonoTime> due{};  // Unset while it is taken.
    // The first and the last read that left it mostly garbage.
    std::optional<MonoTime> finishing_since{};
    MonoTime read_at{};
  };
  using Queue = std::set<std::pair<MonoTime, Key>>;

  void schedule(Key key, Entry& entry, bool urgent, MonoTime at);

  std::map<Key, Entry> entries_;
  Queue urgent_;
  Queue others_;
  MonoTime others_not_before_{};
};

}  // namespace baton::manager
