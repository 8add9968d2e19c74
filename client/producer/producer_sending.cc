// The part of ProducerEngine that packs tasks into requests.
#include <algorithm>
#include <limits>

#include "client/gathering.h"
#include "client/producer/producer_engine.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_uuid.h"

namespace baton::client {
namespace {

// Limit on payload bytes in flight. It bounds the send queue and is enough to fill any link.
constexpr std::size_t kInFlightBytesMax = std::size_t{16} << 20;
// The options' share of kFrameMetadataBytesMax. The payload lengths need up to 6 KiB more.
constexpr std::size_t kOptionsBytesMax = std::size_t{48} << 10;
// The protobuf tag and length in front of one item's options.
constexpr std::size_t kOptionsOverhead = 4;
// After this much idle time, send PRODUCER_RESOLVED so that the shard can forget our numbers.
constexpr Duration kIdleBeforeResolved = std::chrono::seconds(1);

std::uint32_t to_timeout_ms(Duration left) {
  const auto ms = std::chrono::duration_cast<Millis>(left).count();
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(ms, 1, std::numeric_limits<std::uint32_t>::max()));
}

}  // namespace

// The items of one PRODUCE request. They have consecutive numbers and the same queue, and agree in
// `moved` and `waits`: an item that waits for the ledger would delay the answer for the others.
struct ProducerEngine::Batch {
  std::vector<Item*> items;
  std::vector<ShardId> maybe_at;
  std::size_t bytes = 0;
  bool same_options = true;  // if all items have equal options, these are sent once
  std::size_t options_bytes = 0;

  // Returns the size of the options if `item` were added.
  [[nodiscard]] std::size_t options_bytes_with(const Item& item) const {
    return options_bytes + item.options.size() + kOptionsOverhead;
  }
  [[nodiscard]] bool same_options_with(const Item& item) const {
    return items.empty() || (same_options && items.front()->options == item.options);
  }
  [[nodiscard]] bool has_room_for(const Item& item) const {
    return same_options_with(item) || options_bytes_with(item) <= kOptionsBytesMax;
  }
};

bool ProducerEngine::may_send() const {
  return channel_->is_open() && !going_ && in_flight_bytes_ < kInFlightBytesMax &&
         env_.loop.now() >= pause_until_;
}

bool ProducerEngine::window_has_room() const {
  return !window_.full() && limited_ < limit_.tasks();
}

void ProducerEngine::flush() {
  if (stopped_) return;
  send_repeats();
  send_fresh();
  if (channel_->is_open()) channel_->set_outstanding(!in_flight_.empty());
  if (!window_.empty()) {
    tell_resolved_at_ = MonoTime::max();
  } else if (resolved_told_ < window_.resolved_below() && tell_resolved_at_ == MonoTime::max()) {
    tell_resolved_at_ = env_.loop.now() + kIdleBeforeResolved;
  }
}

// Returns true if the item can be sent without `moved`. A shard recognises only resends of what it
// received itself, and only the ledger knows the fate of an item that waited for it.
bool ProducerEngine::fits_plain(const Item& item) const {
  if (item.moved) return false;
  if (item.maybe_at.empty()) return true;
  return !item.waits && item.maybe_at.size() == 1 && item.maybe_at[0] == shard_;
}

bool ProducerEngine::add_to(Batch& batch, Item& item) {
  const bool moved = !fits_plain(item);
  if (!batch.items.empty()) {
    const Item& last = *batch.items.back();
    if (batch.items.size() >= options_.batch_items_max || last.queue != item.queue ||
        last.seq + 1 != item.seq || last.moved != moved || last.waits != item.waits ||
        batch.bytes + item.payload.size() > payload_bytes_max_ || !batch.has_room_for(item)) {
      return false;
    }
  }
  item.moved = moved;
  batch.same_options = batch.same_options_with(item);
  batch.options_bytes = batch.options_bytes_with(item);
  for (const ShardId shard : item.maybe_at) {
    if (std::ranges::find(batch.maybe_at, shard) == batch.maybe_at.end()) {
      batch.maybe_at.push_back(shard);
    }
  }
  batch.bytes += item.payload.size();
  batch.items.push_back(&item);
  return true;
}

