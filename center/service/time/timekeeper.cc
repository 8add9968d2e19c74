#include "center/service/time/timekeeper.h"

#include <string>

#include "center/storage/wire_values.h"
#include "common/base/text/time_text.h"

namespace baton::center {

Timekeeper::Timekeeper(Loop& loop, Logger& logger, const LedgerHost& host,
                       ManagerLiveness& liveness, IdleHeartbeats& idle,
                       ManagerConnections& connections, EntryProposer& proposer,
                       CenterMetrics& metrics)
    : loop_(loop),
      logger_(logger),
      host_(host),
      ledger_(host.ledger()),
      liveness_(liveness),
      idle_(idle),
      connections_(connections),
      proposer_(proposer),
      metrics_(metrics),
      calendar_(loop, host, liveness),
      clocks_(logger),
      ticks_(loop, {.plan = [this] { return ledger_.tick_plan(); },
                    .wall = [this] { return calendar_.now(); },
                    .propose = std::bind_front(&Timekeeper::propose_tick, this)}) {}

void Timekeeper::start() {
  liveness_.start(loop_.now());
  ticks_.start();
  check_liveness();
}

void Timekeeper::on_applied(const Effects& effects) {
  if (effects.calendar_jumped) {
    logger_.error("calendar jumped by more than a minute",
                  {kv("hint", "a clock has jumped; check the machines' time service (NTP)")});
  }
  ticks_.update();
}

void Timekeeper::propose_tick(Tick tick, std::function<void()> done) {
  ++metrics_.ticks;
  tick.heard = idle_.take_heard();
  proposer_.push_own(with_own_clock(std::move(tick)),
                     [done = std::move(done)](Lsn, const Outcome*) { done(); });
}

void Timekeeper::before_entry() {
  if (const std::optional<Millis> elapsed = ticks_.catch_up())
    proposer_.push_own(
        with_own_clock({*elapsed, calendar_.recent(), Millis(0), idle_.take_heard()}));
}

// Updates the calendar without adding lease time. An idle ledger does not tick, but needs the date to
// record when a manager came up or went down.
Tick Timekeeper::calendar_tick() const { return with_own_clock({Millis(0), calendar_.now()}); }

void Timekeeper::set_calendar_back() {
  Tick tick = calendar_tick();
  tick.sets_back = true;
  const std::string from = rfc3339(ledger_.times().calendar.ms);
  if (host_.level() < Rules::k7) {
    return logger_.warn(
        "calendar is ahead of the clocks, and can be set back after `baton center finalize`",
        {kv("calendar", from)});
  }
  logger_.warn("calendar set back to the time on which most clocks agree",
               {kv("from", from), kv("to", rfc3339(tick.wall.ms))});
  proposer_.push_own(tick);
}

Tick Timekeeper::with_own_clock(Tick tick) const {
  tick.own_off = Millis(loop_.wall_now().ms - tick.wall.ms);
  return tick;
}

void Timekeeper::check_liveness() {
  const std::vector<ManagerView> managers = ledger_.managers();
  const std::vector<ShardOffline> silent = liveness_.check(loop_.now(), managers);
  clocks_.check(loop_, liveness_, managers);
  if (calendar_.check()) set_calendar_back();
  if (!silent.empty()) proposer_.push_own(calendar_tick());
  for (const ShardOffline& offline : silent) {
    ++metrics_.shards_declared_offline;
    logger_.warn("shard silent, declared offline",
                 {kv("shard", offline.shard),
                  kv("hint", "check `baton manager ls`; see docs/runbooks/manager-down.md")});
    std::vector<Command> commands;
    end_life(offline, commands);
    for (const Command& command : commands) proposer_.push_own(command);
  }
  // A manager that was declared offline while it was only stalled must register again.
  for (const ManagerView& manager : managers) {
    if (manager.online) continue;
    if (const auto connection = connections_.find_open(manager.incarnation)) {
      connections_.close(*connection, Status(ErrorCode::kUnavailable,
                                             "declared offline after silence: register again"));
    }
  }
  liveness_timer_ = loop_.call_with_slack(loop_.now() + ManagerLiveness::kCheckInterval,
                                          gate_.on_loop([this] { check_liveness(); }));
}

std::vector<Command> Timekeeper::before_register(const v1::Register& request) const {
  std::vector<Command> commands{calendar_tick()};
  if (const auto offline = end_of_old_life(request)) end_life(*offline, commands);
  return commands;
}

// A restarted manager need not wait for its old life to time out: the old connection is gone, and the
// new one proves that another process owns the store.
std::optional<ShardOffline> Timekeeper::end_of_old_life(const v1::Register& request) const {
  for (const ManagerView& manager : ledger_.managers()) {
    for (const ShardView& shard : manager.shards) {
      if (shard.shard.value() != request.shard() || !shard.online) continue;
      const bool same_life = (shard.epoch.value() == request.epoch() || request.keeps_copies()) &&
                             shard.life == Life(from_wire(request.life()));
      const bool same_store = manager.store == StoreId(from_wire(request.store()));
      if (same_life || !same_store || connections_.bound().contains(manager.incarnation))
        return std::nullopt;
      return ShardOffline{shard.shard, shard.epoch, shard.life};
    }
  }
  return std::nullopt;
}

// Records the durable end of the last beat first. A later register must then have all those tasks,
// even the unreported ones, or the ledger treats its store as rolled back.
void Timekeeper::end_life(const ShardOffline& offline, std::vector<Command>& commands) const {
  if (const auto end = liveness_.durable_end(offline.shard)) {
    commands.emplace_back(Report{offline.shard, *end});
  }
  commands.emplace_back(offline);
}

}  // namespace baton::center
