// Leadership: what a member does during one term in which it leads. It sends each follower the entries
// that it lacks, confirms read indexes, and transfers the lead. RaftGroup creates and destroys it.
//
// It never changes the log, and does not decide what is committed. Runs on the loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "common/raft/lead_choice.h"
#include "common/raft/progress.h"
#include "common/raft/raft_mesh.h"
#include "common/raft/raft_store.h"

namespace baton {

// The values are those of CenterState in the protocol.
enum class MemberState : std::uint8_t { kDown, kDoubtful, kBehind, kUp };

class Leadership {
 public:
  // A quiet group still has a heartbeat of its own at least this often.
  static constexpr Duration kQuietMax = std::chrono::seconds(4);

  struct Hooks {
    std::function<void(MemberId to, v1::RaftMessage, std::span<const BatchPtr>)> send;
    Closure on_read_confirmed;  // Only at a sole voter, which gets no answers.
  };
  // `commit` is the group's commit index. `mesh` may be null while there is no other member.
  Leadership(Loop& loop, RaftStore& store, RaftMesh* mesh, const Lsn& commit,
             std::uint64_t learner_rate, Hooks hooks);

  // ---- For the owner of the group ----

  // A member is behind if it lacks an entry that was committed a second ago.
  [[nodiscard]] MemberState state_of(MemberId id) const;
  // Returns the last entry that the member is known to have stored.
  [[nodiscard]] Lsn match_of(MemberId id) const;
  // What the owner sends to a learner outside of Raft comes from the same budget. A voter always may.
  [[nodiscard]] bool may_send_to(MemberId id) const;
  void note_sent(MemberId id, std::size_t bytes);

  // Read index (thesis 6.4): asks the voters whether this member still leads, and writes nothing. Once
  // confirmed_read_request() reaches the result, no later term had a leader at the time of this call.
  // The caller must have applied an entry of this term, and waits for its own later entries.
  std::uint64_t request_read_index();
  [[nodiscard]] std::uint64_t confirmed_read_request() const;

  // Leadership transfer (thesis 3.10). The group takes no entries until that voter has them all and
  // leads, or three election timeouts have passed, which allows for slow syncs.
  // REQUIRES: it is another voter.
  void transfer_to(MemberId transferee);
  [[nodiscard]] bool is_transferring() const { return static_cast<bool>(transferee_); }

  // ---- For RaftGroup ----

  [[nodiscard]] const std::map<MemberId, Progress>& followers() const { return followers_; }
  // Returns what Raft knows of the voters.
  [[nodiscard]] LeadFacts lead_facts() const;
  // Returns the first entry that is not committed, or that some follower lacks.
  [[nodiscard]] Lsn first_needed() const;
  // The same without the followers that are behind. Their entries are read from the disk.
  [[nodiscard]] Lsn first_needed_soon() const;
  void on_entry_added(std::size_t bytes);
  void on_configuration_changed();
  void on_heartbeat();
  // Returns true if this heartbeat may be left out (replicas.md, "Quiet groups").
  [[nodiscard]] bool stays_quiet() const;
  [[nodiscard]] bool is_quiet() const { return quiet_since_.has_value(); }
  void note_activity();
  // What was sent on the earlier connection may be lost.
  void on_reconnected(MemberId id);
  // Sends the followers what they lack, as far as the limits allow and it is not deferred.
  void replicate();

  enum class Answer : std::uint8_t {
    kIgnored,
    kTaken,
    kLostUncommitted,  // A voter has lost entries that it had acknowledged, before their commit.
  };
  Answer on_appended(MemberId from, const v1::RaftAppended& appended);

 private:
  struct IndexAt {
    Lsn index;
    MonoTime at{};
  };

  [[nodiscard]] MonoTime now() const { return mesh_ != nullptr ? mesh_->now() : loop_.now(); }
  [[nodiscard]] const Configuration& configuration() const { return store_.configuration(); }
  [[nodiscard]] bool is_behind(const Progress& follower) const {
    return follower.match < commits_.front().index;
  }
  [[nodiscard]] bool is_idle() const;
  [[nodiscard]] std::optional<MonoTime> heard_at(MemberId id, const Progress& follower) const;
  void leave_quiet();
  [[nodiscard]] bool may_defer(MemberId id, const Progress& follower) const;
  void defer(Progress& follower);
  void replicate(MemberId id, Progress& follower);
  [[nodiscard]] BatchPtr find_entry(const Progress& follower, Lsn index) const;
  void read_from_disk(MemberId id, Progress& follower);
  void send_append(MemberId id, Progress& follower, std::span<const BatchPtr> batches = {});
  void probe(MemberId id, Progress& follower, Lsn next);
  void watch_own_sync();
  void send_timeout_now();

  Loop& loop_;
  RaftStore& store_;
  RaftMesh* const mesh_;
  const Lsn& commit_;
  const std::uint64_t learner_rate_;
  const Hooks hooks_;
  std::map<MemberId, Progress> followers_;  // voters and learners
  std::deque<IndexAt> commits_;             // at each heartbeat; the first is at least a second old
  IndexAt stored_;                  // when its own disk last made progress, or had nothing to do
  std::uint64_t read_request_ = 0;  // the newest that has been sent
  bool read_request_posted_ = false;
  std::vector<std::pair<Duration, MemberId>> by_speed_;  // kept for its memory
  bool checks_deferred_ = false;                         // A timer will call replicate().
  MonoTime busy_at_ = now();                             // when the group last had anything to do
  std::optional<MonoTime>
      quiet_since_;  // the last heartbeat, if that told the followers to be quiet
  MemberId transferee_;
  MonoTime transfer_deadline_{};
  bool sent_timeout_now_ = false;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
