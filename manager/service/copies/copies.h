// Copies: this manager's members of the shards' groups (docs/internals/copies.md).
//
// It makes and deletes them as the ledger says, and has the links that they share. A manager whose
// shards have one copy holds none, and this does nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "common/raft/raft_mesh.h"
#include "manager/service/copies/catch_up.h"
#include "manager/service/copies/copy_links.h"
#include "manager/service/copies/topic_policy.h"
#include "manager/service/manager_options.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Copies {
 public:
  struct Events {
    Closure on_grown;                              // A shard with one copy has become a Raft group.
    std::function<void(const Status&)> on_failed;  // The process must exit with this error.
    TopicPolicy::Events topics;
  };

  // The referenced objects must outlive this one.
  Copies(LeadContext shared, Transport& transport, Outbox& outbox, ShardLogs& logs,
         const ManagerOptions& options, Events events);

  // Opens the copies that the directory has. Does nothing twice, or before the cluster is known.
  Status start();
  // Makes the copies match the ledger. Call it when the members or the registration have changed.
  void reconcile() { reconcile(/*skips_quiet=*/false); }
  // Call it a few times a second. It does the same, but looks at quiet topics only once a second.
  void tick();
  void channel_closed();
  // Makes a shard of this store a doubtful copy, because others vote. It may have to be repeated.
  void join_other_voters(ShardId shard);
  // Asks for the shard that it has given up for its disk, if a consumer has brought a result for so long
  // that it seems to know no other manager. Call it with each tick().
  void lead_for_stuck_result(ShardId own, Duration refused_for);
  // A disk that is low gives up its leads. One without room also takes no entries from others.
  void set_disk(bool is_low, bool has_room);

  // Returns the copy if it leads, and has applied the entries of all earlier leaders. Otherwise null.
  [[nodiscard]] ShardCopy* leading(ShardId shard) const;
  // Returns what the shard's role needs to know.
  [[nodiscard]] ShardRole::Facts facts_of(ShardId shard) const;
  // Returns the names of that shard's voters whose disks are low, if the others are no majority.
  [[nodiscard]] std::string voters_without_room(ShardId shard) const;
  // Returns false for a while after this manager's disk has held up its shard.
  [[nodiscard]] bool may_lead() const;
  // Returns true if this manager's disk hangs, or has been full or slow within the last minute.
  [[nodiscard]] bool was_sick() const;
  [[nodiscard]] bool needs_shard() const { return shared_.needs_shard(); }
  void fill(v1::ChannelBeat& beat) const;

  // From now on its copies count as down, so that no other manager is stopped meanwhile.
  void announce_stop() { stopping_ = true; }
  // Hands over every lead, once its appends are committed.
  void shut_down();
  [[nodiscard]] bool has_handed_over() const;
  void stop();

  // The connections of ROLE_COPY, as in ServerHandler.
  Result<v1::HelloOk> on_hello(ConnectionId id, const v1::Hello& hello, const std::string& address);
  Status on_frame(ConnectionId id, const v1::Hello& hello, const Frame& frame);
  void on_closed(ConnectionId id, const v1::Hello& hello);

 private:
  struct Held {
    std::unique_ptr<ShardCopy> copy;
    std::unique_ptr<ShardLead> lead;
    std::unique_ptr<CatchUp> catch_up;
    bool doubtful = false;     // as last logged
    bool handed_over = false;  // It led when the shutdown began.
  };

  Status open(ShardId shard, Generation restored = {}, Lsn restored_to = {});
  void close(ShardId shard);
  void reconcile(bool skips_quiet);
  void advance(ShardId shard, Held& held);
  void follow_place(const v1::ShardPlace& place);
  void add(const v1::ShardPlace& place, const v1::PlacedCopy& own);
  void erase(ShardId shard);
  void begin_growing(ShardId shard);
  void grow(ShardId shard, bool doubtful);
  void check_against_ledger(ShardId shard);
  void recover_alone(const v1::ShardPlace& place);
  void choose_peers();
  void spread_topic_leads();
  ShardPolicy& policy_of(ShardId shard);
  void stop_unless_ok(const Status& status);

  LeadContext shared_;
  ServiceContext& context_ = shared_.context;
  Transport& transport_;
  Outbox& outbox_;
  ShardLogs& logs_;
  const Duration election_timeout_;
  const std::uint64_t move_rate_;
  const Events events_;
  bool led_own_ = false;     // at the last call of lead_for_stuck_result()
  MonoTime may_ask_from_{};  // for its shard, after it could not keep the lead that it asked for
  bool trusts_tails_;
  bool has_room_ = true;
  bool stopping_ = false;
  bool stopped_ = false;
  bool grows_again_ = false;  // A timer will try again to make a growing shard a group.
  MonoTime may_lead_from_{};
  MonoTime spread_at_{};
  MonoTime reconcile_quiet_at_{};
  std::unique_ptr<RaftMesh> mesh_;
  std::unique_ptr<CopyLinks> links_;
  RaftMesh::Addresses peers_;
  // They outlive their copies, because the link to the center may still have a callback of theirs.
  std::map<ShardId, std::unique_ptr<ShardPolicy>> policies_;
  std::map<ShardId, Held> held_;
};

}  // namespace baton::manager
