#include "center/service/memory/memory_gauge.h"

#include <algorithm>

namespace baton::center {
namespace {

// A state ends once the use is this many percent below where it begins, or has been below that for
// this long.
constexpr std::uint64_t kMarginPercent = 3;
constexpr Duration kBelowFor = std::chrono::seconds(10);

// Hardly any center needs more than this without tasks, or for one task or key.
constexpr std::uint64_t kEmptyBytesMax = std::uint64_t{64} << 20;
constexpr std::uint64_t kItemBytesMax = 1024;

v1::MemoryState state_at(std::uint64_t percent) {
  if (percent >= 100) return v1::MEMORY_EXHAUSTED;
  if (percent >= 90) return v1::MEMORY_REFUSING;
  return percent >= 70 ? v1::MEMORY_HIGH : v1::MEMORY_OK;
}

std::uint64_t excess_of(std::uint64_t value, std::uint64_t over) {
  return value - std::min(value, over);
}

// Returns the part of the machine's memory that is the maximum. It is a third even if the machine is
// larger, because an operator who has set the maximum may need the rest for other processes.
double share_of_machine(const MemoryGauge::Sample& sample) {
  if (sample.limit == 0 || sample.limit / MemoryGauge::kPeakPerMax >= sample.max)
    return 1.0 / MemoryGauge::kPeakPerMax;
  return std::min(1.0, static_cast<double>(sample.max) / static_cast<double>(sample.limit));
}

}  // namespace

void MemoryGauge::add(const Sample& sample, MonoTime now) {
  if (sample.bytes < sample.max / 100 * kRelaxedBelow) {
    peak_ = {};
  } else if (sample.items >= peak_.items) {
    peak_ = sample;
  }
  used_ = sample.bytes - std::min({discount(sample), sample.max / 3, sample.bytes});
  const auto if_all_fail = static_cast<std::uint64_t>(
      static_cast<double>(used_ + sample.failure_bytes) * share_of_machine(sample));
  const bool has_reserve =
      std::max(excess_of(used_, sample.failed_bytes), if_all_fail) < sample.max;
  used_ = std::max(used_, if_all_fail);
  std::uint64_t percent = used_ * 100 / std::max<std::uint64_t>(sample.max, 1);
  if (has_reserve) percent = std::min<std::uint64_t>(percent, 99);
  if (state_at(percent) >= state_ || now - reached_at_ >= kBelowFor) {
    state_ = state_at(percent);
    reached_at_ = now;
  } else if (const v1::MemoryState lower = state_at(percent + kMarginPercent); lower < state_) {
    state_ = lower;
    reached_at_ = now;
  }
}

std::uint64_t MemoryGauge::discount(const Sample& sample) const {
  // This needs no peak, so it also holds for half-empty tables that a restart has loaded.
  const std::uint64_t unexplained =
      excess_of(sample.bytes, kEmptyBytesMax + sample.items * kItemBytesMax);
  if (sample.items >= peak_.items) return unexplained;
  const std::uint64_t if_all_go = std::min(sample.max / 3, peak_.items * kItemBytesMax);
  const double share_gone =
      1 - static_cast<double>(sample.items) / static_cast<double>(peak_.items);
  const auto freed = static_cast<std::uint64_t>(static_cast<double>(if_all_go) * share_gone);
  const std::uint64_t given_back = excess_of(peak_.bytes, sample.bytes);
  return std::max(unexplained, excess_of(freed, given_back));
}

}  // namespace baton::center
