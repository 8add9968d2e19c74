#include "tests/sim/schedules/sim_schedules.h"

#include <algorithm>

#include "tests/sim/schedules/schedule_checkers.h"

namespace baton::sim {

void SimSchedules::on_start() {
  SimScheduleClient::on_start();
  set_up(kScheduledQueues[0], {.on_dead = OnDead::kHoldKey});
  set_up(kScheduledQueues[1], {.max_tasks = 300});
  wanted_.resize(world_.plan.schedules.count);
  for (Wanted& wanted : wanted_) {
    wanted.schedule.name = "job" + std::to_string(definitions_);
    wanted.schedule.queue = kScheduledQueues[random_.one_in(4) ? 1 : 0];
    redefine(wanted.schedule);
    request(client::ScheduleAction::kCreate, wanted);
  }
}

void SimSchedules::set_up(const std::string& queue, const QueueChange& settings) {
  client().admin().set_queue(queue, settings, 2s, [=, this](const Status& status) {
    if (!status.ok()) loop().call_after(200ms, [=, this] { set_up(queue, settings); });
  });
}

void SimSchedules::redefine(Schedule& schedule) {
  if (schedule.timing == Timing() || random_.one_in(2)) {
    schedule.timing = {.every = one_of<Millis>(random_, {1s, 1s, 2s, 3s, 7s})};
    if (random_.one_in(6))
      schedule.timing = one_of<Timing>(
          random_, {{"* * * * *", "Europe/Berlin"}, {"0-59 0-23 * * *", "Asia/Kolkata"}});
  }
  schedule.missed = one_of(random_, {MissedPolicy::kLast, MissedPolicy::kAll, MissedPolicy::kSkip});
  schedule.overlap =
      one_of(random_, {OverlapPolicy::kSkip, OverlapPolicy::kQueue, OverlapPolicy::kAllow});
  schedule.payload = schedule.options.type = "definition" + std::to_string(definitions_++);
  schedule.options.delay = random_.one_in(6) ? 1500ms : 0ms;
}

void SimSchedules::take_turn(Wanted& wanted) {
  using enum client::ScheduleAction;
  if (world_.healed) return;
  expect_state(wanted);
  if (random_.below(100) < world_.plan.schedules.common_jumps)
    set_clocks(one_of<Millis>(random_, {0s, 3s, 30s, 3min, -3min}));
  if (random_.one_in(wanted.paused ? 2 : 5))
    return request(wanted.paused ? kResume : kPause, wanted);
  if (random_.one_in(2)) return request(one_of(random_, {kSet, kCreate}), wanted, false);
  redefine(wanted.schedule);
  request(kSet, wanted);
}

void SimSchedules::request(client::ScheduleAction action, Wanted& wanted, bool may_change) {
  using enum client::ScheduleAction;
  if (action == kPause || action == kResume) wanted.paused = action == kPause;
  requests_open_++;
  change(action, wanted.schedule, [this, &wanted, may_change](bool changed) {
    requests_open_--;
    if (!may_change) world_.sometimes.happened("schedule set again");
    if (changed && !may_change) world_.fail("S6 setting the same changes " + wanted.schedule.name);
    loop().call_after(up_to(random_, 2 * world_.plan.schedules.change_interval),
                      [this, &wanted] { take_turn(wanted); });
  });
}

void SimSchedules::expect_state(const Wanted& wanted) {
  const std::vector<ScheduleState>& states = book().schedules.at(wanted.schedule.name).states;
  if (states.empty() || states.back().schedule != wanted.schedule ||
      states.back().paused != wanted.paused)
    world_.fail("S6 the last confirmed change does not hold for " + wanted.schedule.name);
}

bool SimSchedules::goes_on(const Wanted& wanted, std::uint64_t since) const {
  const auto& [states, runs] = book().schedules.at(wanted.schedule.name);
  const std::int64_t lag = true_time().ms - states.back().reached.ms;
  if (lag < 0 || lag > period_ms(wanted.schedule)) return false;
  return !wanted.schedule.timing.cron.empty() || (!runs.empty() && runs.back()->created > since);
}

void SimSchedules::finish(const Await& await) {
  bool is_stuck = false;
  const auto require = [&](const std::string& what, Duration first_look, const auto& holds) {
    SimTime look_at = world_.scheduler.now() + first_look;
    const auto look = [&] {
      if (world_.scheduler.now() < look_at) return false;
      look_at += 130ms;
      return requests_open_ == 0 && holds();
    };
    if (is_stuck || await(look)) return;
    is_stuck = true;
    world_.fail("S7 long after healing, " + what);
  };
  // Faults outlast the healing. Clocks that never agree may hold a schedule up for good.
  require("a change is not confirmed", 15s, [] { return true; });
  set_clocks(0ms);
  for (Wanted& wanted : wanted_) {
    expect_state(wanted);
    request(client::ScheduleAction::kResume, wanted, wanted.paused);
  }
  const std::uint64_t since = book().moments.rbegin()->first;
  for (const Wanted& wanted : wanted_)
    require(wanted.schedule.name + " does not go on", 0s, [&] { return goes_on(wanted, since); });
  for (Wanted& wanted : wanted_) request(client::ScheduleAction::kPause, wanted);
  require("runs are unfinished", 3s, [this] {
    return !book().has_whole_feed || std::ranges::all_of(book().runs, [](const auto& run) {
      return run.second.ended.has_value();
    });
  });
  if (!book().has_whole_feed) world_.sometimes.happened("run without a whole feed");
  if (book().has_whole_feed && !is_stuck) check_schedules(book(), world_);
  for (SimClient* program : programs()) program->shut_down();
  shut_down();
}

}  // namespace baton::sim
