#include "tests/sim/cluster/sim_cluster.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "tests/sim/backups/sim_backups.h"
#include "tests/sim/cluster/replica_check.h"
#include "tests/sim/machines/sickness_check.h"
#include "tests/sim/moves/sim_moves.h"
#include "tests/sim/schedules/sim_schedules.h"
#include "tests/sim/topics/sim_topics.h"
#include "tests/sim/workflows/sim_workflows.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr std::uint64_t kMorningTasks = 20;  // of each producer

BootOptions boot_options(const SimPlan& plan) {
  BootOptions options{plan.sync, plan.stretch_bytes, plan.snapshot_log_bytes, plan.first_level,
                      plan.paces};
  options.centers = center_hosts(plan.centers);
  options.centers.resize(plan.centers.managers_know_all ? plan.centers.founders : 1);
  if (plan.copies.on && !plan.copies.grow_after) options.replicas = kCopiesOfShard;
  options.copy_election_timeout = plan.copies.election_timeout;
  options.tombstone_life = plan.topics.tombstone_life;
  options.disk_free_min = plan.disk_free_min;
  return options;
}

}  // namespace

SimCluster::SimCluster(SimWorld& world)
    : world_(world),
      centers_(world, boot_options(world.plan)),
      managers_(world, centers_, boot_options(world.plan)) {
  std::vector<std::string> addresses;
  for (const SimDaemon* manager : managers_.all())
    addresses.push_back(manager_address(manager->host()).to_string());
  for (std::size_t i = 0; i < world.plan.producers; i++) {
    producers_.push_back(
        std::make_unique<SimProducer>(world, "producer" + std::to_string(i + 1), addresses));
  }
  for (std::size_t i = 0; i < world.plan.consumers; i++) {
    consumers_.push_back(
        std::make_unique<SimConsumer>(world, "consumer" + std::to_string(i + 1), addresses));
  }
  for (std::size_t i = 0; i < world.plan.rogues; i++) {
    rogues_.push_back(
        std::make_unique<SimRogue>(world, "rogue" + std::to_string(i + 1), addresses));
  }
  for (std::size_t i = 0; i < world.plan.queues; i++) {
    const std::string queue = "q" + std::to_string(i);
    finishers_.push_back(
        std::make_unique<SimConsumer>(world, "finisher-" + queue, addresses, queue));
  }
  if (world.plan.life.on) operator_ = std::make_unique<SimOperator>(world, "operator", addresses);
  if (world.plan.first_level < kFeatureLevelNewest)
    upgrader_ = std::make_unique<SimUpgrader>(world, "upgrader", addresses);
  inspector_ = std::make_unique<SimInspector>(world, "inspector", addresses);
  if (world.plan.agents.on()) add_agents(addresses);
  if (world.plan.centers.several())
    center_operator_ = std::make_unique<SimCenterOperator>(world, centers_, addresses);
  for (std::size_t i = 0; world.plan.centers.polled && i < addresses.size(); i++) {
    pollers_.push_back(std::make_unique<SimCenterPoller>(
        world, centers_, "poller" + std::to_string(i + 1), addresses[i]));
  }
  if (world.plan.copies.on) {
    shard_operator_ = std::make_unique<SimShardOperator>(world, managers_, addresses);
    copy_check_ = std::make_unique<CopyCheck>(world, centers_, managers_);
  }
  if (world.plan.topics.on)
    topics_ = std::make_unique<SimTopics>(world, centers_, managers_, addresses);
  if (world.plan.workflows.on)
    workflows_ = std::make_unique<SimWorkflows>(world, centers_, addresses);
  if (world.plan.schedules.on)
    schedules_ = std::make_unique<SimSchedules>(world, daemons(), addresses);
  if (world.plan.moves.on) {
    moves_ = std::make_unique<SimMoves>(world, centers_, managers_, addresses,
                                        std::bind_front(&SimCluster::run_until, this));
  }
  if (world.plan.backups) {
    backups_ = std::make_unique<SimBackups>(world, addresses,
                                            std::bind_front(&SimCluster::run_until, this));
  }
  faults_ = std::make_unique<SimFaults>(world, centers_, managers_, daemons(), programs());
  if (world.plan.machines.only_sickness) {
    sickness_check_ =
        std::make_unique<SicknessCheck>(world, centers_, managers_, *faults_, addresses,
                                        std::bind_front(&SimCluster::run_until, this));
  }
}

SimCluster::~SimCluster() = default;

void SimCluster::add_agents(const std::vector<std::string>& managers) {
  std::vector<SimAgent*> all;
  for (std::size_t i = 0; i < world_.plan.agents.count; i++) {
    agents_.push_back(
        std::make_unique<SimAgent>(world_, "agent" + std::to_string(i + 1), managers, i == 0));
    all.push_back(agents_.back().get());
  }
  agent_operator_ = std::make_unique<SimAgentOperator>(world_, managers, std::move(all));
  agent_inspector_ = std::make_unique<SimAgentInspector>(world_, "agent-inspector", managers);
}

