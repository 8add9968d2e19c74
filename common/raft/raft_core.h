// RaftCore: C-Raft's raft_step() in Baton's terms. It does no I/O: values and `now` go in.
//
// C-Raft does this for us: it keeps term and vote, grants and counts pre-votes and votes, checks that
// an append matches the log, computes the commit index, and deposes a leader that hears no majority.
// It also times a follower's first pre-vote, and says when a new leader needs an empty entry.
// It knows only the voters, and of each entry only the term.
//
// We do the rest, and discard the appends that C-Raft would send. leadership.h has replication,
// learners, read index and leadership transfer. raft_group.h times elections, filters votes, guards
// changes of the configuration and installs snapshots. raft_store.h and raft_mesh.h do the I/O.
// "C-Raft's traps" in docs/internals/replicas.md gives the reasons.
//
// Only raft_core.cc includes C-Raft. It relies on these internals, so check them before an update:
//
//   candidate_state.in_pre_vote      read, because no function tells a pre-vote from an election
//   configuration_uncommitted_index  read, because we must report when that entry is committed
//   last_stored                      read, so that no entry is reported as stored twice
//   trail.snapshot.index             read, so that no snapshot is reported twice
//   tracer                           cleared, because the default one is not thread-safe
//   who frees what a step is given   entries and configurations; it changes after release 0.22.1
//
// Some of its input is made up: the snapshots and the shift of all indexes by one, the request in
// see_term(), the clock in campaign(), `disrupt_leader` in each request for a vote, an ack of 0 for a
// rejection, and the voters of RaftGroup::voters_for_core().
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <variant>
#include <vector>

#include "common/base/time.h"
#include "common/raft/configuration.h"

struct raft;          // NOLINT(readability-identifier-naming)
struct raft_event;    // NOLINT(readability-identifier-naming)
struct raft_message;  // NOLINT(readability-identifier-naming)

namespace baton {

class RaftCore {
 public:
  struct Start {
    MemberId self;
    // Includes `self`. If that is all, it leads at once, in `term`, which must therefore be new.
    std::vector<MemberId> voters;
    Term term;
    MemberId voted_for;
    LogPosition committed;
    std::vector<Term> later;  // of the entries after `committed`, which are all stored
    Duration election_timeout{};
    std::uint32_t seed = 0;
  };

  struct RequestVote {
    LogPosition last;
    bool pre_vote = false;
  };
  struct Vote {
    Term term;
    bool granted = false;
    bool pre_vote = false;
  };
  struct Ack {
    Lsn stored;
  };
  struct Message {
    MemberId to;
    std::variant<RequestVote, Vote, Ack> what;
  };

  RaftCore(const Start& start, MonoTime now);
  ~RaftCore();
  RaftCore(const RaftCore&) = delete;
  RaftCore& operator=(const RaftCore&) = delete;

  [[nodiscard]] Term term() const;
  [[nodiscard]] MemberId voted_for() const;
  [[nodiscard]] bool leads() const;
  // Returns true while it asks for votes, and not just for pre-votes.
  [[nodiscard]] bool is_candidate() const;
  // It may fall at a follower, so the caller keeps the maximum.
  [[nodiscard]] Lsn commit() const;
  // Send them only once term() and voted_for() are durable.
  std::vector<Message> take_messages() { return std::exchange(messages_, {}); }
  // Returns true once if a new leader has added an empty entry, to commit those before it.
  bool take_barrier() { return std::exchange(barrier_, false); }

  // A follower may call an election, and a leader that hears no majority steps down.
  void tick(MonoTime now);
  // As if the election timeout had passed. Does nothing while entries are not stored yet.
  // REQUIRES: it does not lead.
  void campaign(MonoTime now);
  // Enters a later term as a follower.
  void see_term(Term term, MonoTime now);
  // The log is durable up to `index`.
  void stored(Lsn index, MonoTime now);
  // Forgets the terms of the entries up to `committed`.
  void forget(Lsn committed, MonoTime now);

  // Messages from others. REQUIRES: except for on_vote(), the sender is in this term.
  void on_request_vote(MemberId from, const RequestVote& request, MonoTime now);
  void on_vote(MemberId from, const Vote& vote, MonoTime now);
  void on_timeout_now(MemberId from, LogPosition last, MonoTime now);
  // Returns nothing if the log lacks `prev`. Otherwise returns the index from which the entries are
  // new: they replace whatever the log has there. REQUIRES: it does not lead, and `prev` does not
  // precede or contradict a committed entry.
  std::optional<Lsn> on_append(MemberId from, LogPosition prev, std::span<const Term> terms,
                               Lsn commit, MonoTime now);

  // REQUIRES, for the rest: it leads.
  void submit(MonoTime now);
  // Submits an entry that changes the voters. REQUIRES: the last such entry is committed.
  void submit(const std::vector<MemberId>& voters, MonoTime now);
  // Also counts as a sign of life, for which `stored` may be 0.
  void on_ack(MemberId from, Lsn stored, MonoTime now);

 private:
  struct Stepped {
    std::optional<Lsn> first_new;
    bool rejected = false;
  };
  Stepped step(raft_event& event, MonoTime now);
  Stepped receive(MemberId from, raft_message& message, MonoTime now);

  const std::unique_ptr<raft> raft_;
  const Duration election_timeout_;
  Duration ahead_{0};  // C-Raft's clock runs ahead of `now` by the timeouts that campaign() skipped
  std::vector<Message> messages_;
  bool barrier_ = false;
  std::vector<MemberId> changing_;  // the voters of a change that is not committed yet
};

}  // namespace baton
