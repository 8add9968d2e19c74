// RaftGroup: one member of a group that replicates a log. It joins C-Raft (raft_core.h) to the disk
// (raft_store.h) and to the other members (raft_mesh.h). A log without other members is a group of one.
//
// Nothing is sent before the term and the vote that it rests on are durable. The owner may use an
// entry once it is committed and on this disk. docs/internals/replicas.md has the rules.
//
// Runs on the loop, and never calls back inside a call. The parts are raft_group.cc (shared),
// raft_group_elect.cc (votes and doubt), raft_group_follow.cc and raft_group_lead.cc.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/raft/raft_core.h"
#include "common/raft/raft_mesh.h"
#include "common/raft/raft_store.h"

namespace baton {

// Begins the message of the failure of a member whose committed entries are not the leader's.
inline constexpr char kHistoryDiffers[] = "history differs";

enum class MemberState : std::uint8_t { kDown, kDoubtful, kBehind, kUp };

class RaftGroup final : private RaftMesh::Group {
 public:
  struct Options {
    RaftStore::Options store{.batches = {.rests = true}};
    RaftMesh* mesh = nullptr;  // may be null for a group that stays alone
    bool trust_tail = false;   // The operator vouches for the log until it has met a leader.
    bool waits = false;        // It neither leads nor votes before stop_waiting().
    // If this is above the configuration's, the member drops all others, and goes on alone.
    Generation restored{};
    Lsn restored_to{};    // If set, it then also drops the entries after this one.
    StoreId directory{};  // its own, for such a configuration if it has never had one
    // Returns true for a data entry that is taken even without room.
    std::function<bool(const BatchPtr&)> frees_room{};
  };
  struct Events {
    Closure on_change;  // The owner should look at whatever it depends on.
    // The disk has failed, or the history differs. The group does nothing any more.
    std::function<void(const Status&)> on_failed;
  };

  // Blocks. The referenced objects must outlive the group.
  static Result<std::unique_ptr<RaftGroup>> open(Loop& loop, Worker& worker, Store& store,
                                                 Random& random, Options options);
  ~RaftGroup() override;
  void start(Events events);

  [[nodiscard]] const RaftStore& store() const { return *store_; }
  [[nodiscard]] MemberId self() const { return store_->self(); }
  [[nodiscard]] Duration election_timeout() const;
  [[nodiscard]] Term term() const { return store_->term(); }
  [[nodiscard]] const Configuration& configuration() const { return store_->configuration(); }
  [[nodiscard]] const Configuration& committed_configuration() const {
    return store_->configuration_at(commit_);
  }
  [[nodiscard]] bool is_sole_voter() const;
  [[nodiscard]] bool leads() const { return lead_ != nullptr; }
  // The member that this one hears leading, and its name. Unset and empty if there is none.
  [[nodiscard]] MemberId leader() const { return leads() ? self() : leader_; }
  [[nodiscard]] std::string leader_name() const;
  // This member's state, as far as it knows. Without a leader it is down.
  [[nodiscard]] MemberState state() const;
  // The last entry that is committed and on this disk.
  [[nodiscard]] Lsn usable() const { return std::min(commit_, store_->stored()); }
  [[nodiscard]] Lsn committed() const { return commit_; }
  // When a data entry was last added to the log, if one was since the open.
  [[nodiscard]] std::optional<MonoTime> last_data_at() const { return last_data_at_; }

  // See RaftStore. compact() keeps what other members lack, unless `cut_all` is set.
  void release(Lsn index) { store_->release(index); }
  void compact(Lsn index, std::uint32_t chain, bool cut_all, KvBatch changes, BatchLog::Done done);

  // ---- A member that waits ----

  [[nodiscard]] bool waits() const { return waits_; }
  void stop_waiting();
  // Its log is a copy from before the group grew: it votes again only when it has followed a leader.
  void doubt_configuration();

  // ---- A follower that is too far behind ----

