// Forwarder: has other managers serve this one's producers and consumers while their shards have more
// room, or while this manager is draining, is between two shards or has a slow disk.
//
// It decides once for each connection, at its HELLO, and asks the client to connect again when the
// decision is outdated. So it also serves the doors, and clients that can reach no other manager. A
// connection is never forwarded twice. docs/internals/forwarding.md gives the reasons.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "manager/core/forwarder_state.h"
#include "manager/service/forwarding/shard_room.h"
#include "manager/service/forwarding/tunnel.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Forwarder {
 public:
  Forwarder(ServiceContext& context, Transport& transport, Server& server, ShardLogs& logs,
            const Members& members, IsLow is_low);

  // ---- the state of this manager ----

  // Chooses the targets. Call it when the members have changed, and before tick().
  // `was_sick` says that its disk hangs, or has been full or slow within the last minute.
  void review(bool can_store, bool was_sick);
  // Call it every kPingInterval.
  void tick();
  [[nodiscard]] bool has_targets() const { return !targets_.empty(); }
  // Returns true for the first seconds after its shard was closed, until it can store in the next.
  [[nodiscard]] bool changes_shard() const {
    return state_.at(context_.loop.now()) == ForwarderState::State::kChanging;
  }
  [[nodiscard]] bool idle() const { return tunnels_.empty(); }

  // ---- the connections of clients ----

  // Returns what the client has shown, here or at the manager that has forwarded it.
  [[nodiscard]] Result<Shown> shown_by(const ServerConnection& client) const;
  // Returns true if the HELLO must not be answered yet. It is then greeted again later.
  bool defers(ServerConnection& client, const Caller& caller);
  // Turns this manager's answer into that for the client.
  void complete(const ServerConnection& client, v1::HelloOk& answer) const;
  // Returns null if this manager serves the connection itself.
  [[nodiscard]] Tunnel* tunnel_of(ConnectionId client) const;
  void on_closed(ConnectionId client);

 private:
  struct Pause {
    Duration length{};
    MonoTime until{};
  };

  void choose_targets();
  [[nodiscard]] bool is_misplaced(const ServerConnection& client) const;
  void send_away(ServerConnection& client);
  [[nodiscard]] v1::Hello hello_for(const ServerConnection& client, const Caller& caller) const;
  void on_tunnel_changed(ConnectionId client, const Status& status);
  void pause(const std::string& peer, const Status& why);

  ServiceContext& context_;
  Transport& transport_;
  Server& server_;
  ShardLogs& logs_;
  const Members& members_;
  const IsLow is_low_;

  ForwarderState state_;
  bool was_draining_ = false;
  Room room_ = Room::kAtAllCopies;
  std::vector<Members::Peer> targets_;
  std::size_t turn_ = 0;
  std::map<std::string, Pause> pauses_;  // of managers at which a tunnel could not be opened
  std::map<ConnectionId, std::shared_ptr<Tunnel>> tunnels_;
  std::vector<ConnectionId> waiting_;         // for a target, or for the next shard
  std::map<ConnectionId, MonoTime> leaving_;  // when each that got GOODBYE is closed
};

}  // namespace baton::manager
