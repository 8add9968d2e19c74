#include "tests/sim/moves/sim_moves.h"

#include <algorithm>
#include <utility>

#include "center/core/ledger.h"
#include "manager/service/manager_parts.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr Duration kRestLimit = 2min;
constexpr Duration kRunbookAfter = 20s;
constexpr Duration kRestLength = 8s;  // longer than any pause between two moves

// Returns how long `--move-rate` makes it take to fill each present copy once.
Duration time_to_copy(const SimManagers& machines, std::uint64_t rate) {
  std::uint64_t bytes = 0;
  for (const SimDaemon* machine : machines.all()) {
    const manager::ManagerParts* parts = machine->manager();
    if (parts == nullptr) continue;
    for (const auto& [shard, log] : parts->logs.all()) bytes += parts->logs.bytes_of(shard);
  }
  return std::chrono::seconds(rate == 0 ? 0 : bytes / rate);
}

}  // namespace

SimMoves::SimMoves(SimWorld& world, const SimCenters& centers, SimManagers& machines,
                   const std::vector<std::string>& addresses, RunUntil run_until)
    : world_(world),
      centers_(centers),
      machines_(machines),
      run_until_(std::move(run_until)),
      random_(world.scheduler.random().fork()),
      check_(world, centers, machines),
      operator_(world, addresses) {
  const MovesPlan& plan = world.plan.moves;
  for (std::size_t i = 0; i < machines.all().size(); i++) {
    SimDaemon* machine = machines.all()[i];
    if (plan.room_bytes > 0) machine->set_disk_bytes(world.plan.disk_free_min + plan.room_bytes);
    if (i + plan.late < machines.all().size()) continue;
    machine->keep_down(true);
    late_.push_back(machine);
  }
}

void SimMoves::start() {
  operator_.start();
  if (world_.plan.fault_phase == Duration(0)) return;
  world_.scheduler.after(below(random_, world_.plan.fault_phase), [this] { grow(); });
  plan_turn();
}

void SimMoves::grow() {
  if (!late_.empty()) world_.sometimes.happened("cluster grown");
  for (SimDaemon* machine : std::exchange(late_, {})) {
    machine->keep_down(false);
    machine->start();
  }
}

void SimMoves::plan_turn() {
  world_.scheduler.after(below(random_, 1s), [this] {
    if (world_.healed) return;
    if (operator_.doing().empty() && centers_.ledger() != nullptr) take_turn();
    plan_turn();
  });
}

void SimMoves::take_turn() {
  const MovesPlan& plan = world_.plan.moves;
  const auto choose = [this](std::uint64_t percent, const std::vector<SimDaemon*>& among) {
    return among.empty() || random_.below(100) >= percent ? nullptr
                                                          : among[random_.below(among.size())];
  };
  const std::vector<SimDaemon*> drained = those(&center::ManagerView::drained);
  // SimShardOperator replaces a manager that has lost its disk.
  if (SimDaemon* manager = choose(plan.removals, drained); manager != nullptr && !manager->is_new())
    return operator_.replace(*manager);
  if (const SimDaemon* manager = choose(plan.cancels, those(&center::ManagerView::draining))) {
    if (std::ranges::count(drained, manager) == 0)
      world_.sometimes.happened("drain cancelled midway");
    return operator_.cancel(*manager);
  }
  if (const SimDaemon* manager = choose(plan.drains, machines_.all()))
    return operator_.drain(*manager);
  if (SimDaemon* manager = choose(plan.absences, machines_.all()))
    manager->cut_power(plan.repair_after + up_to(random_, 8s));
}

std::vector<SimDaemon*> SimMoves::those(bool center::ManagerView::* flag) const {
  std::vector<SimDaemon*> found;
  for (const center::ManagerView& view : centers_.ledger()->managers()) {
    for (SimDaemon* machine : machines_.all()) {
      if (view.*flag && view.name == manager_address(machine->host()).to_string())
        found.push_back(machine);
    }
  }
  return found;
}

void SimMoves::run_once(Swept operation) {
  if (!await_rest(Duration(0))) return;
  const std::uint64_t moves_before = check_.moves();
  SimDaemon& manager = check_.busiest();
  world_.counts_steps = true;
  if (operation == Swept::kDrain) operator_.drain_until_accepted(manager);
  if (operation == Swept::kRepair) {
    manager.cut_power(2 * kRestLimit);
    // A repair never recovers a shard. If the crash tears a write of a second voter, the operator must act.
    world_.scheduler.after(kRunbookAfter, [this, &manager] {
      if (check_.waits_for_trust(manager)) machines_.trust_tails();
    });
  }
  grow();
  if (!run_until_([&] { return check_.moves() > moves_before; }, kRestLimit))
    return world_.fail("M3 no move begins");
  if (!await_rest(1s, operation == Swept::kRepair ? &manager : nullptr)) return;
  if (operation == Swept::kDrain) operator_.replace(manager);
  if (operation == Swept::kRepair) manager.start();
  await_rest(Duration(0));
}

bool SimMoves::await_rest(Duration quiet, const SimDaemon* absent) {
  const SimTime end = world_.scheduler.now() + kRestLimit;
  while (!stuck_) {
    run_until_([] { return false; }, 200ms);
    const SimTime now = world_.scheduler.now();
    std::string why = check_.unrest(absent);
    if (!operator_.doing().empty()) why = "the operator still " + operator_.doing();
    if (why.empty() && now - check_.changed_at() < quiet) why = "copies or leads keep moving";
    if (why.empty()) return true;
    stuck_ = now >= end && now >= end + time_to_copy(machines_, world_.plan.moves.rate);
    if (stuck_) world_.fail("M3 the cluster does not come to rest: " + why);
  }
  return false;
}

bool SimMoves::finish() {
  if (!await_rest(Duration(0))) return false;
  for (const SimDaemon* manager : those(&center::ManagerView::draining)) {
    operator_.cancel(*manager);
    if (!await_rest(Duration(0))) return false;
  }
  if (!await_rest(kRestLength)) return false;
  world_.sometimes.happened("cluster came to rest");
  if (world_.plan.copies.on && world_.plan.moves.zones > 0)
    world_.sometimes.happened("zones compared");
  return true;
}

}  // namespace baton::sim
