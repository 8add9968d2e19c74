#include "manager/core/delivery_table.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"

namespace baton::manager {
namespace {

DeliveryTable::Fate fate_of(ErrorCode code, bool progress) {
  switch (code) {
    case ErrorCode::kOk:
      return DeliveryTable::Fate::kDeliver;
    case ErrorCode::kNotFound:
    case ErrorCode::kDataLoss:
      return DeliveryTable::Fate::kDamaged;
    case ErrorCode::kRetryLater:
      // Retrying a fetch that made no progress could loop forever.
      return progress ? DeliveryTable::Fate::kAgain : DeliveryTable::Fate::kUnreachable;
    default:
      return DeliveryTable::Fate::kUnreachable;
  }
}

}  // namespace

void DeliveryTable::add(Deliver&& delivery) {
  const ShardId shard = delivery.grant.task.shard();
  shards_[shard].waiting.push_back(std::move(delivery));
  ++waiting_;
}

void DeliveryTable::mark_lost(const std::set<Token>& tokens) {
  const auto mark = [&tokens](Deliver& delivery) {
    if (tokens.contains(delivery.grant.token)) delivery.lost = true;
  };
  for (auto& [shard, queue] : shards_) {
    std::ranges::for_each(queue.waiting, mark);
    for (auto& [connection, deliveries] : queue.held_up) std::ranges::for_each(deliveries, mark);
  }
  for (auto& [id, fetch] : fetches_) std::ranges::for_each(fetch.deliveries, mark);
}

std::optional<DeliveryTable::Fetch> DeliveryTable::next_fetch(const MayDeliver& may_deliver) {
  if (waiting_ == 0) return {};
  for (auto& [shard, queue] : shards_) {
    if (queue.in_flight >= options_.fetches_per_shard_max) continue;
    std::vector<Deliver> chosen = choose(queue, may_deliver);
    if (!chosen.empty()) return start_fetch(shard, queue, std::move(chosen));
  }
  return {};
}

std::vector<Deliver> DeliveryTable::choose(ShardQueue& queue, const MayDeliver& may_deliver) const {
  std::erase_if(queue.held_up, [&](const auto& held_up) {
    if (!may_deliver(held_up.first)) return false;
    put_first(queue, held_up.second);
    return true;
  });
  std::vector<Deliver>& waiting = queue.waiting;
  const std::size_t tasks_max = std::min(fetch_tasks(queue), waiting.size() - queue.next);
  std::vector<Deliver> chosen;
  chosen.reserve(tasks_max);
  while (queue.next < waiting.size() && chosen.size() < tasks_max) {
    Deliver& delivery = waiting[queue.next++];
    const ConnectionId connection = delivery.connection;
    const bool may =
        (!chosen.empty() && chosen.back().connection == connection) || may_deliver(connection);
    (may ? chosen : queue.held_up[connection]).push_back(std::move(delivery));
  }
  if (2 * queue.next >= waiting.size()) {
    waiting.erase(waiting.begin(), waiting.begin() + static_cast<std::ptrdiff_t>(queue.next));
    queue.next = 0;
  }
  return chosen;
}

void DeliveryTable::put_first(ShardQueue& queue, const std::vector<Deliver>& deliveries) {
  queue.waiting.insert(queue.waiting.begin() + static_cast<std::ptrdiff_t>(queue.next),
                       deliveries.begin(), deliveries.end());
}

std::vector<DeliveryTable::Item> DeliveryTable::finish(std::uint64_t fetch,
                                                       const std::vector<ErrorCode>& codes,
                                                       std::size_t bytes) {
  InFlight done = take(fetch);
  BATON_CHECK(codes.size() == done.deliveries.size());
  const auto delivered =
      static_cast<std::size_t>(std::count(codes.begin(), codes.end(), ErrorCode::kOk));
  ShardQueue& queue = shards_[done.shard];
  if (delivered > 0) queue.bytes_per_task = (queue.bytes_per_task + bytes / delivered) / 2;

  const bool progress = std::any_of(codes.begin(), codes.end(),
                                    [](ErrorCode code) { return code != ErrorCode::kRetryLater; });
  std::vector<Item> items;
  items.reserve(codes.size());
  std::vector<Deliver> again;
  for (std::size_t i = 0; i < codes.size(); ++i) {
    items.emplace_back(std::move(done.deliveries[i]), fate_of(codes[i], progress));
    if (items.back().fate == Fate::kAgain) again.push_back(items.back().delivery);
  }
  put_first(queue, again);
  waiting_ += again.size();
  return items;
}

std::size_t DeliveryTable::fetch_tasks(const ShardQueue& queue) const {
  const std::size_t by_bytes =
      options_.fetch_bytes_target / std::max<std::size_t>(queue.bytes_per_task, 1);
  return std::clamp<std::size_t>(by_bytes, 1, options_.fetch_tasks_max);
}

DeliveryTable::Fetch DeliveryTable::start_fetch(ShardId shard, ShardQueue& queue,
                                                std::vector<Deliver> chosen) {
  Fetch fetch{next_id_++, shard, {}};
  fetch.tasks.reserve(chosen.size());
  for (const Deliver& delivery : chosen) fetch.tasks.push_back(delivery.grant.task);
  waiting_ -= chosen.size();
  ++queue.in_flight;
  fetches_.emplace(fetch.id, InFlight{shard, std::move(chosen)});
  return fetch;
}

DeliveryTable::InFlight DeliveryTable::take(std::uint64_t fetch) {
  const auto found = fetches_.find(fetch);
  BATON_CHECK(found != fetches_.end());
  InFlight done = std::move(found->second);
  fetches_.erase(found);
  --shards_[done.shard].in_flight;
  return done;
}

}  // namespace baton::manager
