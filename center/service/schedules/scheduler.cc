#include "center/service/schedules/scheduler.h"

#include <algorithm>

#include "center/storage/restore_items.h"
#include "common/base/text/time_text.h"
#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_options.h"
#include "common/schedule/run_plan.h"
#include "common/schedule/zones.h"

namespace baton::center {
namespace {

constexpr Millis kWaiterTimeout{2000};
// The calendar may jump, so it is read at least this often.
constexpr Millis kStepEvery{500};
// A timer for a time in the past would run before the loop's other timers, such as Raft's heartbeat.
constexpr Duration kPauseBeforeStep = std::chrono::microseconds(200);
constexpr Millis kReviewSoon{200};
constexpr Millis kReviewBlocked{5000};
constexpr Millis kRefreshZonesEvery{5000};
constexpr Millis kDeathIsRecentFor = std::chrono::hours(1);

// The limits of one step. The catalog's page is measured in bytes.
constexpr std::size_t kSchedulePageBytes = std::size_t{128} << 10;
constexpr std::size_t kReviewsPerStep = 500;
constexpr std::size_t kCostPerStep = 10'000;
constexpr int kDueRunsMax = 500;  // of up to 4 KiB each, which fit a frame
constexpr std::size_t kManagersTriedMax = 32;

// Returns how long a manager has for a run. That grows, so that a slow cluster finishes one at all.
Millis time_for_attempt(int attempt) {
  return std::chrono::seconds(1 << std::clamp(attempt - 2, 0, 2));
}

bool is_far_ahead(WallTime time, WallTime now) {
  return Millis(time.ms - now.ms) > ManagerLiveness::kClocksAgreeWithin;
}

bool is_overdue(WallTime next, WallTime now) {
  return Millis(now.ms - next.ms) > Scheduler::kOverdueAfter;
}

// An earlier attempt may still store a run for the last skipped time, and this plan's first run must
// not queue behind that one. So the skip ends between the two times, where no run does. It ends soon
// after the first, because a later position could lie in a gap of another center's local time.
WallTime end_of_skip(const RunPlan& plan) {
  constexpr Millis kStep{1000};  // Positions in local time count whole seconds.
  if (plan.runs.empty()) return plan.last_skipped;
  return {std::min(plan.last_skipped.ms + kStep.count(), plan.runs.front().ms - 1)};
}

}  // namespace

bool Scheduler::Entry::is_overdue_at(WallTime now) const {
  return is_overdue(next.value_or(now), now) || is_overdue(due_since.value_or(now), now);
}

void Scheduler::start() {
  started_ = true;
  cursor_ = kScheduleItems;
  read_page();
}

void Scheduler::stop() {
  started_ = false;
  kept_runs_.stop();
  loop_.cancel(std::exchange(timer_, 0));
  waiters_.clear();
}

void Scheduler::wake_at(MonoTime time) {
  time = std::max<MonoTime>(time, loop_.now() + kPauseBeforeStep);
  if (!started_ || (timer_ != 0 && timer_at_ <= time)) return;
  loop_.cancel(timer_);
  timer_at_ = time;
  timer_ = loop_.call_at(time, [this] {
    timer_ = 0;
    step();
  });
}

void Scheduler::step() {
  const MonoTime at = loop_.now();
  const WallTime now = calendar_.now();
  const bool went_back = is_far_ahead(latest_now_, now);
  if (went_back) cursor_ = kScheduleItems;  // Any schedule may be ahead now.
  if (went_back || now > latest_now_) latest_now_ = now;
  refresh_zones();
  if (!cursor_.empty()) read_page();
  for (std::size_t i = 0; i < kReviewsPerStep && !reviews_.empty() && reviews_.begin()->first <= at;
       ++i)
    review(*entries_.find(reviews_.begin()->second), now);

  std::erase_if(waiters_, [](const Waiter& waiter) { return !waiter.reply.is_open(); });
  // A new leader estimates the time until it has heard all clocks, and a clock's jump may be in that estimate.
  // During the hold after a restore, no time has come.
  const WallTime certain =
      has_restore_hold(ledger_) ? WallTime() : std::min(now, calendar_.by_clocks());
  if (!waiters_.empty()) hand_out(certain);

  loop_.cancel(std::exchange(timer_, 0));  // The pause counts from the end of this step.
  if (!entries_.empty() || !waiters_.empty()) wake_at(at + kStepEvery);
  if (!cursor_.empty()) wake_at(at);
  if (!reviews_.empty()) wake_at(reviews_.begin()->first);
  if (waiters_.empty()) return;
  wake_at(waiters_.front().until);
  if (!due_.empty())
    wake_at(at + std::clamp(Millis(due_.begin()->first.ms - certain.ms), Millis(0), kStepEvery));
}

void Scheduler::refresh_zones() {
  if (loop_.now() < refresh_zones_at_) return;
  refresh_zones_at_ = loop_.now() + kRefreshZonesEvery;
  for (const std::string& zone : reload_zones()) {
    logger_.info("time zone has new rules", {kv("zone", zone)});
    cursor_ = kScheduleItems;  // Any schedule may have other times now.
    wake_at(loop_.now());
  }
}

// ---- the catalog ----

void Scheduler::read_page() {
  const CatalogPage page = ledger_.list_catalog(cursor_, kSchedulePageBytes);
  for (const CatalogItem& item : page.items) note_item(item);
  cursor_ = page.next.starts_with(kScheduleItems) ? page.next : "";
  has_read_all_ |= cursor_.empty();
}

void Scheduler::on_applied(const Effects& effects) {
  for (const CatalogItem& item : effects.catalog) note_item(item);
  if (entries_.empty()) return;
  for (const Transition& step : effects.transitions) {
    if (step.to == TaskState::kDead) note_deaths(step);
  }
}

void Scheduler::note_deaths(const Transition& step) {
  for (std::uint32_t i = 0; i < step.count; ++i) {
    const Result<TaskView> task = ledger_.find(TaskId(step.first.value() + i));
    if (!task.ok()) continue;
    const std::string_view name = task.value().name;
    if (const auto named = entries_.find(name.substr(0, name.find('@'))); named != entries_.end())
      named->second.has_dead_run = true;
  }
}

void Scheduler::note_item(const CatalogItem& item) {
  if (!item.name.starts_with(kScheduleItems)) return;
  const auto named = entries_.try_emplace(item.name.substr(kScheduleItems.size())).first;
  Entry& entry = named->second;
  unlist(*named);
  bytes_ -= entry.bytes;
  if (!item.value) {
    entries_.erase(named);
    return;
  }
  entry.bytes = item.name.size() + item.value->size();
  bytes_ += entry.bytes;
  entry.retry_at = {};  // A new version voids the runs that are in flight.
  entry.due_since.reset();
  entry.ahead_since.reset();  // Going back must not reach into a pause, or before a change.
  review_at(*named, loop_.now());
}

void Scheduler::write(const CatalogItem& item, std::function<void(const Status&)> done) {
  WriteCatalog command;
  command.items = {item};
  proposer_.push_own(command, [this, held = writing_.insert(item.name), done = std::move(done)](
                                  Lsn, const Outcome* outcome) {
    writing_.erase(held);
    done(status_of_own(outcome));
  });
}

// ---- reviews ----

void Scheduler::unlist(Entries::reference named) {
  const auto& [name, entry] = named;
  if (entry.next) due_.erase({*entry.next, name});
  reviews_.erase({entry.review_at, name});
}

void Scheduler::review_at(Entries::reference named, MonoTime time) {
  unlist(named);
  named.second.review_at = time;
  reviews_.emplace(time, named.first);
  wake_at(time);
}

void Scheduler::review(Entries::reference named, WallTime now) {
  auto& [name, entry] = named;
  unlist(named);
  entry.next.reset();
  const std::optional<ScheduleItem> item = ScheduleItem::find(ledger_, name);
  if (!item) return;
  entry.count_runs(item->place.position);
  const std::optional<RunEnd> death = item->last_death(ledger_);
  entry.has_dead_run = death && (Millis(now.ms - death->at.ms) < kDeathIsRecentFor ||
                                 item->is_last_run_dead(ledger_));
  if (item->stored.paused()) return;
  if (item->times.ok() && is_far_ahead(item->recorded(), now))
    return review_ahead(named, *item, now);
  entry.ahead_since.reset();
  // A schedule whose times are unknown counts as overdue, so that the alert tells of it.
  entry.next = item->times.ok() ? item->times.value().next_after(item->reached()) : WallTime();
  if (item->place.position >= entry.awaited_position || *entry.next > now) {
    if (entry.attempts > 0 && !entry.tried.empty()) entry.tried.pop_back();
    entry.attempts = 0;
    entry.due_since.reset();
    entry.refusal.clear();
  } else if (loop_.now() < entry.retry_at) {
    return review_at(named, std::min<MonoTime>(entry.retry_at, loop_.now() + kReviewSoon));
  }
  due_.emplace(*entry.next, name);
}

// Going back repeats times. So one wrong clock must not cause it, nor a clock that is soon corrected.
void Scheduler::review_ahead(Entries::reference named, const ScheduleItem& item, WallTime now) {
  std::optional<MonoTime>& since = named.second.ahead_since;
  review_at(named, loop_.now() + kReviewBlocked);
  // Without a manager, this center's clock is a majority by itself.
  if (!calendar_.has_majority() || loop_.now() > has_manager_until_) return since.reset();
  if (!since) since = loop_.now();
  const Millis waited = std::chrono::floor<Millis>(loop_.now() - *since);
  if (waited < Calendar::kPatience) return;
  since.reset();
  const WallTime from = item.recorded();
  const WallTime to{now.ms - waited.count()};
  v1::StoredSchedule stored = item.stored;
  stored.set_set_back_from_ms(from.ms);
  stored.set_set_back_to_ms(to.ms);
  write(item.replaced_by(stored, item.times.value().position_of(to)),
        [this, name = named.first, from, to](const Status& status) {
          if (!status.ok()) return;
          logger_.warn(
              "schedule goes back with the calendar",
              {kv("schedule", name), kv("from", rfc3339(from.ms)), kv("to", rfc3339(to.ms)),
               kv("hint", "the clocks were wrong, and the times that ran early will run again")});
        });
}

Status Scheduler::check_runnable(const ScheduleItem& item) const {
  if (!item.times.ok())
    return {ErrorCode::kInvalidArgument,
            "the leading center cannot read it: " + item.times.status().message()};
  if ((access_.named(item.stored.user()).rights->on(item.schedule.queue) & right::kProduce) != 0)
    return {};
  return {ErrorCode::kDenied,
          "user '" + item.stored.user() + "', who has set it, may no longer produce to its queue"};
}

// ---- managers ----

void Scheduler::on_query(Incarnation manager, const v1::DueRunsQuery& query, QueryReply reply) {
  for (const v1::RefusedRun& refused : query.refused()) {
    if (!refused.item().starts_with(kScheduleItems)) continue;
    const auto named = entries_.find(refused.item().substr(kScheduleItems.size()));
    if (named == entries_.end() || named->second.attempts == 0) continue;
    named->second.refusal = refused.message();
    if (refused.code() == v1::UNAVAILABLE) named->second.retry_at = {};  // Another may take it.
  }
  if (const auto earlier = std::ranges::find(waiters_, manager, &Waiter::manager);
      earlier != waiters_.end()) {
    const QueryReply replaced = earlier->reply;
    waiters_.erase(earlier);
    replaced(v1::ChannelAnswer());
  }
  has_manager_until_ = loop_.now() + 2 * kWaiterTimeout;
  waiters_.push_back({manager, loop_.now() + kWaiterTimeout, reply});
  wake_at(loop_.now());
}

// One manager may have borrowed all the room of a limited queue. So the schedule that is due longest avoids the
// managers that have failed it, until all have.
std::deque<Scheduler::Waiter>::iterator Scheduler::choose_waiter(WallTime now) {
  if (due_.empty() || due_.begin()->first > now) return waiters_.begin();
  std::vector<Incarnation>& tried = entries_.find(due_.begin()->second)->second.tried;
  const auto untried = std::ranges::find_if(waiters_, [&](const Waiter& waiter) {
    return std::ranges::count(tried, waiter.manager) == 0;
  });
  if (untried != waiters_.end()) return untried;
  tried.clear();
  return waiters_.begin();
}

void Scheduler::hand_out(WallTime now) {
  const auto chosen = choose_waiter(now);
  const Waiter waiter = *chosen;
  v1::ChannelAnswer answer;
  answer.set_index(ledger_.index().value());
  v1::DueRuns& due = *answer.mutable_due_runs();
  const auto size = [&due] { return due.run_size() + due.skip_size(); };
  for (std::size_t cost = 0;
       cost < kCostPerStep && size() < kDueRunsMax && !due_.empty() && due_.begin()->first <= now;)
    cost += add_runs(*entries_.find(due_.begin()->second), waiter.manager, now, due);
  if (size() == 0 && loop_.now() < waiter.until) return;
  waiters_.erase(chosen);
  waiter.reply(answer);
}

std::size_t Scheduler::add_runs(Entries::reference named, Incarnation manager, WallTime now,
                                v1::DueRuns& due) {
  constexpr std::size_t kCostOfReading = 10;
  auto& [name, entry] = named;
  review_at(named, loop_.now() + kReviewSoon);
  const std::optional<ScheduleItem> item = ScheduleItem::find(ledger_, name);
  if (!item || writing_.contains(schedule_item(name))) return kCostOfReading;
  if (const Status runnable = check_runnable(*item); !runnable.ok()) {
    logger_.warn("schedule cannot run", {kv("schedule", name), kv("reason", runnable.message()),
                                         kv("hint", "see docs/runbooks/schedule-overdue.md")});
    review_at(named, loop_.now() + kReviewBlocked);
    return kCostOfReading;
  }
  entry.count_runs(item->place.position);
  const Timetable& times = item->times.value();
  const TaskId unfinished = item->unfinished_run(ledger_);
  const RunPlan plan =
      plan_runs(item->schedule, times, item->reached(), now, static_cast<bool>(unfinished));
  entry.skipped_for = plan.overlapped > 0 ? unfinished : TaskId();
  Mark mark{schedule_item(name), item->place.version, 0, item->place.position};
  const auto mark_up_to = [&](WallTime time, v1::Mark* out) {
    mark.from = std::exchange(mark.to, times.position_of(time));
    BATON_CHECK(mark.from < mark.to && time <= now);
    baton::to_wire(mark, out);
  };
  if (plan.skipped() > 0) {
    v1::MovePosition& skip = *due.add_skip();
    mark_up_to(end_of_skip(plan), skip.mutable_mark());
    skip.set_lost(plan.skipped());
    logger_.warn(
        "schedule skips times",
        {kv("schedule", name), kv("missed", plan.missed), kv("overlapping", plan.overlapped),
         kv("up_to", rfc3339(plan.last_skipped.ms)), kv("hint", "see docs/guides/schedules.md")});
  }
  entry.awaited_runs =
      std::min(plan.runs.size(), static_cast<std::size_t>(kDueRunsMax - due.run_size()));
  for (std::size_t i = 0; i < entry.awaited_runs; ++i) {
    v1::DueRun& run = *due.add_run();
    mark_up_to(plan.runs[i], run.mutable_mark());
    run.set_queue(item->schedule.queue);
    run.set_user(item->stored.user());
    run.set_payload(item->schedule.payload);
    baton::to_wire(options_of_run(item->schedule, plan.runs[i]), run.mutable_options());
    if (const UidBase base = current_uid_base(ledger_); base != 0)
      run.mutable_options()->set_uid(uid_of_run(base, name, plan.runs[i]));
  }
  entry.awaited_position = mark.to;
  std::erase(entry.tried, manager);
  if (entry.tried.size() == kManagersTriedMax) entry.tried.erase(entry.tried.begin());
  entry.tried.push_back(manager);
  if (!entry.due_since && !plan.runs.empty()) entry.due_since = plan.runs.front();
  entry.retry_at = loop_.now() + time_for_attempt(++entry.attempts);
  return kCostOfReading + plan.cost;
}

// ---- for operators ----

v1::ScheduleInfo Scheduler::describe(const ScheduleItem& item, WallTime now) const {
  v1::ScheduleInfo info;
  *info.mutable_schedule() = item.stored.schedule();
  info.mutable_schedule()->set_name(item.schedule.name);
  info.set_user(item.stored.user());
  info.set_paused(item.stored.paused());
  info.set_skipped(item.skipped());
  info.set_unfinished_run(item.unfinished_run(ledger_).value());
  info.set_set_back_from_wall_ms(item.stored.set_back_from_ms());
  info.set_set_back_to_wall_ms(item.stored.set_back_to_ms());
  info.set_problem(check_runnable(item).message());
  if (const std::optional<RunEnd> last = item.last_end(ledger_)) {
    info.set_last_run(last->task.value());
    info.set_last_run_state(static_cast<v1::TaskState>(last->state));
    info.set_last_run_ended_wall_ms(last->at.ms);
  }
  if (!item.times.ok()) {
    info.set_overdue(!info.paused());
    return info;
  }
  info.set_warning(item.times.value().warning());
  for (WallTime time = info.paused() ? now : item.reached(); info.next_wall_ms_size() < 3;) {
    time = item.times.value().next_after(time);
    info.add_next_wall_ms(time.ms);
  }
  const auto named = entries_.find(item.schedule.name);
  const WallTime due_since = named == entries_.end() ? now : named->second.due_since.value_or(now);
  info.set_overdue(is_overdue({info.next_wall_ms(0)}, now) || is_overdue(due_since, now));
  if (info.paused() || !info.problem().empty()) return info;
  if (has_restore_hold(ledger_)) {
    info.set_problem("all schedules are on hold since the restore, until `baton backup release`");
  } else if (is_far_ahead(item.recorded(), now)) {
    info.set_problem(
        "the calendar has gone back; the schedule follows once most clocks have agreed for a "
        "minute");
  } else if (named != entries_.end() && !named->second.refusal.empty()) {
    info.set_problem(named->second.refusal);
  } else if (info.overdue() && waiters_.empty()) {
    info.set_problem("no manager is ready to store tasks");
  } else if (const TaskId run(info.unfinished_run());
             run && named != entries_.end() && named->second.skipped_for == run) {
    info.set_problem("it skips its times while run " + to_string(run) + " is unfinished");
  }
  return info;
}

std::optional<std::string> Scheduler::skip_to_overdue(const std::string& from, WallTime now) const {
  if (!has_read_all_) return from;
  for (auto named = entries_.lower_bound(from); named != entries_.end(); ++named) {
    if (named->second.is_overdue_at(now)) return named->first;
  }
  return std::nullopt;
}

ScheduleFigures Scheduler::figures() {
  ScheduleFigures figures{.count = entries_.size(), .bytes = bytes_};
  const WallTime now = calendar_.recent();
  for (const bool is_urgent : {true, false}) {
    for (const auto& [name, entry] : entries_) {
      const bool overdue = entry.is_overdue_at(now);
      if (is_urgent != (overdue || entry.has_dead_run)) continue;
      if (overdue) ++figures.overdue;
      if (figures.rows.size() == ScheduleFigures::kRowsMax) continue;
      if (const std::optional<ScheduleItem> item = ScheduleItem::find(ledger_, name)) {
        figures.rows.push_back({name, item->schedule.queue, item->stored.paused(), overdue,
                                item->times.ok() ? entry.next : std::nullopt, entry.runs,
                                item->skipped(), static_cast<bool>(item->unfinished_run(ledger_)),
                                item->is_last_run_dead(ledger_),
                                item->last_death(ledger_).value_or(RunEnd()).at});
      }
    }
  }
  if (started_) kept_runs_.fill(figures.rows);
  return figures;
}

}  // namespace baton::center
