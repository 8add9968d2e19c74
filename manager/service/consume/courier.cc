#include "manager/service/consume/courier.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/base/limits.h"
#include "manager/core/surplus_pacer.h"

namespace baton::manager {

Courier::Courier(ServiceContext& context, Outbox& outbox, ShardLogs& logs, RecordSource& records,
                 SessionRelay& relay, std::size_t frame_bytes_max,
                 std::function<void()> relay_changed)
    : context_(context),
      outbox_(outbox),
      logs_(logs),
      records_(records),
      relay_(relay),
      payload_bytes_per_frame_(frame_bytes_max - kFrameMetadataBytesMax),
      relay_changed_(std::move(relay_changed)),
      frame_(outbox, payload_bytes_per_frame_) {}

void Courier::lost(const std::set<Token>& tokens) {
  table_.mark_lost(tokens);
  const auto mark = [&tokens](Parcel& parcel) {
    if (tokens.contains(parcel.delivery.grant.token)) parcel.delivery.lost = true;
  };
  for (const auto& parcel : without_checkpoint_) mark(*parcel);
  for (auto& [connection, parcels] : unread_) std::ranges::for_each(parcels, mark);
}

void Courier::pump() {
  // The grants of a closed connection proceed too, so that they are given back.
  const DeliveryTable::MayDeliver may_deliver = [this](ConnectionId connection) {
    if (!outbox_.is_open(connection)) return true;
    return !outbox_.is_behind(connection) && !unread_.contains(connection);
  };
  while (auto fetch = table_.next_fetch(may_deliver)) start(*std::move(fetch));
}

void Courier::go_on(ConnectionId connection) {
  if (const auto waiting = unread_.find(connection); waiting != unread_.end()) {
    std::vector<Parcel>& parcels = waiting->second;
    const auto done = static_cast<std::ptrdiff_t>(hand_over(connection, parcels));
    parcels.erase(parcels.begin(), parcels.begin() + done);
    if (parcels.empty()) unread_.erase(waiting);
  }
  relay_changed_();
  pump();
}

void Courier::start(DeliveryTable::Fetch fetch) {
  const bool local = logs_.find(fetch.shard) != nullptr;
  records_.fetch_tasks(fetch.shard, std::move(fetch.tasks), payload_bytes_per_frame_,
                       [this, id = fetch.id, local](LogStore::Tasks tasks) {
                         on_tasks(id, local, std::move(tasks));
                       });
}

void Courier::on_tasks(std::uint64_t fetch, bool local, LogStore::Tasks tasks) {
  codes_.clear();
  std::size_t bytes = 0;
  for (const Result<StoredTask>& task : tasks) {
    codes_.push_back(task.ok() ? ErrorCode::kOk : task.status().code());
    if (task.ok()) bytes += task.value().bytes();
  }
  std::vector<DeliveryTable::Item> items = table_.finish(fetch, codes_, bytes);

  by_connection_.clear();
  for (std::size_t i = 0; i < items.size(); ++i)
    by_connection_.emplace_back(items[i].delivery.connection, i);
  if (!std::is_sorted(by_connection_.begin(), by_connection_.end()))
    std::sort(by_connection_.begin(), by_connection_.end());
  for (auto at = by_connection_.begin(); at != by_connection_.end();) {
    const ConnectionId connection = at->first;
    for (; at != by_connection_.end() && at->first == connection; ++at)
      pack(items[at->second], tasks[at->second], local);
    deliver(connection, parcels_);
    parcels_.clear();
  }
  if (relay_.has_effects()) relay_changed_();
  pump();
}

void Courier::pack(DeliveryTable::Item& item, Result<StoredTask>& task, bool local) {
  Deliver& delivery = item.delivery;
  // A lost claim's payload may be missing without damage: the task may have been collected.
  if (item.fate != DeliveryTable::Fate::kAgain && drop_if_lost(delivery)) return;
  switch (item.fate) {
    case DeliveryTable::Fate::kDeliver:
      if (!local) ++context_.metrics.claims_delivered_from_peers;
      if (delivery.grant.checkpoint)
        return fetch_checkpoint({std::move(delivery), task.value().detached()});
      parcels_.emplace_back(std::move(delivery), std::move(task.value()));
      return;
    case DeliveryTable::Fate::kDamaged:
      // The claim may be lost without our knowing. So a missing payload is an error only once the
      // ledger has quarantined its task, and RelayChannel logs that.
      if (task.status().code() != ErrorCode::kNotFound) {
        context_.logger.error("payload damaged",
                              {kv("task", delivery.grant.task), kv("status", task.status()),
                               kv("hint", "see docs/runbooks/tasks-quarantined.md")});
      }
      return give_back(delivery, GiveBackReason::kDamaged);
    case DeliveryTable::Fate::kUnreachable:
      return give_back(delivery, GiveBackReason::kUnreachable);
    case DeliveryTable::Fate::kAgain:
      return;  // The table has queued it again.
  }
}

void Courier::fetch_checkpoint(Parcel parcel) {
  const Grant& grant = parcel.delivery.grant;
  const ShardId shard = grant.checkpoint.shard;
  const ResultRecordId id{grant.task, grant.checkpoint_token, RecordKind::kCheckpoint,
                          grant.checkpoint.lsn};
  auto waiting = std::make_shared<Parcel>(std::move(parcel));
  without_checkpoint_.insert(waiting);
  records_.fetch_result(shard, id, [this, waiting](Result<ResultContent> found) {
    without_checkpoint_.erase(waiting);
    on_checkpoint(std::move(*waiting), std::move(found));
  });
}

void Courier::on_checkpoint(Parcel parcel, Result<ResultContent> found) {
  const ConnectionId connection = parcel.delivery.connection;
  const ErrorCode code = found.status().code();
  if (found.ok()) {
    parcel.checkpoint = std::move(found.value().bytes);
  } else if (code == ErrorCode::kNotFound || code == ErrorCode::kDataLoss) {
    // A copy that is behind or cannot be repaired yet says unavailable, so this answer is final.
    const bool has_steps = parcel.delivery.grant.has_steps;
    // If the claim may be over, its checkpoint may have been collected, which is no damage.
    const bool maybe_over = parcel.delivery.lost || !relay_.is_up() || !outbox_.is_open(connection);
    if (code == ErrorCode::kDataLoss || !maybe_over) {
      context_.logger.error(
          "checkpoint lost",
          {kv("task", parcel.delivery.grant.task), kv("status", found.status()),
           kv("hint", has_steps
                          ? "the task becomes dead; check the managers' disks"
                          : "the task starts from its beginning; check the managers' disks")});
    }
    if (has_steps) return give_back(parcel.delivery, GiveBackReason::kStepsLost);
  } else {
    return give_back(parcel.delivery, GiveBackReason::kUnreachable);
  }
  deliver(connection, {&parcel, 1});
  relay_changed_();
}

void Courier::deliver(ConnectionId connection, std::span<Parcel> parcels) {
  if (!unread_.contains(connection)) parcels = parcels.subspan(hand_over(connection, parcels));
  for (Parcel& parcel : parcels) {
    parcel.task = parcel.task.detached();
    unread_[connection].push_back(std::move(parcel));
  }
}

std::size_t Courier::hand_over(ConnectionId connection, std::span<const Parcel> parcels) {
  // The connection may have attached another session since the grant.
  const SessionId session =
      outbox_.is_open(connection) ? relay_.session_of(connection) : SessionId();
  for (std::size_t i = 0; i < parcels.size(); ++i) {
    const Parcel& parcel = parcels[i];
    if (parcel.delivery.grant.session != session) {
      give_back(parcel.delivery, GiveBackReason::kUndelivered);
      continue;
    }
    if (drop_if_lost(parcel.delivery)) continue;
    if (frame_.empty() || !frame_.add(parcel)) {
      frame_.send(context_.uid_base);
      if (!outbox_.is_open(connection) || outbox_.is_behind(connection)) return i;
      frame_.add(parcel);
    }
    ++context_.metrics.claims_delivered;
    context_.metrics.weight_handed_out += task_weight(1, parcel.task.payload().size());
    relay_.delivered(parcel.delivery.grant);
  }
  frame_.send(context_.uid_base);
  return parcels.size();
}

bool Courier::drop_if_lost(const Deliver& delivery) {
  if (delivery.lost) relay_.lost_undelivered(delivery.grant);
  return delivery.lost;
}

void Courier::give_back(const Deliver& delivery, GiveBackReason reason) {
  switch (reason) {
    case GiveBackReason::kUndelivered:
      ++context_.metrics.given_back_undelivered;
      break;
    case GiveBackReason::kUnreachable:
      ++context_.metrics.given_back_unreachable;
      break;
    case GiveBackReason::kDamaged:
    case GiveBackReason::kStepsLost:
      ++context_.metrics.given_back_damaged;
      break;
  }
  relay_.undeliverable(delivery.grant, reason);
  relay_changed_();
}

}  // namespace baton::manager