Status ProducerEngine::check_for_manager(const Item& item) const {
  if (!features_.meet(*item.need)) return manager_too_old(*item.need);
  if (item.payload.size() <= payload_bytes_max_) return {};
  return {ErrorCode::kTooLarge, "payload of " + std::to_string(item.payload.size()) +
                                    " bytes, this manager takes " +
                                    std::to_string(payload_bytes_max_)};
}

void ProducerEngine::send_repeats() {
  while (window_.has_resends() && may_send()) {
    Batch batch;
    while (window_.has_resends()) {
      Item& item = window_.next_resend();
      if (Status unfit = check_for_manager(item); !unfit.ok()) {
        if (!batch.items.empty()) break;
        give_up(item, std::move(unfit));
        continue;
      }
      if (!add_to(batch, item)) break;
      window_.pop_resend();
    }
    if (batch.items.empty()) return;
    env_.metrics.produce_repeats += batch.items.size();
    send(batch);
  }
}

void ProducerEngine::send_fresh() {
  send_gathered_at_ = MonoTime::max();
  if (ring_.empty()) return;
  // A request that is already full has nothing to wait for.
  const bool small = ring_.front()->waiting.size() < options_.batch_items_max;
  if (const MonoTime until = gather_until(in_flight_); small && env_.loop.now() < until) {
    send_gathered_at_ = until;
    return;
  }
  while (!ring_.empty() && window_has_room() && may_send()) {
    Queue& queue = *ring_.front();
    ring_.pop_front();
    Batch batch;
    batch.items.reserve(std::min(queue.waiting.size(), kProducerWindow));
    while (!queue.waiting.empty() && window_has_room()) {
      Item& item = *queue.waiting.front();
      if (Status unfit = check_for_manager(item); !unfit.ok()) {
        queue.waiting.pop_front();
        const bool last = queue.unsettled == 1;  // settling the last item destroys `queue`
        give_up(item, std::move(unfit));
        if (last) break;
        continue;
      }
      item.seq = window_.next_seq();
      if (!add_to(batch, item)) {
        item.seq = 0;
        break;
      }
      window_.add(item);
      if (!item.waits) ++limited_;
      queue.waiting.pop_front();
    }
    if (batch.items.empty()) continue;
    // Queues take turns, so that a long one does not hold up the others.
    if (!queue.waiting.empty()) ring_.push_back(&queue);
    send(batch);
  }
}

void ProducerEngine::send(Batch& batch) {
  const MonoTime now = env_.loop.now();
  const Item& first = *batch.items.front();
  v1::Produce produce;
  to_wire(producer_, produce.mutable_producer());
  produce.set_seq(first.seq);
  produce.set_resolved_below(window_.resolved_below());
  produce.set_queue(first.queue->name);
  produce.set_moved(first.moved);
  MonoTime deadline = first.deadline;
  std::vector<std::string_view> payloads;
  payloads.reserve(batch.items.size());
  produce.mutable_length()->Reserve(static_cast<int>(batch.items.size()));
  for (const Item* item : batch.items) {
    produce.add_length(static_cast<std::uint32_t>(item->payload.size()));
    payloads.push_back(item->payload);
    deadline = std::max(deadline, item->deadline);
    const bool tells = batch.same_options ? item == &first && !item->options.empty() : true;
    if (tells) produce.add_options()->ParseFromString(item->options);
  }
  if (first.moved) {
    for (const ShardId shard : batch.maybe_at) produce.add_maybe_at(shard.value());
    env_.metrics.produce_moved += batch.items.size();
  }
  produce.set_timeout_ms(to_timeout_ms(deadline - now));
  const std::uint64_t id = channel_->next_request_id();
  in_flight_.emplace(id, Request{first.seq, batch.items.size(), batch.bytes, now, first.waits});
  in_flight_bytes_ += batch.bytes;
  ++env_.metrics.produce_requests;
  channel_->send(v1::PRODUCE, id, produce, payloads);
}

void ProducerEngine::send_resolved() {
  tell_resolved_at_ = MonoTime::max();
  if (!channel_->is_open() || resolved_told_ == window_.resolved_below()) return;
  v1::ProducerResolved resolved;
  to_wire(producer_, resolved.mutable_producer());
  resolved.set_resolved_below(window_.resolved_below());
  channel_->send(v1::PRODUCER_RESOLVED, 0, resolved);
  resolved_told_ = window_.resolved_below();
}

}  // namespace baton::client
