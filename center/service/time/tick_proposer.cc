#include "center/service/time/tick_proposer.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"

namespace baton::center {
namespace {

// Lease time is counted in milliseconds, so faster ticks would add nothing.
constexpr Millis kTickGapMin{1};
// How often to read the wall clock while waiting for it, since it may be set at any time.
constexpr Millis kCalendarCheck{1000};

}  // namespace

void TickProposer::start() {
  running_ = true;
  counting_ = false;
  in_flight_ = false;
  ++term_turn_;
  counted_until_ = loop_.now();
  arm(loop_.now());
}

void TickProposer::stop() {
  running_ = false;
  ++term_turn_;
  loop_.cancel(std::exchange(timer_, 0));
}

void TickProposer::update() {
  if (!running_ || !counting_ || in_flight_) return;
  const TickPlan plan = world_.plan();
  const MonoTime at = std::min({due_for_lease(plan), due_for_calendar(plan), due_for_clock(plan)});
  if (at == MonoTime::max()) {
    loop_.cancel(std::exchange(timer_, 0));
    return;
  }
  arm(std::max(at, loop_.now()));
}

MonoTime TickProposer::due_for_lease(const TickPlan& plan) const {
  if (!plan.needed) return MonoTime::max();
  const Millis gap = std::clamp(std::min(plan.max_gap, plan.next_deadline), kTickGapMin, kTickCap);
  // After an idle period this is in the past. propose() drops the idle time beyond the cap.
  return counted_until_ + gap;
}

MonoTime TickProposer::due_for_calendar(const TickPlan& plan) const {
  if (!plan.calendar_deadline) return MonoTime::max();
  const Millis left(plan.calendar_deadline->ms - world_.wall().ms);
  return loop_.now() + std::clamp(left, Millis(0), kCalendarCheck);
}

MonoTime TickProposer::due_for_clock(const TickPlan& plan) {
  return plan.clock_deadline ? MonoTime(*plan.clock_deadline) : MonoTime::max();
}

void TickProposer::on_timer() {
  const TickPlan plan = world_.plan();
  const MonoTime now = loop_.now();
  const bool calendar = plan.calendar_deadline && plan.calendar_deadline->ms <= world_.wall().ms;
  if (!counting_ || due_for_lease(plan) <= now || due_for_clock(plan) <= now || calendar)
    return propose();
  update();
}

void TickProposer::arm(MonoTime at) {
  if (timer_ != 0 && armed_at_ == at) return;
  loop_.cancel(std::exchange(timer_, 0));
  armed_at_ = at;
  timer_ = loop_.call_at(at, [this] {
    timer_ = 0;
    on_timer();
  });
}

Millis TickProposer::take_elapsed() {
  const MonoTime now = loop_.now();
  const auto elapsed = std::chrono::duration_cast<Millis>(now - counted_until_);
  // Below the cap, the fraction of a millisecond carries over to the next tick.
  counted_until_ = elapsed > kTickCap ? now : counted_until_ + elapsed;
  return std::min(elapsed, kTickCap);
}

std::optional<Millis> TickProposer::catch_up() {
  if (!running_ || !counting_ || loop_.now() - counted_until_ < kTickGapMin) return std::nullopt;
  return take_elapsed();
}

void TickProposer::propose() {
  const Millis elapsed = counting_ ? take_elapsed() : Millis(0);
  if (!counting_) counted_until_ = loop_.now();
  counting_ = true;
  in_flight_ = true;
  world_.propose(Tick{elapsed, world_.wall()}, [this, turn = term_turn_] {
    if (turn != term_turn_) return;
    in_flight_ = false;
    update();
  });
}

}  // namespace baton::center
