#include "manager/storage/batch_cache.h"

#include <utility>

namespace baton::manager {

std::shared_ptr<const TaskBatch> BatchCache::find(Offset offset) const {
  const auto after = by_first_.upper_bound(offset);
  if (after == by_first_.begin()) return nullptr;
  const auto& batch = std::prev(after)->second;
  return batch->has(offset) ? batch : nullptr;
}

void BatchCache::add(std::shared_ptr<const TaskBatch> batch) {
  if (batch->first() == batch->end()) return;
  const auto [at, added] = by_first_.try_emplace(batch->first(), std::move(batch));
  if (!added) return;
  idle_ = false;
  bytes_ += at->second->footprint();
  in_order_of_arrival_.push_back(at);
  while (bytes_ > bytes_max_ && in_order_of_arrival_.size() > 1) {
    const auto oldest = in_order_of_arrival_.front();
    bytes_ -= oldest->second->footprint();
    by_first_.erase(oldest);
    in_order_of_arrival_.pop_front();
  }
}

void BatchCache::clear_if_idle() {
  if (idle_) clear();
  idle_ = true;
}

}  // namespace baton::manager
