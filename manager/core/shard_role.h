// ShardRole: what one shard is to this manager. It alone decides whether the manager may append.
//
//   state          input                                                   next state
//   sole           the manager gets a new shard                            sealed
//   sole, sealed   the ledger wants copies                                 growing
//   growing        the log has become a Raft group                         follower
//   follower       it leads the open shard that it has registered for      owner waiting
//                  it leads any other shard of tasks                       keeper
//                  it leads a topic                                        topic leader
//   owner waiting  the ledger accepts its term                             owner
//   topic leader   the ledger seals it, or its log turns out to be short   sealed
//   sealed topic   a restored ledger has forgotten the seal                topic leader
//   any leader     its term ends, or it gains or loses the ownership       follower
//
// Only a sole copy, an owner and a topic leader ever append. The caller performs the effects that an
// input returns. docs/internals/copies.md ("One writer, any leader") gives the reasons.
#pragma once

#include <cstddef>
#include <cstdint>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::manager {

// After this long, a leader acts as if the center were away.
inline constexpr Duration kCenterMissed = std::chrono::seconds(1);

class ShardRole {
 public:
  enum class State : std::uint8_t {
    kSole,          // The only copy of the manager's own shard, without Raft.
    kGrowing,       // Its last writes are ending, so that it can become a Raft group.
    kFollower,      // Also a Raft leader that has not applied all earlier entries yet.
    kKeeper,        // Leads without owning: it serves reads, reports tasks and collects.
    kOwnerWaiting,  // Leads its own shard, and waits for the ledger to accept that.
    kOwner,
    kTopicLeader,
    kSealed,  // Only serves reads: an earlier shard with one copy, or the leader of a sealed topic.
  };

  // What Raft and the ledger say at this moment. A shard with one copy needs none of it.
  struct Facts {
    Term led_term{};             // The copy leads in this term, and has applied all earlier ones.
    bool settled = false;        // All that it has appended is applied and recorded.
    bool sole_voter = false;     // No other copy votes.
    bool leaving = false;        // The lead is being transferred, or the manager is stopping.
    bool closed = false;         // The ledger has sealed the shard, or is about to.
    std::size_t voters = 0;      // The number of voters that the ledger knows of.
    bool awaits_copies = false;  // The ledger says that this topic has too few voters to begin.
    Duration center_away{};
    MonoTime now{};
  };

  struct Effects {
    bool lead_ended = false;
    bool lead_began = false;
    bool stop_appending = false;   // Fail the waiting appends, and send the clients away.
    bool prepare_appends = false;  // Read the dedup table from the log.
    bool report_refusal = false;   // Tell the operator that the ledger refuses this leader.
    bool report_seal = false;      // Likewise, that it has sealed this topic.
    friend bool operator==(const Effects&, const Effects&) = default;
  };

  // REQUIRES: `state` is sole, sealed or follower.
  ShardRole(ShardId shard, State state);

  // ---- inputs ----

  // The ledger has registered this manager for the shard. That lasts while the center is away.
  // With `awaits_copies`, the shard takes no task before the ledger knows of three voters.
  void registered(bool awaits_copies);
  void registration_ended() { registered_ = false; }
  // The manager has got a new shard in place of this one.
  void replaced();
  Effects begin_growing();
  void grown();
  // Ends a lead that the facts no longer support, or else begins one. So call it again after an end.
  Effects advance(const Facts& facts);
  // The copy is about to be closed.
  Effects end_lead();
  // The ledger's answer to this term's `lead`. `seals` says that the topic is sealed.
  Effects ledger_answered(ErrorCode verdict, bool seals);
  // A topic's leader has found that its log ends before events that were confirmed.
  void went_back();

  // ---- answers ----

  [[nodiscard]] bool may_append(const Facts& facts) const;
  // Returns true if it leads in the facts' term, is going to stay, and its log can be trusted.
  [[nodiscard]] bool may_serve(const Facts& facts) const;

  [[nodiscard]] State state() const { return state_; }
  // The term in which it leads, or 0. It is the shard's epoch once the ledger has accepted it.
  [[nodiscard]] Term term() const { return term_; }
  [[nodiscard]] bool leads() const { return static_cast<bool>(term_); }
  [[nodiscard]] bool is_replicated() const { return leads() || state_ == State::kFollower; }
  [[nodiscard]] bool owns() const {
    return state_ == State::kOwnerWaiting || state_ == State::kOwner;
  }
  [[nodiscard]] bool is_registered() const { return registered_; }
  [[nodiscard]] bool is_accepted() const { return lead_.accepted; }
  [[nodiscard]] bool is_refused() const { return lead_.refused; }
  [[nodiscard]] bool has_gone_back() const { return lead_.went_back; }

 private:
  // What is known of the current lead. All of it is forgotten when that ends.
  struct Lead {
    MonoTime since{};
    bool accepted = false;
    bool refused = false;
    int conflicts = 0;  // answers of the ledger in a row that named a later term
    bool sealed_by_ledger = false;
    bool went_back = false;
  };

  void enter(State next);

  const bool holds_events_;
  State state_;
  Term term_;  // Invariant: set exactly in the states of a leader.
  Lead lead_;
  bool registered_ = false;
  bool awaits_copies_ = false;
  bool had_all_voters_ = false;
};

}  // namespace baton::manager