std::vector<SimDaemon*> SimCluster::daemons() {
  std::vector<SimDaemon*> all = centers_.all();
  all.insert(all.end(), managers_.all().begin(), managers_.all().end());
  return all;
}

std::vector<SimClient*> SimCluster::programs() {
  std::vector<SimClient*> all;
  for (const auto& producer : producers_) all.push_back(producer.get());
  for (const auto& consumer : consumers_) all.push_back(consumer.get());
  for (const auto& rogue : rogues_) all.push_back(rogue.get());
  for (const auto& agent : agents_) all.push_back(agent.get());
  if (topics_) std::ranges::copy(topics_->programs(), std::back_inserter(all));
  if (workflows_) std::ranges::copy(workflows_->programs(), std::back_inserter(all));
  if (schedules_) std::ranges::copy(schedules_->programs(), std::back_inserter(all));
  return all;
}

void SimCluster::start() {
  // Daemons find each other in any order, and clients may be first.
  Random& random = world_.scheduler.random();
  const auto soon = [&random] { return below(random, 1500ms); };
  for (SimDaemon* daemon : daemons()) {
    world_.scheduler.after(soon(), [daemon] { daemon->start(); });
  }
  for (SimClient* program : programs()) {
    world_.scheduler.after(soon(), [program] { program->come_back(); });
  }
  if (operator_) world_.scheduler.after(soon(), [this] { operator_->come_back(); });
  if (agent_operator_) world_.scheduler.after(soon(), [this] { agent_operator_->come_back(); });
  if (center_operator_) world_.scheduler.after(soon(), [this] { center_operator_->come_back(); });
  for (const auto& poller : pollers_) poller->start();
  if (shard_operator_) {
    world_.scheduler.after(world_.plan.copies.grow_after.value_or(1s),
                           [this] { shard_operator_->come_back(); });
    copy_check_->start();
  }
  if (topics_) topics_->start();
  if (workflows_) workflows_->start();
  if (schedules_) schedules_->start();
  if (moves_) moves_->start();
  if (backups_) backups_->start();
  if (upgrader_)
    world_.scheduler.after(world_.plan.finalize_after, [this] { upgrader_->come_back(); });
}

void SimCluster::run() {
  start();
  if (sickness_check_) {
    sickness_check_->run();
  } else if (world_.plan.sweep.operation) {
    run_swept(*world_.plan.sweep.operation);
  } else {
    faults_->start();
    run_for(world_.plan.fault_phase);
  }
  finish(world_.plan.heal_limit);
}

// By then the shards hold results, collected stretches and waiting tasks, and more tasks come.
void SimCluster::run_swept(Swept operation) {
  run_for(4s);
  for (const auto& consumer : consumers_) consumer->vanish(Death::kProcess, world_.plan.heal_limit);
  run_for(2s);
  if (moves_) moves_->run_once(operation);
  if (backups_) backups_->run_once(operation);
  world_.counts_steps = false;
}

void SimCluster::run_for(Duration length) {
  run_until([] { return false; }, length);
}

bool SimCluster::run_until(const std::function<bool()>& done, Duration limit) {
  const SimTime end = world_.scheduler.now() + limit;
  while (!done()) {
    // Run one event at a time: a daemon that dies in an event must be removed before the next.
    if (!world_.scheduler.run_next_until(end)) return done();
    look_after_daemons();
  }
  return true;
}

void SimCluster::look_after_daemons() {
  centers_.look_after();
  managers_.look_after();
  if (topics_) topics_->look_after();
  if (workflows_) workflows_->look_after();
  if (schedules_) schedules_->look_after();
  if (moves_) moves_->look_after();
  if (backups_) backups_->look_after();
  for (const auto& copy : faults_->copies()) copy->bury_if_dead();
}