  // Returns true if the leader no longer has the entries that this member lacks.
  [[nodiscard]] bool needs_snapshot() const { return needs_snapshot_ && leader_; }
  // Returns ok if skip_to() may follow, retry_later, or conflict if the log has that entry by now.
  [[nodiscard]] Status check_skip(LogPosition snapshot) const;
  // See RaftStore.
  Status skip_to(LogPosition snapshot, std::uint32_t chain, const Configuration& configuration,
                 KvBatch changes);
  // The next three are for a member that fetches what it lacks in pieces.
  // Takes the entries after committed(), which are committed too. The segment ends at entry `end`.
  // Returns false if there is no leader, or they do not follow.
  bool take_committed(std::span<const std::string_view> entries, Lsn end);
  // Learns that this entry is committed. Returns false if there is no leader, or the log lacks it.
  bool commit_through(LogPosition entry);
  // Corrects the CRC of a snapshot that no entry follows yet. Blocks, and fails as skip_to() does.
  Status set_chain(std::uint32_t chain, KvBatch changes);

  // While it has no room, it drops the data entries that a leader sends.
  void set_has_room(bool room) { has_room_ = room; }
  [[nodiscard]] bool has_room() const { return has_room_; }

  // ---- The leader. REQUIRES, but for the first two: leads(). ----

  // Returns true if it leads, and is not handing over.
  [[nodiscard]] bool takes_entries() const { return leads() && !lead_->transferee; }
  // Returns true if it takes entries, and the last configuration and an entry of this term are committed.
  [[nodiscard]] bool may_change_configuration() const;
  // The entries up to this one are those of earlier leaders, and the barrier that commits them.
  [[nodiscard]] Lsn inherited() const { return lead_->inherited; }
  // Returns the entry's index. REQUIRES: takes_entries(), and it is no configuration.
  Lsn append(BatchKind kind, std::string_view body = {}, std::uint32_t work = 1,
             bool end_mark = false);
  // The version of the next configuration, which is also the id of a member that it adds.
  [[nodiscard]] std::uint64_t next_version(Generation generation) const;
  // REQUIRES: may_change_configuration(); at most one voter comes or goes, and not this one.
  void change_configuration(const Configuration& next, bool end_mark = false);

  // Asks the voters whether it still leads, and writes nothing. Once confirmed_read_request() has reached the
  // result, no other member had begun to lead at the time of this call.
  std::uint64_t request_read_index();
  [[nodiscard]] std::uint64_t confirmed_read_request() const;

  struct Progress {
    MemberState state = MemberState::kDown;
    Lsn stored;
  };
  [[nodiscard]] Progress progress_of(MemberId id) const;
  // Returns the other voter that is up and has stored most, if there is one.
  [[nodiscard]] MemberId best_transferee(
      const std::function<bool(const Member&)>& may_lead = {}) const;
  // Takes no entries until that voter has them all and leads, or some election timeouts have passed.
  void transfer_leadership(MemberId transferee);

 private:
  // What another member has told since the open.
  struct Fellow {
    std::string name;
    Term term;
    Lsn held;
    std::optional<LogPosition> last;
    Term first_term;        // that of its first standing
    Term term_told;         // to it
    bool has_told = false;  // its standing, since the last heartbeat without a leader
  };
  struct Follower {
    Lsn next;
    Lsn match;
    std::uint64_t round = 1;
    std::uint64_t read_request = 0;  // the last that it has answered
    bool probing = false;            // It gets no entries until it has accepted a heartbeat.
    bool reading = false;
    bool doubtful = false;
    std::optional<MonoTime> heard_at;
    std::deque<std::pair<Lsn, std::size_t>>
        flights;  // last entry and bytes of each unanswered append
    std::size_t flight_bytes = 0;
  };
  struct Lead {
    Lsn inherited;
    std::map<MemberId, Follower> followers;
    std::deque<std::pair<MonoTime, Lsn>>
        commits;  // at each heartbeat; the first is about a second old
    std::uint64_t read_request = 0;
    bool calls_roll = false;  // at the end of this turn
    MemberId transferee;
    MonoTime transferee_until{};
    bool transferee_urged = false;
    Lsn stored;  // when it last moved, or had nothing to do:
    MonoTime stored_at{};
  };

