// EntryProposer: turns queued commands into log entries.
//
// An entry is built at the end of a loop turn, so all commands of that turn share it. While
// earlier entries are uncommitted, commands may have to wait in the queue (see ProposalWindow).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "center/service/command_queue.h"
#include "center/service/ledger_host.h"
#include "center/storage/entry_codec.h"
#include "common/base/job_gate.h"
#include "common/base/loop.h"
#include "common/raft/proposal_window.h"

namespace baton::center {

class EntryProposer {
 public:
  // Called when an entry was applied. It is not called if the entry was lost or its fate is
  // unknown; the connections are closed in that case, and the managers retry.
  using Applied = std::function<void(const MergedEntry&, Lsn, const Effects&)>;

  // `host` and `loop` must outlive the proposer. `before_entry` runs before an entry is built, and
  // what it gives to push_own() becomes part of that entry.
  EntryProposer(Loop& loop, LedgerHost& host, Closure before_entry,
                CommandQueue::BeforeRegister before_register, Applied applied)
      : loop_(loop),
        host_(host),
        before_entry_(std::move(before_entry)),
        queue_(std::move(before_register)),
        applied_(std::move(applied)) {}

  // Call these when leadership begins and ends. stop() abandons queued and in-flight commands; the
  // center's own get a null outcome.
  void start();
  void stop();

  void push(CommandFramePtr frame);
  void push_own(const Command& command, OwnDone done = {});
  // Proposes Continue commands, one at a time, while the ledger has unfinished jobs.
  void continue_jobs();

  // Puts the step into the next entry, whenever that is proposed.
  void push_poll_step(std::uint64_t serial, bool begins) { steps_.emplace_back(serial, begins); }
  // Proposes the next entry soon, even if it has no command.
  void hurry();

  // These count the entries since start().
  [[nodiscard]] std::uint64_t proposed() const { return proposed_; }
  [[nodiscard]] std::uint64_t answered() const { return proposed_ - in_flight_; }
  // Calls `done` once so many entries are applied and their grants are sent, possibly within this
  // call. It is never called if the term ends first.
  void when_answered(std::uint64_t entries, Closure done);

  [[nodiscard]] bool is_started() const { return started_; }
  [[nodiscard]] bool idle() const { return queue_.empty() && in_flight_ == 0; }

 private:
  void schedule_pump();
  [[nodiscard]] bool may_propose() const;
  void pump();
  void entry_done(const MergedEntry& merged, Lsn index, const Effects* effects);

  Loop& loop_;
  LedgerHost& host_;
  const Closure before_entry_;
  CommandQueue queue_;
  const Applied applied_;
  ProposalWindow window_;
  PollSteps steps_;
  std::multimap<std::uint64_t, Closure> waiting_;  // See when_answered().
  std::uint64_t proposed_ = 0;
  std::uint64_t in_flight_ = 0;
  bool hurried_ = false;
  bool started_ = false;
  bool continue_in_flight_ = false;
  bool pump_posted_ = false;
  std::uint64_t turn_ = 0;  // Incremented by start() and stop() to detect stale callbacks.
  JobGate gate_;  // Declared last, so that it closes before the other members are destroyed.
};

}  // namespace baton::center
