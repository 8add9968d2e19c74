// Courier: fetches the payloads of grants from the local log or a peer and sends them to clients.
// It gives back grants that cannot be delivered. DeliveryTable schedules the fetches.
//
// If an earlier attempt saved a checkpoint, that is fetched too and sent after the payload. A lost
// checkpoint is logged, and the task is delivered without it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "proto/broker.pb.h"

#include "common/net/reply.h"
#include "manager/core/delivery_table.h"
#include "manager/core/session_relay.h"
#include "manager/service/peer_links.h"
#include "manager/service/record_source.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Courier {
 public:
  // `relay_changed` is called when the relay may have new commands or effects.
  Courier(ServiceContext& context, Outbox& outbox, ShardLogs& logs, PeerLinks& peers,
          RecordSource& records, SessionRelay& relay, std::size_t frame_bytes_max,
          std::function<void()> relay_changed);

  void add(Deliver delivery) { table_.add(std::move(delivery)); }
  // Cancels the unsent deliveries of these claims.
  void lost(const std::set<Token>& tokens);
  // Starts as many fetches as possible; call it after adding deliveries. The grants of a slow
  // reader wait until go_on().
  void pump();
  // Call when a connection has caught up with reading or has closed.
  void go_on(ConnectionId connection);

  [[nodiscard]] bool idle() const {
    return table_.waiting() == 0 && table_.in_flight() == 0 && without_checkpoint_.empty() &&
           unread_.empty();
  }

 private:
  struct Parcel {
    Deliver delivery;
    StoredTask task;
    std::string checkpoint;

    // Returns the size in a frame, without the fixed overhead of a delivery.
    [[nodiscard]] std::size_t bytes() const;
  };

  void start(const DeliveryTable::Fetch& fetch);
  void on_tasks(std::uint64_t fetch, bool local, LogStore::Tasks tasks);
  void fetch_checkpoint(Parcel parcel);
  void on_checkpoint(Parcel parcel, Result<ResultContent> found);
  void deliver(ConnectionId connection, std::deque<Parcel> parcels);
  // Sends parcels until the client falls behind, and leaves the rest in `parcels`.
  void hand_over(ConnectionId connection, std::deque<Parcel>& parcels);
  void send(ConnectionId connection, const std::vector<Parcel>& parcels);
  // If the claim was lost, tells the client that the number died and returns true.
  bool drop_if_lost(const Deliver& delivery);
  void give_back(const Deliver& delivery, GiveBackReason reason);

  ServiceContext& context_;
  Outbox& outbox_;
  ShardLogs& logs_;
  PeerLinks& peers_;
  RecordSource& records_;
  SessionRelay& relay_;
  const std::size_t payload_bytes_per_frame_;
  const std::function<void()> relay_changed_;
  DeliveryTable table_;
  std::set<std::shared_ptr<Parcel>> without_checkpoint_;  // Their checkpoints are being fetched.
  std::map<ConnectionId, std::deque<Parcel>> unread_;     // Parcels that wait for slow readers.
  v1::Tasks tasks_;                                       // Reused to avoid allocations.
  std::vector<std::string_view> pieces_;
};

}  // namespace baton::manager