  // A term whose leader is not known yet.
  struct Election {
    int failed = 0;  // so many before it, in a row
    MonoTime since{};
    Duration patience{};
  };

  RaftGroup(Loop& loop, Random random, Options options, std::unique_ptr<RaftStore> store);

  void on_message(const std::string& sender, const v1::RaftMessage& message,
                  std::span<const std::string_view> batches) override;
  void on_reached(const std::string& name) override;
  void on_lost(const std::string& name) override;
  void on_heartbeat() override;

  [[nodiscard]] MonoTime now() const { return mesh_ != nullptr ? mesh_->now() : loop_.now(); }
  [[nodiscard]] bool leads_alone() const { return !waits_ && is_sole_voter(); }
  [[nodiscard]] bool is_outsider(MemberId id, const std::string& name, bool appends) const;
  [[nodiscard]] std::vector<MemberId> voters_for_core() const;
  void secede();
  void refresh_core();
  void on_store_progress();
  void settle();
  void notify();
  void notify_later();
  void send(MemberId to, v1::RaftMessage message, std::span<const BatchPtr> batches = {});
  void fail(const Status& status);

  [[nodiscard]] bool may_elect(LogPosition last) const;
  [[nodiscard]] bool may_campaign() const;
  void campaign_soon();
  void await_election();
  void campaign_if_due();
  void pass_on(MemberId to, const RaftCore::AskVote& ask);
  void pass_on(MemberId to, const RaftCore::Vote& vote);
  void on_vote(MemberId from, const v1::RaftVote& vote);
  void tell_log_status(MemberId to);
  void on_log_status(Fellow& fellow, const v1::RaftMessage& message);

  void on_append(MemberId from, const v1::RaftAppend& append,
                 std::span<const std::string_view> bytes);
  [[nodiscard]] std::optional<std::vector<BatchPtr>> check_batches(
      const v1::RaftAppend& append, std::span<const std::string_view> bytes) const;
  bool offer(LogPosition prev, std::span<const BatchPtr> batches, Lsn commit);
  void take(std::span<const BatchPtr> batches);
  void fail_for_history(Lsn index);
  void pass_on(MemberId to, const RaftCore::Ack& ack);
  void answer(MemberId to, Lsn index, bool rejected);

  void begin_lead();
  void list_followers();
  void beat_as_leader();
  [[nodiscard]] Lsn wanted_from() const;
  void replicate();
  void replicate(MemberId id, Follower& follower);
  void send_entries(MemberId id, Follower& follower, std::span<const BatchPtr> batches = {});
  void go_back(MemberId id, Follower& follower, Lsn next);
  void on_appended(MemberId from, const v1::RaftAppended& appended);
  void urge_transferee();

  Loop& loop_;
  Random random_;
  const Options options_;
  RaftMesh* const mesh_;
  const std::unique_ptr<RaftStore> store_;
  Events events_;

  // Null while the store has entries that it does not know. It learns of other voters only as a
  // leader, so a follower starts it again whenever they change.
  std::unique_ptr<RaftCore> core_;
  std::vector<MemberId> core_voters_;  // empty if it must be started again in any case
  const Term opened_in_;
  bool term_is_unused_;  // The open has begun it.
  bool waits_;
  bool trusts_tail_;
  bool has_room_ = true;
  bool failed_ = false;
  bool notify_posted_ = false;
  Lsn commit_;
  std::optional<MonoTime> last_data_at_;
  std::map<MemberId, Fellow> fellows_;
  std::vector<std::pair<MemberId, v1::RaftMessage>> unsent_;  // while the store is recording
  std::unique_ptr<Lead> lead_;
  std::optional<Election> election_;

  // What the leader of this term has told.
  MemberId leader_;
  MonoTime leader_heard_at_{};
  std::uint64_t round_ = 0;
  std::uint64_t read_request_ = 0;
  bool behind_ = false;
  bool needs_snapshot_ = false;
  Lsn keep_from_;
  std::optional<Lsn> doubt_until_;
  Loop::TimerId campaign_timer_ = 0;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
