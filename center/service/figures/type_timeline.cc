#include "center/service/figures/type_timeline.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace baton::center {
namespace {

constexpr std::int64_t kExactBelow = 20;
constexpr double kBucketsPerDoubling = 4;
constexpr std::size_t kLastBucket = 127;

std::size_t bucket_of(Millis took) {
  if (took.count() < kExactBelow)
    return static_cast<std::size_t>(std::max(took, Millis(0)).count());
  const double doublings = std::log2(static_cast<double>(took.count()) / kExactBelow);
  return std::min(kLastBucket,
                  static_cast<std::size_t>(kExactBelow + kBucketsPerDoubling * doublings));
}

Millis middle_of(std::size_t bucket) {
  const std::int64_t above = static_cast<std::int64_t>(bucket) - kExactBelow;
  if (above < 0) return Millis(bucket);
  return Millis(std::llround(kExactBelow *
                             std::exp2((static_cast<double>(above) + 0.5) / kBucketsPerDoubling)));
}

}  // namespace

std::uint32_t& Durations::bucket(std::size_t number) {
  if (counts_.empty()) first_ = number;
  const std::size_t before = first_ - std::min(first_, number);
  const std::size_t size = std::max(first_ + counts_.size(), number + 1) - (first_ - before);
  if (size > counts_.size()) {
    counts_.reserve(size);  // No more than that, because there are many of these.
    counts_.insert(counts_.begin(), before, 0);
    counts_.resize(size);
    first_ -= before;
  }
  return counts_[number - first_];
}

void Durations::add(Millis took) { ++bucket(bucket_of(took)); }

void Durations::add(const Durations& other) {
  for (std::size_t i = 0; i < other.counts_.size(); ++i) {
    std::uint32_t& count = bucket(other.first_ + i);
    count += std::min(other.counts_[i], UINT32_MAX - count);
  }
}

std::optional<Millis> Durations::percentile(std::uint64_t percent) const {
  const std::uint64_t all = std::accumulate(counts_.begin(), counts_.end(), std::uint64_t{0});
  std::uint64_t seen = 0;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    seen += counts_[i];
    if (seen * 100 >= all * percent) return middle_of(first_ + i);
  }
  return std::nullopt;
}

void TypeTimeline::add(const TypeTotals& counts, std::optional<Millis> waited,
                       std::optional<Millis> ran, Millis now) {
  for (const auto span : {client::PastSpan::kHour, client::PastSpan::kDay}) {
    const Scale scale = scale_of(span);
    std::vector<Step>& steps = steps_[static_cast<std::size_t>(span)];
    if (const std::int64_t number = now / scale.step;
        steps.empty() || steps.back().number < number) {
      std::erase_if(steps, [&](const Step& old) { return old.number <= number - scale.steps; });
      steps.push_back({number});
    }
    steps.back().counts.add(counts);
    if (waited) steps.back().waited.add(*waited);
    if (ran) steps.back().ran.add(*ran);
  }
}

client::TypeFigures TypeTimeline::sum(client::PastSpan span, std::int64_t first,
                                      std::int64_t last) const {
  Step all;
  for (const Step& step : steps_[static_cast<std::size_t>(span)]) {
    if (step.number < first || step.number > last) continue;
    all.counts.add(step.counts);
    all.waited.add(step.waited);
    all.ran.add(step.ran);
  }
  return {all.counts.created,     all.counts.done,           all.counts.failed,
          all.counts.dead,        all.waited.percentile(50), all.waited.percentile(95),
          all.ran.percentile(50), all.ran.percentile(95)};
}

}  // namespace baton::center
