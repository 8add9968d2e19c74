#include "programs/baton/push/retry_brake.h"

#include <algorithm>
#include <array>

namespace baton::push {
namespace {

using namespace std::chrono_literals;

// When a task may be sent again, by the number of its failures. The last time holds for all higher numbers.
constexpr std::array<Millis, 5> kEarliest{0s, 0s, 5s, 20s, 50s};
// A task waits in steps, so that it returns soon after another has succeeded.
constexpr Millis kStepMax = 5s;
// A failure after this time counts as new trouble.
constexpr Millis kTroubleMax = 60s;

}  // namespace

void RetryBrake::end(Outcome outcome, std::uint32_t failures, MonoTime now) {
  if (outcome == Outcome::kAnswered) failed_ = 0;
  // A task that fails again says nothing new about the endpoint.
  if (failures > 0 || (outcome != Outcome::kFailed && outcome != Outcome::kDoubtful)) return;
  if (failed_ == 0 || now - since_ >= kTroubleMax) {
    since_ = now;
    failed_ = 0;
  }
  failed_ += outcome == Outcome::kDoubtful ? Throttle::kSeveralTasks : 1;
}

std::optional<Millis> RetryBrake::delay(std::uint32_t failures, MonoTime now) const {
  const MonoTime earliest =
      since_ + kEarliest[std::min<std::size_t>(failures, kEarliest.size() - 1)];
  if (failed_ < Throttle::kSeveralTasks || earliest <= now) return std::nullopt;
  return std::min(std::chrono::ceil<Millis>(earliest - now), kStepMax);
}

}  // namespace baton::push
