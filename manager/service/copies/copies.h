// Copies: this manager's members of the shards' groups (docs/internals/copies.md).
//
// It makes and deletes them as the ledger says, and has the links that they share. A manager whose
// shards have one copy holds none, and this does nothing.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "common/raft/raft_mesh.h"
#include "manager/service/copies/catch_up.h"
#include "manager/service/copies/copy_links.h"
#include "manager/service/copies/shard_lead.h"
#include "manager/service/manager_options.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Copies {
 public:
  struct Events {
    // A log is about to become a copy, and nothing must be appended to it or reported from it.
    std::function<void(ShardId)> on_growing;
    Closure on_grown;
    std::function<void(const Status&)> on_failed;  // The process must exit with this error.
    // For the copies of topics: see HeldTopics.
    std::function<void(ShardCopy&, ShardLead&)> on_topic_opened;
    std::function<void(ShardId)> on_topic_changed;
    std::function<void(ShardId)> on_topic_closed;
  };

  // The referenced objects must outlive this one.
  Copies(LeadContext shared, Transport& transport, Outbox& outbox, ShardLogs& logs,
         const ManagerOptions& options, Events events);

  // Opens the copies that the directory has. Does nothing twice, or before the cluster is known.
  Status start();
  // Call it a few times a second, and when the members or the registration have changed.
  void review();
  void channel_closed();
  // Makes a shard of this store a doubtful copy, because others vote. It may have to be repeated.
  void join_other_voters(ShardId shard);
  void set_has_room(bool room) { has_room_ = room; }

  // Returns true if that shard of this manager may be appended to, as far as copies are concerned.
  [[nodiscard]] bool may_append(ShardId shard, bool awaits_copies) const;
  // Returns the names of that shard's voters whose disks are low, if the others are no majority.
  [[nodiscard]] std::string voters_without_room(ShardId shard) const;
  // Returns false for a while after this manager's disk has held up its shard.
  [[nodiscard]] bool may_lead() const;
  void fill(v1::ChannelBeat& beat) const;

  // From now on its copies count as down, so that no other manager is stopped meanwhile.
  void announce_drain() { stopping_ = true; }
  // Hands over every lead, once its appends are committed.
  void drain();
  [[nodiscard]] bool is_drained() const;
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
    bool handed_over = false;  // It led when the drain began.
    Generation placed_in{};    // of a topic: when the ledger last listed it
    bool is_orphan = false;    // as last logged
  };

  Status open(ShardId shard, Generation restored = {}, Lsn restored_to = {});
  void close(ShardId shard);
  void follow(const v1::ShardPlace& place);
  void add(const v1::ShardPlace& place, const v1::PlacedCopy& own);
  void erase(ShardId shard);
  void settle_topic(ShardId shard);
  void grow(ShardId shard, bool doubtful);
  void settle_standing(ShardId shard, const v1::ShardPlace& place);
  void choose_peers();
  CreatedSender& sender_of(ShardId shard);
  void check(const Status& status);

  LeadContext shared_;
  ServiceContext& context_ = shared_.context;
  Transport& transport_;
  Outbox& outbox_;
  ShardLogs& logs_;
  const Duration election_timeout_;
  const Events events_;
  bool trusts_tails_;
  bool has_room_ = true;
  bool stopping_ = false;
  bool stopped_ = false;
  bool grows_again_ = false;
  MonoTime may_lead_from_{};
  std::unique_ptr<RaftMesh> mesh_;
  std::unique_ptr<CopyLinks> links_;
  RaftMesh::Addresses peers_;
  std::set<ShardId> growing_;
  // They are kept, because the link may still have a callback of theirs.
  std::map<ShardId, std::unique_ptr<CreatedSender>> senders_;
  std::map<ShardId, Held> held_;
};

}  // namespace baton::manager
