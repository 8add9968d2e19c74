#include "center/core/tables/key_table.h"

#include <algorithm>

#include "common/base/hashes/hash64.h"
#include "common/base/limits.h"

namespace baton::center {
namespace {

// How many keys one new key may evict. It is more than one so that a surplus shrinks.
constexpr int kPushedOut = 4;

std::uint32_t seconds_up(std::int64_t ms) { return static_cast<std::uint32_t>((ms + 999) / 1000); }

bool is_over(std::uint32_t at_s, std::int64_t now_ms, const KeyTable::Limits& limits) {
  return std::int64_t{at_s} * 1000 + limits.window_ms <= now_ms;
}

}  // namespace

std::uint64_t KeyTable::place_of(QueueId queue, const Uuid& hash) {
  return mix64(hash.lo ^ queue.value(), hash.hi | 1);
}

auto KeyTable::place_of_hash() const {
  return [this](std::uint32_t slot) {
    const Entry& entry = entries_[slot];
    return place_of(QueueId(entry.queue), Uuid{entry.hash_hi, entry.hash_lo});
  };
}

auto KeyTable::place_of_task() const {
  return [this](std::uint32_t slot) { return hash64(entries_[slot].task); };
}

std::uint32_t KeyTable::find_slot(QueueId queue, const Uuid& hash) const {
  return by_hash_.find(place_of(queue, hash), [&](std::uint32_t slot) {
    const Entry& entry = entries_[slot];
    return entry.queue == queue.value() && entry.hash_hi == hash.hi && entry.hash_lo == hash.lo;
  });
}

KeyTable::Known KeyTable::find(QueueId queue, const Uuid& hash, std::int64_t now_ms,
                               const Limits& limits) const {
  const std::uint32_t slot = find_slot(queue, hash);
  if (slot == kNoSlot) return {};
  const Item key = item(slot);
  const bool is_due = key.outlasts || is_over(key.at_s, now_ms, limits);
  if (is_due && !limits.outlasts(key.task, /*if_dead=*/false)) return {};
  return {key.task, key.content_hash, key.cancelled};
}

void KeyTable::add(QueueId queue, const Uuid& hash, const Known& known, std::int64_t now_ms,
                   const Limits& limits, bool may_overflow) {
  const auto is_full = [&] { return !may_overflow && excess() > 0; };
  // The key's old entry stays in the list until it is evicted.
  if (const std::uint32_t slot = find_slot(queue, hash); slot != kNoSlot) {
    release(item(slot).task);
    unindex(slot);
  }
  const std::uint64_t count = std::min<std::uint64_t>(limits.count, kKeysPerQueueMax);
  for (int i = 0; i < kPushedOut; ++i) {
    const List list = this->list(queue);
    if (list.size == 0) break;
    const bool too_many = list.size >= count || is_full();
    if (!too_many && !is_over(entries_[list.first].at_s, now_ms, limits)) break;
    forget_oldest(queue, limits);
  }
  if (is_full()) return;
  append({queue, hash, known.task, known.content_hash, seconds_up(now_ms), known.cancelled});
}

std::vector<QueueId> KeyTable::find_spare(std::size_t count, std::int64_t now_ms,
                                          const std::function<Limits(QueueId)>& limits_of) const {
  std::vector<QueueId> spare;
  std::vector<std::pair<std::size_t, QueueId>> beyond_share;
  for (std::uint32_t id = 1; id < lists_.size() && spare.size() < count; ++id) {
    std::size_t left = lists_[id].size;
    if (left == 0) continue;
    const Limits limits = limits_of(QueueId(id));
    for (std::uint32_t slot = lists_[id].first;
         left > 0 && spare.size() < count && is_over(entries_[slot].at_s, now_ms, limits);
         slot = entries_[slot].newer, --left)
      spare.emplace_back(id);
    if (left > share()) beyond_share.emplace_back(left - share(), QueueId(id));
  }
  std::ranges::sort(beyond_share, std::greater<>());
  for (const auto& [keys, queue] : beyond_share)
    spare.insert(spare.end(), std::min(keys, count - spare.size()), queue);
  return spare;
}

std::uint32_t KeyTable::find_slot(TaskId task) const {
  if (size_ == 0) return kNoSlot;
  return by_task_.find(hash64(task.value()),
                       [&](std::uint32_t at) { return entries_[at].task == task.value(); });
}

void KeyTable::forget_cancelled(TaskId task) {
  if (const std::uint32_t slot = find_slot(task); slot != kNoSlot)
    entries_.edit(slot).cancelled = 1;
}

void KeyTable::give_up(TaskId task) {
  release(task);
  if (const std::uint32_t slot = find_slot(task); slot != kNoSlot) unindex(slot);
}

QueueId KeyTable::queue_of(TaskId task) const {
  const std::uint32_t slot = find_slot(task);
  return slot == kNoSlot ? QueueId() : QueueId(entries_[slot].queue);
}

void KeyTable::append(const Item& item) {
  Entry entry{item.hash.hi, item.hash.lo, item.content_hash, item.task.value(), item.at_s};
  entry.queue = item.queue.value() & TaskValue::kQueueIdMax;
  entry.cancelled = item.cancelled ? 1 : 0;
  const std::uint32_t slot = entries_.add(entry);
  if (item.queue.value() >= lists_.size()) lists_.resize(item.queue.value() + 1);
  List& list = lists_[item.queue.value()];
  ++(item.outlasts ? list.outlasting : list.size);
  if (item.outlasts) {
    outlasting_[item.task] = slot;
  } else {
    (list.last == kNoSlot ? list.first : entries_.edit(list.last).newer) = slot;
    list.last = slot;
  }
  ++size_;
  if (!item.task) return;
  by_hash_.add(slot, place_of_hash());
  by_task_.add(slot, place_of_task());
}

void KeyTable::unindex(std::uint32_t slot) {
  if (entries_[slot].task == 0) return;
  by_hash_.remove(slot, place_of_hash());
  by_task_.remove(slot, place_of_task());
  entries_.edit(slot).task = 0;
}

void KeyTable::forget_oldest(QueueId queue, const Limits& limits) {
  List& list = lists_[queue.value()];
  const std::uint32_t slot = list.first;
  list.first = entries_[slot].newer;
  if (list.first == kNoSlot) list.last = kNoSlot;
  --list.size;
  const TaskId task(entries_[slot].task);
  if (!task || !limits.outlasts(task, /*if_dead=*/true)) return erase(slot);
  outlasting_.insert(task, slot);
  ++list.outlasting;
}

void KeyTable::release(TaskId task) {
  const std::uint32_t* slot = outlasting_.empty() ? nullptr : outlasting_.find(task);
  if (slot == nullptr) return;
  --lists_[entries_[*slot].queue].outlasting;
  erase(*slot);
  outlasting_.erase(task);
}

void KeyTable::erase(std::uint32_t slot) {
  unindex(slot);
  --size_;
  entries_.remove(slot);
}

KeyTable::List KeyTable::list(QueueId queue) const {
  return queue.value() < lists_.size() ? lists_[queue.value()] : List{};
}

std::int64_t KeyTable::effective_window_ms(QueueId queue, std::int64_t now_ms,
                                           const Limits& limits) const {
  const List list = this->list(queue);
  const bool gives_way = size_ + kEvictedAtOnce >= capacity_ && list.size >= share();
  const bool full = list.size > 0 && (list.size >= limits.count || gives_way);
  if (!full) return limits.window_ms;
  const std::int64_t reach = now_ms - std::int64_t{entries_[list.first].at_s} * 1000;
  return std::clamp<std::int64_t>(reach, 0, limits.window_ms);
}

KeyTable::Item KeyTable::item(std::uint32_t slot) const {
  const Entry& entry = entries_[slot];
  const TaskId task(entry.task);
  Item item{QueueId(entry.queue), {entry.hash_hi, entry.hash_lo}, task, entry.content, entry.at_s};
  item.cancelled = entry.cancelled != 0;
  item.outlasts = outlasting_.find(task) != nullptr;
  return item;
}

}  // namespace baton::center
