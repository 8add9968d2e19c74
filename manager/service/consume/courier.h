// Courier: fetches the payloads of grants from the local log or a peer and sends them to clients.
// It gives back grants that cannot be delivered. DeliveryTable schedules the fetches.
//
// If an earlier attempt saved a checkpoint, that is fetched too and sent after the payload. A lost
// checkpoint is logged, and the task is delivered without it. But if it had steps, the task is given
// back and becomes dead.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "common/net/reply.h"
#include "manager/core/delivery_table.h"
#include "manager/core/session_relay.h"
#include "manager/service/consume/tasks_frame.h"
#include "manager/service/peers/record_source.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class Courier {
 public:
  // `relay_changed` is called when the relay may have new commands or effects.
  Courier(ServiceContext& context, Outbox& outbox, ShardLogs& logs, RecordSource& records,
          SessionRelay& relay, std::size_t frame_bytes_max, std::function<void()> relay_changed);

  void add(Deliver&& delivery) { table_.add(std::move(delivery)); }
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
  void start(DeliveryTable::Fetch fetch);
  void on_tasks(std::uint64_t fetch, bool local, LogStore::Tasks tasks);
  // Adds the task to `parcels_` if it can be sent now, and deals with it otherwise.
  void pack(DeliveryTable::Item& item, Result<StoredTask>& task, bool local);
  void fetch_checkpoint(Parcel parcel);
  void on_checkpoint(Parcel parcel, Result<ResultContent> found);
  // Sends the parcels, or keeps them until the client has caught up.
  void deliver(ConnectionId connection, std::span<Parcel> parcels);
  // Deals with parcels until the client falls behind, and returns with how many.
  std::size_t hand_over(ConnectionId connection, std::span<const Parcel> parcels);
  // If the claim was lost, tells the client that the number died and returns true.
  bool drop_if_lost(const Deliver& delivery);
  void give_back(const Deliver& delivery, GiveBackReason reason);

  ServiceContext& context_;
  Outbox& outbox_;
  ShardLogs& logs_;
  RecordSource& records_;
  SessionRelay& relay_;
  const std::size_t payload_bytes_per_frame_;
  const std::function<void()> relay_changed_;
  DeliveryTable table_;
  std::set<std::shared_ptr<Parcel>> without_checkpoint_;  // Their checkpoints are being fetched.
  std::map<ConnectionId, std::vector<Parcel>> unread_;    // Parcels that wait for slow readers.

  // Reused to avoid allocations.
  TasksFrame frame_;
  std::vector<ErrorCode> codes_;
  std::vector<std::pair<ConnectionId, std::size_t>> by_connection_;  // Indexes into a fetch.
  std::vector<Parcel> parcels_;
};

}  // namespace baton::manager
