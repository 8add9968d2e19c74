#include "center/service/figures/freed_log.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <tuple>

namespace baton::center {
namespace {

constexpr std::size_t kGrowingRangesMax = 16;
// A manager charges a range to every stretch that it touches. These two limits keep that error small.
constexpr std::uint64_t kFreedGapMax = 256;
constexpr std::uint64_t kFreedRangeBytesMax = std::uint64_t{256} << 10;

}  // namespace

bool FreedLog::Range::may_join(const Range& other) const {
  if (shard != other.shard || payloads != other.payloads) return false;
  // A run without gaps frees whole stretches, so its size does not matter.
  if (payloads && other.first == last + 1 && records == last - first + 1) return true;
  return other.first <= last + kFreedGapMax && first <= other.last + kFreedGapMax &&
         bytes + other.bytes <= kFreedRangeBytesMax;
}

void FreedLog::Range::join(const Range& other) {
  first = std::min(first, other.first);
  last = std::max(last, other.last);
  records += other.records;
  bytes += other.bytes;
}

void FreedLog::add(Lsn index, std::span<const Freed> freed) {
  if (index != index_.next()) knows_after_ = index;
  index_ = index;
  for (const Freed& one : freed) {
    const std::uint64_t records = std::max(one.payloads, 1U);
    const Range range{one.shard, one.payloads > 0, one.at, one.at + records - 1,
                      records,   one.bytes};
    const auto near = std::find_if(growing_.rbegin(), growing_.rend(),
                                   [&](const Range& known) { return known.may_join(range); });
    if (near != growing_.rend()) {
      near->join(range);
      if (near != growing_.rbegin()) std::iter_swap(near, growing_.rbegin());
      continue;
    }
    if (growing_.size() == kGrowingRangesMax) {
      close(growing_.front());
      growing_.erase(growing_.begin());
    }
    growing_.push_back(range);
  }
}

void FreedLog::close(Range range) {
  range.index = index_;
  closed_.push_back(range);
  if (closed_.size() <= kRangesKept) return;
  knows_after_ = closed_.front().index;
  closed_.pop_front();
}

v1::ChannelAnswer FreedLog::answer(const v1::FreedQuery& query) {
  for (const Range& range : growing_) close(range);
  growing_.clear();
  v1::ChannelAnswer answer;
  answer.set_index(index_.value());
  v1::FreedAnswer& told = *answer.mutable_freed();
  const Lsn after(query.after());
  told.set_incomplete(after < knows_after_ || after > index_);
  if (told.incomplete()) return answer;

  const std::set<std::uint32_t> shards(query.shard().begin(), query.shard().end());
  std::vector<Range> ranges;
  std::copy_if(std::ranges::upper_bound(closed_, after, {}, &Range::index), closed_.end(),
               std::back_inserter(ranges),
               [&](const Range& range) { return shards.contains(range.shard.value()); });
  std::ranges::sort(ranges, {}, [](const Range& range) {
    return std::tuple(range.shard, range.payloads, range.first);
  });
  const std::size_t together = (ranges.size() + kRangesTold - 1) / kRangesTold;
  for (std::size_t at = 0; at < ranges.size();) {
    Range range = ranges[at];
    const std::size_t end = std::min(ranges.size(), at + together);
    for (++at; at < end && ranges[at].shard == range.shard && ranges[at].payloads == range.payloads;
         ++at)
      range.join(ranges[at]);
    v1::FreedRange& wire = *told.add_range();
    wire.set_shard(range.shard.value());
    wire.set_payloads(range.payloads);
    wire.set_first(range.first);
    wire.set_last(range.last);
    wire.set_records(range.records);
    wire.set_bytes(range.bytes);
  }
  return answer;
}

}  // namespace baton::center
