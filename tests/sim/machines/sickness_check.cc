#include "tests/sim/machines/sickness_check.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr Duration kJobInterval = 250ms;
// Jobs go on for this long after the cluster has had its time to get around the sickness.
constexpr Duration kWorkAfterwards = 3s;
// A leader hands over at most once a minute, and only to a daemon that has been well for a minute.
constexpr Duration kBetweenRounds = 70s;
constexpr Duration kHealthyWithin = 30s;
constexpr Duration kHandOverWithin = 3s;
constexpr std::size_t kLoadTopics = 24;

std::uint64_t shard_in(const std::string& line) {
  return std::stoull(line.substr(line.find('=') + 1));
}

}  // namespace

SicknessCheck::SicknessCheck(SimWorld& world, const SimCenters& centers,
                             const SimManagers& managers, SimFaults& faults,
                             const std::vector<std::string>& addresses, RunUntil run_until)
    : world_(world),
      centers_(centers),
      managers_(managers),
      faults_(faults),
      run_until_(std::move(run_until)),
      jobs_(world) {
  for (std::size_t machine = 0; machine < kMachines; machine++)
    probes_.push_back(std::make_unique<SimProbe>(world, jobs_, machine, addresses));
  for (SimDaemon* manager : managers.all()) {
    manager->when_logged("leading shard", std::bind_front(&SicknessCheck::on_lead, this));
    manager->when_logged("spreading topic leads", [this](const std::string& line) {
      spread_at_[shard_in(line)] = world_.scheduler.now();
    });
  }
}

// A topic that is created meanwhile may get its first leaders.
void SicknessCheck::on_lead(const std::string& line) {
  const std::uint64_t shard = shard_in(line);
  const auto spread = spread_at_.extract(shard);
  const bool was_handed_over = spread && world_.scheduler.now() - spread.mapped() < kHandOverWithin;
  if (world_.scheduler.now() >= leads_stay_until_) {
    led_shards_.insert(shard);
  } else if (led_shards_.contains(shard) && !was_handed_over) {
    jobs_.fail("a healthy leader is deposed: shard " + std::to_string(shard));
  }
}

void SicknessCheck::run() {
  const MachinesPlan& plan = world_.plan.machines;
  const std::size_t topics = kMachines + (plan.sickness == Sickness::kNarrowLink ? kLoadTopics : 0);
  if (!await_health()) return;
  for (const auto& probe : probes_) probe->start();
  SimProbe& first = *probes_.front();
  first.create_topics(topics);
  if (!await_health()) return;
  for (const auto& probe : probes_) probe->start_reading();
  run_round();
  if (plan.twice && !jobs_.failed()) {
    wait_for(kBetweenRounds);
    if (await_health()) run_round();
  }
  first.remove_load_topics(topics);  // Their heartbeats are costly.
  run_until_([&first] { return first.is_answered(); }, kHealthyWithin);
  for (const auto& probe : probes_) probe->shut_down();
}

bool SicknessCheck::await_health() {
  for (Duration waited{0}; waited < kHealthyWithin; waited += kJobInterval) {
    if (std::ranges::all_of(probes_, &SimProbe::is_answered) && centers_.all_well() &&
        managers_.all_well())
      return true;
    wait_for(kJobInterval);
  }
  world_.fail("no machine is sick, but the cluster does not become healthy");
  return false;
}

void SicknessCheck::run_round() {
  const Sickness sickness = world_.plan.machines.sickness;
  jobs_.set_step_limit(Duration(0));
  // The sickness may begin at any moment of a job.
  work_for(1s + below(world_.scheduler.random(), 1s));

  // The sickness outlasts the deadline of the last job.
  const Duration length = 2 * kWorkGoesOnWithin + kWorkAfterwards;
  const SickMachine sick = faults_.make_sick(sickness, length);
  if (sickness == Sickness::kNarrowLink) {
    leads_stay_until_ = world_.scheduler.now() + length;
    probes_[sick.machine]->publish_load();
  }
  work_for(kWorkGoesOnWithin);
  jobs_.set_step_limit(sick.sync_time);
  work_for(kWorkAfterwards);
  wait_for(kWorkGoesOnWithin);
  if (!jobs_.failed()) world_.sometimes.happened("work went on with " + name_of(sickness));
}

void SicknessCheck::work_for(Duration length) {
  for (Duration left = length; left > Duration(0); left -= kJobInterval) {
    for (const auto& probe : probes_) probe->begin_jobs();
    wait_for(std::min(left, kJobInterval));
  }
}

void SicknessCheck::wait_for(Duration length) {
  run_until_([] { return false; }, length);
}

}  // namespace baton::sim
