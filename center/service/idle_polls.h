// IdlePolls: answers the polls of idle REST workers without entries of their own.
//
// Such a worker ends its lines every few seconds, and then opens equal ones. Written out, these
// commands would push the history of tasks out of the archive. So they are answered at once, and the
// next entry has a poll step of about one byte in their place. Inactive below feature level 8.
//
// A step does in the ledger what its commands would have done, and comes before everything else in
// its entry. So no task is granted to a poll that has ended, and a new task finds a poll that has begun.
// The steps that a leader has not proposed are lost with its term. The next term therefore begins
// without the lines of bearer sessions, and the managers state the open ones again.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "proto/center.pb.h"

#include "center/core/ledger.h"
#include "center/service/entry_proposer.h"

namespace baton::center {

class IdlePolls {
 public:
  // The referenced objects must outlive this one.
  IdlePolls(const Ledger& ledger, EntryProposer& proposer) : ledger_(ledger), proposer_(proposer) {}

  // If the commands from `first` on end or repeat a session's poll, takes a step for them and returns
  // their number; they have succeeded. Otherwise returns 0, and the first is left to `frame`.
  int absorb(const v1::ChannelCommands& request, int first, const CommandFramePtr& frame);
  // Call it after each entry, which may have made tasks ready for a poll that it did not know.
  void after_entry();
  // Calls `done` once the ledger shows who is polling now, possibly within this call.
  void when_written(Closure done);

 private:
  // What the ledger has not applied yet of one session.
  struct Unapplied {
    std::weak_ptr<CommandFrame> frame;  // The last one with a demand or an end of the session.
    // The entries that have its last steps, as EntryProposer counts them.
    std::uint64_t ends_in = 0;
    std::uint64_t begins_in = 0;
    std::vector<SessionDemand> poll;  // Of the step that begins.
  };

  bool end(const SessionView& view, Unapplied& unapplied);
  bool begin(SessionView view, Unapplied& unapplied);
  [[nodiscard]] bool may_get_task(const Unapplied& unapplied) const;
  [[nodiscard]] std::uint64_t next_entry() const { return proposer_.proposed() + 1; }

  const Ledger& ledger_;
  EntryProposer& proposer_;
  std::map<SessionId, Unapplied> unapplied_;
};

}  // namespace baton::center
