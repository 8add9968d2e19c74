#include "center/service/time/calendar.h"

#include <algorithm>

namespace baton::center {

WallTime Calendar::running() const {
  const WallTime known = host_.ledger().entry_time();
  return known == WallTime() ? known : WallTime{known.ms + host_.since_entry().count()};
}

bool Calendar::misses_a_manager(const ManagerLiveness::Middle& middle) const {
  return middle.managers < host_.ledger().managers().size();
}

WallTime Calendar::now() const {
  return last_.emplace(Reading{decide(), loop_.wall_now(), loop_.now()}).time;
}

// Of this machine's two clocks, the one that has moved less counts.
WallTime Calendar::recent() const {
  if (!last_ || loop_.now() - last_->at > kCheckInterval) return now();
  const Millis passed = std::chrono::floor<Millis>(loop_.now() - last_->at);
  return {last_->time.ms + std::clamp<std::int64_t>(loop_.wall_now().ms - last_->own_clock.ms, 0,
                                                    passed.count() + 1)};
}

WallTime Calendar::decide() const {
  const ManagerLiveness::Middle middle = liveness_.middle_walls(loop_.wall_now(), loop_.now());
  const WallTime known = running();
  // At level 1 the time of an entry stands still while nothing ticks.
  if (known == WallTime() || host_.level() == Rules::k1) return middle.low;
  // A center that takes over waits until every manager has told its clock: the first may be on this
  // machine, and as wrong.
  const auto is_awaited = [this](const ManagerView& manager) {
    const auto* beat = liveness_.find(manager.incarnation);
    return manager.online && (beat == nullptr || beat->wall == WallTime());
  };
  if (host_.is_one_of_several() &&
      (middle.managers == 0 || std::ranges::any_of(host_.ledger().managers(), is_awaited))) {
    // A monotonic clock that runs fast carries `known` a little ahead of the wall clocks.
    const bool is_near = Millis(known.ms - middle.low.ms) <= ManagerLiveness::kClocksAgreeWithin;
    return is_near ? std::min(known, middle.low) : known;
  }
  // After a reboot `known` rests on the same clock. Holding the calendar misdates the first entries,
  // so that is done only if a task or a pause would be released.
  WallTime trusted = known;
  if (host_.has_rebooted() && compared_at_ == began_at_) {
    const std::optional<WallTime> next = host_.ledger().tick_plan().calendar_deadline;
    if (next && *next <= known) trusted = host_.ledger().times().calendar;
  }
  const bool jumps_alone = middle.clocks == 1 && is_from_future(middle.low, trusted);
  const bool waits =
      jumps_alone && loop_.now() - compared_at_ < kPatience && misses_a_manager(middle);
  return waits ? trusted : middle.low;
}

void Calendar::correct(v1::Created& report) const {
  const auto correct_time = [this](auto& dated) {
    const WallTime stored{dated.wall_ms()};
    if (!is_from_future(stored, running())) return;
    const WallTime latest = std::max({now(), host_.ledger().times().calendar,
                                      liveness_.middle_walls(loop_.wall_now(), loop_.now()).low});
    if (is_from_future(stored, latest)) dated.set_wall_ms(latest.ms);
  };
  correct_time(report);
  for (v1::CreatedRun& run : *report.mutable_run()) correct_time(run);
}

// Events are dropped by the earlier of the two middle clocks. They are stamped by the one that has
// not jumped, or by the later if that is not known. So one wrong clock of two deletes nothing.
void Calendar::tell(v1::MembersAnswer& members) const {
  if (liveness_.has_slept(loop_.now())) return;
  const ManagerLiveness::Middle middle = liveness_.wide_middle_walls(loop_.wall_now(), loop_.now());
  // The first manager to tell its clock may be on this machine, and as wrong.
  if (middle.managers == 0 || middle.managers < host_.ledger().online().size())
    return members.set_calendar_ms(std::max(middle.high, running()).ms);
  WallTime stamp = middle.high;
  if (agreed_ && is_from_future(middle.high, middle.low)) {
    const auto passed = std::chrono::duration_cast<Millis>(loop_.now() - agreed_->second);
    stamp = std::clamp(WallTime{agreed_->first.ms + passed.count()}, middle.low, middle.high);
  }
  members.set_calendar_ms(stamp.ms);
  members.set_calendar_low_ms(middle.low.ms);
}

bool Calendar::check() {
  const MonoTime at = loop_.now();
  if (at < check_at_) return false;
  check_at_ = at + kCheckInterval;
  const ManagerLiveness::Middle middle = liveness_.middle_walls(loop_.wall_now(), at);
  const ManagerLiveness::Middle wide = liveness_.wide_middle_walls(loop_.wall_now(), at);
  const bool is_whole = !misses_a_manager(middle);
  if (is_whole || middle.clocks > 1) compared_at_ = at;
  if (is_whole && middle.managers > 0 && !liveness_.has_slept(at) &&
      !is_from_future(wide.high, wide.low))
    agreed_.emplace(wide.high, at);

  // A calendar that is only a little ahead stands still until the clocks have caught up.
  const Millis ahead(host_.ledger().times().calendar.ms - now().ms);
  has_majority_ = 2 * middle.agreeing > middle.clocks;
  if (ahead <= ManagerLiveness::kClocksAgreeWithin || !has_majority_) not_ahead_at_ = at;
  if (at - not_ahead_at_ < kPatience) return false;
  not_ahead_at_ = at;
  return true;
}

}  // namespace baton::center
