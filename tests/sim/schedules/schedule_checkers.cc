#include "tests/sim/schedules/schedule_checkers.h"

#include <algorithm>
#include <limits>
#include <set>
#include <span>
#include <utility>

#include "common/base/text/time_text.h"

namespace baton::sim {
namespace {

// Follows one schedule from each of its states to the next.
class ScheduleCheck {
 public:
  ScheduleCheck(const ScheduleBook& book, const BookedSchedule& booked, SimWorld& world)
      : book_(book), states_(booked.states), runs_(booked.runs), world_(world) {}

  void run() {
    for (std::size_t i = 1; i < states_.size(); i++) check_step(states_[i - 1], states_[i]);
    if (!runs_.empty()) expect(false, "S1 a run did not move its schedule", runs_.front()->time);
  }

 private:
  void expect(bool holds, const std::string& otherwise, WallTime time) {
    if (holds || std::exchange(has_failed_, true)) return;
    world_.fail(otherwise + ": " + states_.front().schedule.name + "@" + rfc3339(time.ms));
  }

  void check_step(const ScheduleState& from, const ScheduleState& to) {
    const std::int64_t period = period_ms(from.schedule);
    const std::uint64_t busy_before = busy_until_;
    std::set<WallTime> ran;
    for (; !runs_.empty() && runs_.front()->created <= to.index; runs_ = runs_.subspan(1)) {
      check_run(*runs_.front(), from);
      expect(ran.insert(runs_.front()->time).second, "S1 a time has two runs", runs_.front()->time);
    }
    if (to.set_back_to != from.set_back_to && to.set_back_to != WallTime()) {
      world_.sometimes.happened("schedule went back");
      return expect(to.clocks_behind > 1, "S5 a schedule went back for one clock", to.reached);
    }
    // A cron expression may round the position down to a second.
    expect(to.reached.ms / 1000 >= from.reached.ms / 1000, "S5 a schedule went back silently",
           to.reached);
    expect(ran.empty() || *ran.rbegin() <= to.reached, "S1 a run is beyond its schedule",
           to.reached);
    const std::int64_t times =
        from.paused ? 0 : (to.reached.ms / period) - (from.reached.ms / period);
    expect(
        to.skipped >= from.skipped && std::cmp_equal(ran.size() + to.skipped - from.skipped, times),
        "S1 the runs and the skipped times do not add up", to.reached);
    if (from.paused && !to.paused) world_.sometimes.happened("schedule resumed");
    if (to.skipped == from.skipped) return;
    // What excuses the newest skipped time also excuses the older ones.
    WallTime newest{to.reached.ms / period * period};
    while (ran.contains(newest)) newest.ms -= period;
    const char* reason = reason_to_skip(newest, from, to, busy_before);
    expect(reason != nullptr, "S2 a time is skipped against the policy", newest);
    if (reason != nullptr) world_.sometimes.happened(reason);
  }

  void check_run(const BookedRun& run, const ScheduleState& state) {
    const Schedule& schedule = state.schedule;
    expect(run.time > state.reached, "S1 a time that was dealt with gets a run", run.time);
    expect(run.time.ms % period_ms(schedule) == 0 && run.type == schedule.options.type,
           "S1 a run does not fit the current definition", run.time);
    expect(run.time <= book_.moment_of(run.created).latest, "S3 a run is early", run.time);
    if (schedule.overlap == OverlapPolicy::kAllow) return;
    if (run.created < busy_until_) {
      world_.sometimes.happened("run waited for an earlier one");
      expect(schedule.overlap == OverlapPolicy::kQueue || schedule.missed == MissedPolicy::kAll,
             "S4 a run is created while the last one is unfinished", run.time);
    }
    expect(run.granted.value_or(busy_until_) >= busy_until_, "S4 two runs overlap", run.time);
    busy_until_ =
        std::max(busy_until_, run.ended.value_or(std::numeric_limits<std::uint64_t>::max()));
  }

  // Returns null if there is none.
  [[nodiscard]] const char* reason_to_skip(WallTime time, const ScheduleState& from,
                                           const ScheduleState& to,
                                           std::uint64_t busy_until) const {
    const Schedule& schedule = from.schedule;
    const std::int64_t age = book_.moment_of(to.index).latest.ms - time.ms;
    if (age < 0) return nullptr;
    if (to.paused || to.schedule.timing != schedule.timing) return "time skipped by a change";
    std::int64_t newer_missed = schedule.missed == MissedPolicy::kLast ? 1 : 0;
    if (schedule.missed == MissedPolicy::kAll) newer_missed = 1000;
    if (age - (newer_missed * period_ms(schedule)) > 60'000) return "time skipped as missed";
    if (schedule.overlap != OverlapPolicy::kSkip) return nullptr;
    if (busy_until != 0 && book_.moment_of(busy_until).latest >= time)
      return "time skipped for an unfinished run";
    return age >= period_ms(schedule) ? "time skipped for a newer one" : nullptr;
  }

  const ScheduleBook& book_;
  const std::vector<ScheduleState>& states_;
  std::span<const BookedRun* const> runs_;  // those that are not checked yet
  SimWorld& world_;
  std::uint64_t busy_until_ =
      0;  // With this entry, all checked runs that must not overlap had ended.
  bool has_failed_ = false;
};

}  // namespace

void check_schedules(const ScheduleBook& book, SimWorld& world) {
  for (const auto& [name, booked] : book.schedules) ScheduleCheck(book, booked, world).run();
}

}  // namespace baton::sim