void SimCluster::finish(Duration limit) {
  faults_->stop();
  world_.healed = true;
  if (center_operator_) center_operator_->find_lost_disk();
  for (const auto& producer : producers_) producer->finish();
  for (const auto& consumer : consumers_) consumer->behave();
  for (const auto& rogue : rogues_) rogue->retire();
  if (moves_ && backups_) backups_->await_end();  // A drain waits for it.
  // Waiting tasks have to move too. A cluster that is stuck is not worth the whole limit.
  if (moves_ && !moves_->finish()) limit = 10s;
  // The existing consumers must be able to finish unaided, which exposes leaked slots.
  const bool agents_serve_all = !agents_.empty() && world_.plan.life.copies == 0;
  for (std::size_t i = 0; !agents_serve_all && i < finishers_.size(); i++) {
    const std::string queue = "q" + std::to_string(i);
    const bool served = std::ranges::any_of(
        consumers_, [&](const auto& consumer) { return consumer->serves(queue); });
    if (!served) finishers_[i]->start();
  }
  if (operator_ && operator_->up()) operator_->tidy_up();
  if (shard_operator_ && !run_until([this] { return !shard_operator_->is_needed(); }, limit))
    world_.fail("a lost disk holds up a shard long after healing: " + shard_operator_->last_seen());
  if (backups_) backups_->take_last();
  inspector_->start();
  const SimTime healed_at = world_.scheduler.now();
  const bool finished = finish_everything(limit);
  world_.trace("quiet " +
               std::to_string((world_.scheduler.now() - healed_at) / std::chrono::milliseconds(1)) +
               " ms after healing");
  if (finished && world_.plan.night > Duration(0)) {
    run_for(world_.plan.night);
    world_.trace("the next morning");
    world_.sometimes.happened("work after a long silence");
    for (const auto& producer : producers_) producer->produce_some(kMorningTasks);
    finish_everything(limit);
  }
  if (upgrader_ && !run_until([this] { return upgrader_->finished(); }, limit))
    world_.fail("the upgrade cannot be finalized long after healing");
  if (topics_) topics_->finish([&](const auto& done) { return run_until(done, limit); });
  if (workflows_) workflows_->finish([&](const auto& done) { return run_until(done, limit); });
  if (schedules_) schedules_->finish([&](const auto& done) { return run_until(done, limit); });
  if (finished && !agents_.empty()) inspect_agents(limit);
  if (finished && shard_operator_) inspect_copies(limit);
  if (center_operator_) inspect_centers(limit);
  inspector_->note_states();
  if (backups_) backups_->restore_some(topics_ ? &topics_->book() : nullptr);
}

void SimCluster::inspect_centers(Duration limit) {
  if (!run_until([this] { return center_operator_->finished(); }, limit))
    return world_.fail("not all centers are voters that are up long after healing: " +
                       center_operator_->last_seen());
  run_for(2s);  // until the archives are written out
  if (!run_until([this] { return replicas_are_level(centers_.replicas()); }, limit))
    return world_.fail("the centers have not applied the same entries long after healing");
  compare_replicas(world_, centers_.replicas());
}

void SimCluster::inspect_copies(Duration limit) {
  if (!run_until([this] { return shard_operator_->finished(); }, limit))
    return world_.fail("not all shards are ok long after healing: " + shard_operator_->last_seen());
  run_for(10s);  // until damaged payloads are repaired
  if (!run_until([this] { return managers_.all_well() && managers_.are_level(); }, limit))
    return world_.fail("the copies do not have the same batches long after healing");
  copy_check_->compare_all();
  if (run_until([this] { return copy_check_->finished(); }, limit))
    world_.sometimes.happened("copies compared");
}

void SimCluster::inspect_agents(Duration limit) {
  if (!run_until([this] { return agent_operator_->all_idle(); }, limit))
    world_.fail("agents are not idle long after healing");
  agent_inspector_->start();
  if (!run_until([this] { return agent_inspector_->finished(); }, limit))
    world_.fail("logs and histories cannot be read long after healing");
}

bool SimCluster::finish_everything(Duration limit) {
  const auto produced = [this] {
    const auto finished = [](const auto& program) { return program->finished(); };
    return std::ranges::all_of(producers_, finished) && std::ranges::all_of(consumers_, finished) &&
           (!operator_ || operator_->finished());
  };
  if (!run_until(produced, limit)) {
    world_.fail("produces without an outcome long after healing");
    return false;
  }
  inspector_->watch(confirmed_tasks());
  std::size_t doubts = world_.uncertain.size();
  // A damaged store may be refused only now, and is then replaced by an older one.
  const auto ended = [&] {
    if (std::exchange(doubts, world_.uncertain.size()) != world_.uncertain.size())
      inspector_->keep_only(confirmed_tasks());
    return inspector_->all_finished();
  };
  if (!run_until(ended, limit)) {
    world_.fail("tasks are still open long after healing");
    inspector_->explain_open();
    run_for(30s);
    return false;
  }
  return true;
}

std::vector<TaskId> SimCluster::confirmed_tasks() const {
  std::set<TaskId> tasks;
  std::map<std::uint64_t, SimTime> asked;
  for (const check::Event& event : world_.history.events()) {
    if (event.action != check::Action::kProduce) continue;
    if (event.outcome == check::Outcome::kInvoke) asked[event.operation] = event.at;
    if (event.outcome != check::Outcome::kOk) continue;
    if (!world_.is_uncertain(asked.at(event.operation), event)) tasks.insert(event.task);
  }
  return {tasks.begin(), tasks.end()};
}

}  // namespace baton::sim
