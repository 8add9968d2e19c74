#include "manager/core/surplus_pacer.h"

#include <utility>

namespace baton::manager {
namespace {

using RealSeconds = std::chrono::duration<double>;

constexpr Duration kSurplusPeriod = std::chrono::milliseconds(250);
// Consumers are crowded if they spend at least a quarter of their time waiting for the cluster.
constexpr std::uint64_t kAtWorkPerEndingMax = 3;

}  // namespace

SurplusPacer::SurplusPacer(const Options& options)
    : allowance_(static_cast<double>(options.allowance)),
      reserve_max_(allowance_ * RealSeconds(options.saved_max).count()),
      balance_(reserve_max_) {}

Duration SurplusPacer::delay(MonoTime now, const ConsumerLoad& load) {
  const std::uint64_t handed_out = load.handed_out - std::exchange(handed_out_, load.handed_out);
  const double earned = static_cast<double>(handed_out) +
                        allowance_ * RealSeconds(now - std::exchange(last_, now)).count();
  balance_ = std::min(balance_ + earned, reserve_max_);
  period_.handed_out += handed_out;
  period_.at_work += load.claims.at_work;
  period_.ending += load.claims.ending;
  if (now - period_.began >= kSurplusPeriod) end_period(now);
  if (!load.has_center) crowded_rate_ = 0;  // Consumers wait whatever producers do.

  if (crowded_rate_ == 0) balance_ = std::max(balance_, 0.0);
  if (balance_ >= 0) return {};
  return std::chrono::duration_cast<Duration>(
      RealSeconds(-balance_ / (crowded_rate_ + allowance_)));
}

void SurplusPacer::end_period(MonoTime now) {
  const Period period = std::exchange(period_, {.began = now});
  const double rate =
      static_cast<double>(period.handed_out) / RealSeconds(now - period.began).count();
  const bool crowded = rate >= allowance_ && period.ending > 0 &&
                       period.at_work <= kAtWorkPerEndingMax * period.ending;
  crowded_rate_ = crowded ? rate : 0;
}

}  // namespace baton::manager
