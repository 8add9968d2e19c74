// RaftGroup: one member of a group that replicates a log. It joins C-Raft (raft_core.h) to the disk
// (raft_store.h) and to the other members (raft_mesh.h), and has a Leadership while it leads. A log
// without other members is a group of one. The group's owner is the code that applies its entries.
//
// Nothing is sent before the term and the vote that it rests on are durable. The owner may use an
// entry once it is committed and on this disk. Comments cite docs/internals/replicas.md, and as
// "thesis" Diego Ongaro's "Consensus: Bridging Theory and Practice" (2014).
//
// Runs on the loop, and never calls back inside a call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/check.h"
#include "common/raft/leadership.h"
#include "common/raft/raft_core.h"
#include "common/raft/raft_mesh.h"
#include "common/raft/raft_store.h"

namespace baton {

class RaftGroup final : private RaftMesh::Group {
 public:
  struct Options {
    RaftStore::Options store{.batches = {.rests = true}};
    RaftMesh* mesh = nullptr;  // may be null for a group that stays alone
    bool trust_tail = false;   // The operator vouches for the log until it has met a leader.
    bool waits = false;        // A sole voter neither leads nor votes before stop_waiting().
    // If this generation is above the configuration's, the member drops all others and goes on alone.
    Generation restored{};
    Lsn restored_to{};    // If set, it then also drops the entries after this one.
    StoreId directory{};  // This member's store, in case no configuration has named it yet.
    // Returns true for a data entry that is taken even without room.
    std::function<bool(const BatchPtr&)> frees_room{};
    std::uint64_t learner_rate = 0;  // See FillBudget.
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
  [[nodiscard]] bool is_sole_voter() const { return configuration().is_sole_voter(self()); }
  [[nodiscard]] bool leads() const { return leadership_ != nullptr; }
  // The member that this one hears leading, and its name. Unset and empty if there is none.
  [[nodiscard]] MemberId leader() const { return leads() ? self() : leader_.id; }
  [[nodiscard]] std::string leader_name() const;
  // This member's state, as far as it knows. Without a leader it is down.
  [[nodiscard]] MemberState state() const;
  // The last entry that is committed and on this disk.
  [[nodiscard]] Lsn usable() const { return std::min(commit_, store_->stored()); }
  [[nodiscard]] Lsn committed() const { return commit_; }
  // Returns true if all that this member and its leader have in their logs is usable here.
  [[nodiscard]] bool is_level() const {
    return leader() && !needs_snapshot() && usable() == store_->last().index &&
           (leads() || usable() >= leader_.last);
  }
  // Returns true if the group is so idle that it does without heartbeats of its own.
  [[nodiscard]] bool is_quiet() const {
    return leads() ? leadership_->is_quiet() : leader_.id && leader_.quiet_until;
  }
  // When a data entry was last added to the log, if one was since the open.
  [[nodiscard]] std::optional<MonoTime> last_data_at() const { return last_data_at_; }

  // See RaftStore. compact() keeps what other members lack, unless `cut_all` is set.
  void release(Lsn index);
  void compact(Lsn index, std::uint32_t chain, bool cut_all, KvBatch changes, BatchLog::Done done);

  // ---- A sole voter whose directory may be a copy from before the group grew ----

  [[nodiscard]] bool waits() const { return waits_; }
  void stop_waiting();
  // The directory is such a copy, so the member votes again only after it has followed a leader.
  void doubt_configuration() { store_->set_doubtful(true); }

  // ---- A follower that is too far behind ----

  // Returns true if the leader no longer has the entries that this member lacks.
  [[nodiscard]] bool needs_snapshot() const { return leader_.needs_snapshot && leader_.id; }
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

  // ---- The leader ----

  // REQUIRES: leads().
  [[nodiscard]] Leadership& leadership() const {
    BATON_CHECK(leads());
    return *leadership_;
  }
  [[nodiscard]] bool takes_entries() const { return leads() && !leadership_->is_transferring(); }
  [[nodiscard]] bool may_change_configuration() const;
  // Returns what the group knows for choose_leader(). Its owner adds the rest. REQUIRES: leads().
  [[nodiscard]] LeadFacts lead_facts() const;
  // Begins the transfer that choose_leader() calls for, if any. REQUIRES: leads().
  LeadChoice transfer_if_due(const LeadFacts& facts);
  // The entries up to this one are those of earlier leaders, and the empty one that commits them.
  [[nodiscard]] Lsn inherited() const { return inherited_; }
  // Returns the entry's index. REQUIRES: takes_entries(), and the entry is no configuration.
  Lsn append(BatchKind kind, std::string_view body = {}, std::uint32_t work = 1,
             bool end_mark = false);
  // The version of the next configuration, which is also the id of a member that it adds.
  [[nodiscard]] std::uint64_t next_version(Generation generation) const;
  // REQUIRES: may_change_configuration(); at most one voter comes or goes, and not this one.
  void change_configuration(const Configuration& next, bool end_mark = false);

