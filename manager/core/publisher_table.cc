#include "manager/core/publisher_table.h"

#include <bit>
#include <utility>

#include "common/base/limits.h"

namespace baton::manager {

void StoredSpan::add(std::uint64_t content_hash) {
  ++count;
  digest = std::rotl(digest * 0x9e3779b97f4a7c15U, 1) + content_hash;
}

// Otherwise a stretch's dedup record would drop the start of a request.
static_assert(kProducerWindow >= kBatchItemsMax);

ProducerSeq PublisherTable::seq_of(std::uint64_t request, std::size_t item) {
  return ProducerSeq(request * kBatchItemsMax + item);
}

Result<std::vector<StoredSpan>> PublisherTable::admit(ProducerId publisher, std::uint64_t request,
                                                      MonoTime now) {
  if (request == 0 || request >= kProducerSeqEnd / kBatchItemsMax)
    return Status(ErrorCode::kInvalidArgument, "a publish has a number from 1 and below 2^53");
  while (!has_room_for(publisher, request)) {
    if (now - by_use_.front().used_at < options_.idle_min)
      return Status(ErrorCode::kRetryLater, "too many publishers are active at this topic");
    forget_oldest();
  }
  Last& last = use(publisher, request);
  if (request < last.request)
    return Status(ErrorCode::kInvalidArgument, "this publisher has sent higher numbers");
  last.used_at = now;
  return last.spans;
}

void PublisherTable::record(ProducerId publisher, ProducerSeq first, Offset offset,
                            std::span<const std::uint64_t> content_hash) {
  const std::uint64_t request = first.value() / kBatchItemsMax;
  const std::size_t item = first.value() % kBatchItemsMax;
  Last& last = use(publisher, request);
  if (request < last.request) return;
  const auto ends_here = [&](const StoredSpan& span) {
    return span.item + span.count == item && span.offset.value() + span.count == offset.value();
  };
  if (last.spans.empty() || !ends_here(last.spans.back())) {
    last.spans.push_back({.item = item, .offset = offset});
    ++spans_;
  }
  for (const std::uint64_t hash : content_hash) last.spans.back().add(hash);
  // The log may have more than fit. An admitted request does not reach this bound.
  while (by_use_.size() > 1 &&
         (by_use_.size() > options_.publishers_max || spans_ > options_.spans_max + kBatchItemsMax))
    forget_oldest();
}

bool PublisherTable::has_room_for(ProducerId publisher, std::uint64_t request) const {
  const auto known = by_publisher_.find(publisher);
  if (known == by_publisher_.end())
    return by_use_.size() < options_.publishers_max && spans_ < options_.spans_max;
  const Last& last = *known->second;
  return spans_ < options_.spans_max || (request <= last.request && !last.spans.empty());
}

PublisherTable::Last& PublisherTable::use(ProducerId publisher, std::uint64_t request) {
  const auto [found, is_new] = by_publisher_.try_emplace(publisher);
  if (is_new) found->second = by_use_.insert(by_use_.end(), {publisher});
  by_use_.splice(by_use_.end(), by_use_, found->second);
  Last& last = *found->second;
  if (request > last.request) {
    last.request = request;
    spans_ -= std::exchange(last.spans, {}).size();
  }
  return last;
}

void PublisherTable::forget_oldest() {
  spans_ -= by_use_.front().spans.size();
  by_publisher_.erase(by_use_.front().publisher);
  by_use_.pop_front();
}

}  // namespace baton::manager
