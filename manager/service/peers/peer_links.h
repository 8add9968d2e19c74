// PeerLinks: channels to the other managers, used to fetch their payloads and result records.
//
// There is a link to every manager that the center lists as online. Links also carry the durable
// ends of the local shards, which lets registration detect a rolled-back store. Fetches on a link
// run concurrently, and fail when it breaks or they time out. A warning is logged if an online
// manager cannot be reached at its registered address.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "proto/peer.pb.h"

#include "common/base/ids.h"
#include "common/net/channel.h"
#include "manager/service/members.h"
#include "manager/service/peers/fetched_frame.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class PeerLinks {
 public:
  // `refresh_members` asks the center for the member list. Call update() when the list arrives.
  PeerLinks(ServiceContext& context, Transport& transport, ShardLogs& logs, const Members& members,
            std::function<void()> refresh_members);

  // Returns true if more than one copy of the shard votes.
  [[nodiscard]] bool has_followers(ShardId shard) const {
    return voters_of(members_.place_of(shard)) > 1;
  }
  // Returns the holders of those copies to which there is a connection. The leader is named "".
  [[nodiscard]] std::vector<std::string> reachable_holders(ShardId shard) const;

  // Both ask that `holder` of a copy.
  // `done` receives one entry per task, in order. If the whole fetch fails, every entry is
  // unavailable. An unknown shard is first looked up at the center.
  //
  // The tasks point into the peer's frame. To keep one after `done` returns, use detached().
  void fetch_tasks(ShardId shard, const std::string& holder, const std::vector<TaskId>& tasks,
                   std::function<void(LogStore::Tasks)> done);
  void fetch_result(ShardId shard, const std::string& holder, const ResultRecordId& id,
                    std::function<void(Result<ResultContent>)> done);

  // Opens links to new members and closes links to members that are gone.
  void update();
  // Sends each peer the durable ends of the local shards and this manager's `state`, if they have
  // changed, and the stretches that it has collected as a leader. That it may lead is repeated.
  void beat(const v1::PeerBeat& state);
  void note_collected(ShardId shard, Lsn first) { collected_.emplace_back(shard, first); }
  void stop();

 private:
  struct PendingFetch {
    std::size_t items = 0;
    std::function<void(Result<FetchedReader*>)> done;
    MonoTime deadline{};  // Set when it is sent.

    void fail(const char* why) const { done(Status(ErrorCode::kUnavailable, why)); }
  };
  // A fetch from a shard that the center has not listed yet.
  struct UnplacedFetch {
    std::uint64_t id = 0;
    ShardId shard;
    v1::PeerFetch request;
    PendingFetch pending;
    Loop::TimerId timer = 0;
  };
  struct WaitingFetch {
    v1::PeerFetch request;
    PendingFetch pending;
  };
  struct Link {
    std::string name;
    Address address;
    bool online = true;  // when it was opened
    std::optional<MonoTime> failing_since;
    MonoTime unreachable_told{};
    std::unique_ptr<Channel> channel;
    std::map<std::uint64_t, PendingFetch> fetches;  // By request id, so the oldest is first.
    bool watched = false;                           // A timer will look for late fetches.
    std::vector<WaitingFetch> waiting;              // Requested while the channel was connecting.
    std::map<ShardId, Offset> told;
    std::tuple<bool, bool, bool, bool, std::string> told_state;
  };

  Link& open_link(const std::string& name, const Address& address);
  [[nodiscard]] Link* find_open(const std::string& name) const;
  void fetch(ShardId shard, const std::string& holder, v1::PeerFetch request, PendingFetch pending);
  void ask_where(ShardId shard, v1::PeerFetch request, PendingFetch pending);
  void place_waiting();
  void give_up_unplaced(std::uint64_t id);
  void post_failed(PendingFetch pending, const char* why);
  void send(Link& link, const v1::PeerFetch& request, PendingFetch pending);
  Status on_hello(Link& link, const v1::HelloOk& hello);
  void on_failed(Link& link, const Status& reason);
  void on_open(Link& link);
  void on_frame(Link& link, const Frame& frame);
  void on_fetched(Link& link, const Frame& frame);
  void watch(Link& link);
  static PendingFetch take(Link& link, std::uint64_t request);
  static void fail_all(Link& link);

  ServiceContext& context_;
  Transport& transport_;
  ShardLogs& logs_;
  const Members& members_;
  const std::function<void()> refresh_members_;
  std::vector<UnplacedFetch> unplaced_;  // Oldest first.
  std::uint64_t last_unplaced_ = 0;
  std::map<std::string, std::unique_ptr<Link>> links_;  // Keyed by address.
  std::vector<std::pair<ShardId, Lsn>> collected_;
  MonoTime repeat_at_{};
  bool stopped_ = false;
  v1::PeerFetched fetched_;  // Reused to avoid allocations.
};

}  // namespace baton::manager