 private:
  // What this member has heard from another since the open. It outlasts terms, so that each member
  // can tell the other when that has lost data (replicas.md, "Doubt").
  struct Peer {
    std::string name;
    Term term;                        // the highest that it has sent
    Lsn held;                         // the last committed entry that it has had on its disk
    std::optional<LogPosition> last;  // the end of its log, by its newest log status
    Term first_term;                  // the term of its first log status
    Term term_told;                   // the highest term that this member has sent to it
    bool has_told = false;            // It has sent a log status that is not answered yet.
  };
  // What a follower knows from the leader's last append. RaftAppend describes the fields.
  struct KnownLeader {
    MemberId id;  // unset once it is silent, or the term is over
    MonoTime heard_at{};
    std::optional<MonoTime> quiet_until;  // So long the link's heartbeats count as the leader's.
    std::uint64_t round = 0;
    std::uint64_t read_request = 0;
    bool behind = false;
    bool needs_snapshot = false;
    bool dropped_entries = false;  // for lack of room, since the last answer
    Lsn keep_from;
    Lsn last;
    // The leader's last entry at the first contact. Storing that ends this member's doubt.
    std::optional<Lsn> doubt_until;
  };
  // A term whose leader is not known yet.
  struct Election {
    int next_doublings = 0;  // how often the timeout of the next election is doubled
    MonoTime since{};
    Duration timeout{};
  };

  RaftGroup(Loop& loop, Random random, Options options, std::unique_ptr<RaftStore> store);

  void on_message(const std::string& sender, const v1::RaftMessage& message,
                  std::span<const std::string_view> batches) override;
  void on_reached(const std::string& name) override;
  void on_lost(const std::string& name) override;
  bool on_heartbeat() override;
  void on_room() override;

  [[nodiscard]] MonoTime now() const { return mesh_ != nullptr ? mesh_->now() : loop_.now(); }
  [[nodiscard]] bool leads_alone() const { return !waits_ && is_sole_voter(); }
  [[nodiscard]] bool is_outsider(MemberId id, const std::string& name, bool appends) const;
  [[nodiscard]] std::vector<MemberId> voters_for_core() const;
  void continue_alone();
  void restart_core_if_stale();
  void on_store_progress();
  void apply_core_output();
  void notify();
  void notify_later();
  void send(MemberId to, v1::RaftMessage message, std::span<const BatchPtr> batches = {});
  void fail(const Status& status);

  [[nodiscard]] bool may_vote_for(LogPosition last) const;
  [[nodiscard]] bool may_campaign() const;
  void campaign_soon();
  void campaign_after(Duration delay);
  void campaign_after_start();
  bool hears_quiet_leader();
  void reset_election_timer();
  void campaign_if_due();
  void send(MemberId to, const RaftCore::RequestVote& request);
  void send(MemberId to, const RaftCore::Vote& vote);
  void on_vote(MemberId from, const v1::RaftVote& vote);
  void send_log_status(MemberId to);
  void on_log_status(Peer& peer, const v1::RaftMessage& message);

  void on_append(MemberId from, const v1::RaftAppend& append,
                 std::span<const std::string_view> bytes);
  [[nodiscard]] std::optional<std::vector<BatchPtr>> check_batches(
      const v1::RaftAppend& append, std::span<const std::string_view> bytes) const;
  bool append_if_matching(LogPosition prev, std::span<const BatchPtr> batches, Lsn commit);
  void store_entries(std::span<const BatchPtr> batches);
  void fail_for_history(Lsn index);
  void send(MemberId to, const RaftCore::Ack& ack);
  void send_appended(MemberId to, Lsn index, bool rejected);

  void become_leader();
  void on_appended(MemberId from, const v1::RaftAppended& appended);

  Loop& loop_;
  Random random_;
  const Options options_;
  RaftMesh* const mesh_;
  const std::unique_ptr<RaftStore> store_;
  Events events_;

  // Null until the store has first settled. See restart_core_if_stale().
  std::unique_ptr<RaftCore> core_;
  std::vector<MemberId> core_voters_;  // those that it was started with; cleared to force a restart
  const Term opened_in_;
  bool term_is_unused_;  // The open has raised the term, and nobody has led in it.
  bool waits_;
  bool trusts_tail_;
  bool has_room_ = true;
  bool has_just_started_ = true;  // It has not led, heard a leader or called an early election.
  bool failed_ = false;
  bool notify_posted_ = false;
  Lsn commit_;  // never falls, and never exceeds the last entry
  std::optional<MonoTime> last_data_at_;
  std::map<MemberId, Peer> peers_;
  std::vector<std::pair<MemberId, v1::RaftMessage>> unsent_;  // until term and vote are durable
  std::unique_ptr<Leadership> leadership_;
  Lsn inherited_;
  Term sick_transfer_in_;  // the term of the last hand-over for sickness
  MonoTime sick_transfer_at_{};
  std::optional<Election> election_;

  KnownLeader leader_;
  Loop::TimerId campaign_timer_ = 0;
  JobGate gate_;  // must be last, so that it closes before other members are destroyed
};

}  // namespace baton
