// ReplicatedLog orders the ledger's entries and makes each durable before delivering it.
//
// Leadership may end at any time. GroupLog (group_log.h) is the implementation. All
// calls and callbacks happen on the node's loop. Callbacks are posted, never made inside a call.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"

namespace baton {

// The outcome of a proposal.
enum class ProposalFate : std::uint8_t {
  kApplied,  // committed and handed to on_entry, with its index
  kDropped,  // will never be committed
  kUnknown,  // leadership ended, but another leader may still commit it
};

// Supplies the pages of a snapshot while it is being written.
class SnapshotSource {
 public:
  virtual ~SnapshotSource() = default;
  virtual std::optional<std::string> next_page() = 0;
};

class ReplicatedLog {
 public:
  struct Events {
    // Receives each committed entry exactly once per process run, in index order. The log's own
    // entries, such as a change of its members, are empty.
    std::function<void(Lsn index, Term term, std::string_view entry)> on_entry;
    // This node leads in a new term, and has had all earlier entries. The owner proposes TermStart, and starts serving once
    // that is applied.
    std::function<void(Term term)> on_leader;
    std::function<void(Term term)> on_follower;
    // A write or sync failed. Nothing more will be acknowledged, and the process must exit.
    std::function<void(const Status&)> on_failed;
    // The entry that was just handed out was marked.
    std::function<void()> on_mark = {};
  };

  virtual ~ReplicatedLog() = default;

  // restore() returns the newest snapshot's pages and index. Later entries arrive through on_entry.
  // Call it once, before start().
  struct Restored {
    Lsn index;  // 0: no snapshot
    std::vector<std::string> pages;
  };
  virtual Result<Restored> restore() = 0;
  virtual void start(Events events) = 0;

  // Calls `done(kApplied, index)` right after on_entry returns for that index, before the next
  // on_entry. The proposal is dropped if this node is not the leader. `work` counts the
  // commands and tasks in the entry, which tells the log how busy its owner is.
  virtual void propose(std::string entry, std::uint32_t work,
                       std::function<void(ProposalFate, Lsn)> done) = 0;
  // Marks the next proposal, so that all members can do something at the same entry.
  virtual void mark_next() = 0;
  // Calls `done(ok)` once all earlier proposals are applied and leadership is confirmed. Use it for
  // linearizable reads.
  virtual void barrier(std::function<void(Status)> done) = 0;

  [[nodiscard]] virtual bool is_leader() const = 0;
  // Returns true if another member could lead.
  [[nodiscard]] virtual bool has_rivals() const = 0;
  // Returns true if there were other members at the last entry that was handed out, or are now.
  [[nodiscard]] virtual bool is_shared() const = 0;
  [[nodiscard]] virtual Term term() const = 0;
  [[nodiscard]] virtual Lsn last_index() const = 0;   // last committed
  [[nodiscard]] virtual Lsn first_index() const = 0;  // first retained
  [[nodiscard]] virtual std::uint64_t bytes_since_snapshot() const = 0;

  // Writes a snapshot of the state at `index`, a few pages per loop turn, then drops the entries it
  // covers. Only one may be in progress. The old snapshot is kept until the new one is synced.
  // Ends with retry_later, and changes nothing, if the disk has no room for it.
  virtual void save_snapshot(Lsn index, std::unique_ptr<SnapshotSource> source,
                             std::function<void(Status)> done) = 0;
};

}  // namespace baton
