#include "manager/core/entity_sizes.h"

#include <algorithm>
#include <functional>

namespace baton::manager {

void EntitySizes::add_kept(std::string_view entity, std::uint64_t weight) {
  stored_ += weight;
  kept_ += weight;
  remember(entity, weight);
}

void EntitySizes::add_new(std::string_view entity, std::uint64_t weight) {
  std::uint64_t replaced = small_max_;
  if (const auto large = large_.extract(std::hash<std::string_view>()(entity))) {
    replaced = large.mapped();
    large_total_ -= replaced;
  }
  kept_ -= std::min(kept_, replaced);
  add_kept(entity, weight);
}

void EntitySizes::drop(std::uint64_t bytes) {
  stored_ -= std::min(stored_, bytes);
  kept_ -= std::min(kept_, bytes);
}

bool EntitySizes::may_be_bloated(std::uint64_t unknown_events) const {
  const std::uint64_t replaced =
      std::min(unknown_events * largest_, unknown_events * small_max_ + large_total_);
  return stored_ > 2 * (kept_ - std::min(kept_, replaced)) + slack_;
}

void EntitySizes::remember(std::string_view entity, std::uint64_t weight) {
  largest_ = std::max(largest_, weight);
  if (weight <= small_max_) return;
  std::uint64_t& known = large_[std::hash<std::string_view>()(entity)];
  large_total_ += weight - std::min(weight, known);
  known = std::max(known, weight);
  while (large_.size() > kLargeEntitiesMax) raise_small_max(small_max_ + small_max_ / 8 + 16);
}

void EntitySizes::raise_small_max(std::uint64_t weight) {
  small_max_ = weight;
  std::erase_if(large_, [this](const auto& large) {
    if (large.second > small_max_) return false;
    large_total_ -= large.second;
    return true;
  });
}

}  // namespace baton::manager
