#include "tests/sim/schedules/sim_schedule_client.h"

#include <algorithm>

#include "center/service/center_node.h"
#include "center/service/schedules/schedule_item.h"
#include "common/base/text/time_text.h"

namespace baton::sim {

void SimScheduleClient::on_start() {
  client::EventHandlers handlers;
  handlers.on_events = [this](const client::EventBatch& batch) {
    book_.has_whole_feed &= batch.kept_from <= 1;
    std::ranges::for_each(batch.events, std::bind_front(&SimScheduleClient::on_event, this));
  };
  handlers.on_refused = [this](const Status& why) { world_.fail("no feed: " + why.to_string()); };
  reader_ =
      client().read_events({.after = client::EventCursor{1, 0}, .details = true}, handlers).value();
}

void SimScheduleClient::change(client::ScheduleAction action, const Schedule& schedule,
                               const std::function<void(bool)>& done) {
  book_.schedules.try_emplace(schedule.name);
  client().admin().change_schedule(action, schedule, 2s, [=, this](const auto& answer) {
    world_.trace("change of " + schedule.name + ": " + answer.status().to_string());
    if (answer.ok()) return done(answer.value().changed);
    loop().call_after(200ms, [=, this] { change(action, schedule, done); });
  });
}

void SimScheduleClient::set_clocks(Millis error) {
  for (SimDaemon* daemon : daemons_)
    daemon->jump_wall(SimClock().wall_ms + error.count() - daemon->clock().wall_ms);
}

void SimScheduleClient::on_event(const client::Event& event) {
  using enum client::TaskState;
  const std::uint64_t index = event.cursor.index;
  if (const std::size_t at = event.name.find('@'); at != std::string::npos) {
    if (event.to == kVoid) return world_.sometimes.happened("mark did not hold");
    world_.trace("entry " + std::to_string(index) + " has " + event.name + " from " +
                 event.manager);
    BookedRun& run = book_.runs[event.task];
    run = {parse_rfc3339(event.name.substr(at + 1)).value(), event.type, event.manager, index};
    book_.schedules.at(event.name.substr(0, at)).runs.push_back(&run);
  }
  const auto found = book_.runs.find(event.task);
  if (found == book_.runs.end() || found->second.ended) return;
  if (event.to == kClaimed && !found->second.granted) found->second.granted = index;
  if (event.to == kDone || event.to == kDead) found->second.ended = index;
  if (event.to == kDead) world_.sometimes.happened("run of a schedule died");
}

void SimScheduleClient::look_after() {
  const center::Ledger* newer = nullptr;
  for (const SimDaemon* daemon : daemons_) {
    const std::int64_t error = daemon->clock().wall_ms - SimClock().wall_ms;
    least_error_ms_ = std::min(least_error_ms_, error);
    most_error_ms_ = std::max(most_error_ms_, error);
    if (daemon->center() == nullptr) continue;
    const center::Ledger& ledger = daemon->center()->role().ledger;
    if (ledger.index().value() <= index_) continue;
    index_ = ledger.index().value();
    newer = &ledger;
  }
  if (newer == nullptr) return;
  // While the wall clocks disagree, a center may carry the time on with its monotonic clock.
  const bool have_agreed = Millis(most_error_ms_ - least_error_ms_) <= kCalendarSpread;
  const std::int64_t drift =
      have_agreed ? 0 : world_.scheduler.now() / 1ms * world_.plan.clock_error_ppm / 1'000'000;
  book_.moments[index_] = {true_time(), {true_time().ms + most_error_ms_ + drift + 1}};
  for (const auto& [name, booked] : book_.schedules) note_state(*newer, name);
}

void SimScheduleClient::note_state(const center::Ledger& ledger, const std::string& name) {
  const center::PositionView view = ledger.position_of(center::schedule_item(name), {});
  const std::pair place(view.version, view.position);
  if (std::exchange(places_[name], place) == place) return;
  const auto item = center::ScheduleItem::find(ledger, name);
  if (!item) return world_.fail("S6 a schedule is gone: " + name);
  std::vector<ScheduleState>& states = book_.schedules.at(name).states;
  const auto behind = std::ranges::count_if(daemons_, [&](const SimDaemon* daemon) {
    return !states.empty() && daemon->clock().wall(world_.scheduler.now()) < states.back().reached;
  });
  states.push_back({index_,
                    item->schedule,
                    item->stored.paused(),
                    item->reached(),
                    item->skipped(),
                    {item->stored.set_back_to_ms()},
                    static_cast<std::size_t>(behind)});
  world_.trace("entry " + std::to_string(index_) + " leaves " + name + " at " +
               rfc3339(item->reached().ms) + " with " + std::to_string(item->skipped()) +
               " skipped");
}

}  // namespace baton::sim
