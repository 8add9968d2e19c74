#include "tests/recovery/trio.h"

#include <algorithm>
#include <utility>

#include "common/history/judge.h"
#include "tests/sim/cluster/sim_boot.h"

namespace baton::recovery {
namespace {

using namespace std::chrono_literals;

// A step stops waiting after this long.
constexpr Duration kPatience = 5s;
// Time for a healthy cluster to finish, given 5 s leases, a 10 s grace and 60 s of produce retries.
constexpr Duration kHealMax = 5min;

}  // namespace

// The trap is the only fault in this plan.
sim::SimPlan Trio::plan_of(const Scenario& scenario, std::uint64_t seed) {
  sim::SimPlan plan = sim::SimPlan::draw(seed);
  plan.network = {20us, 200us};
  plan.clock_error_ppm = 0;
  plan.timer_slack = 0us;
  plan.worker = sim::SimWorker::Mode::kMixed;
  plan.worker_delay_max = 300us;
  plan.sync = scenario.sync_mode;
  return plan;
}

Trio::Trio(const Scenario& scenario, std::uint64_t seed)
    : scenario_(scenario), world_(seed, plan_of(scenario, seed)) {
  sim::BootOptions boot{scenario.sync_mode, scenario.stretch_bytes, scenario.snapshot_log_bytes,
                        scenario.first_level};
  center::Peers peers;
  if (scenario.three_centers) {
    boot.centers = {"center", "center2", "center3"};
    for (const std::string& host : boot.centers) peers[host] = sim::center_address(host);
  }
  const auto add_center = [&](const std::string& host) {
    daemons_.push_back(
        std::make_unique<TrioDaemon>(world_, host, sim::boot_center(boot, {host, peers})));
  };
  add_center(boot.centers.front());
  std::vector<std::string> addresses;
  for (const std::string host : {"manager1", "manager2"}) {
    addresses.push_back(sim::manager_address(host).to_string());
    daemons_.push_back(std::make_unique<TrioDaemon>(world_, host, sim::boot_manager(host, boot)));
  }
  std::for_each(boot.centers.begin() + 1, boot.centers.end(), add_center);
  producer_ = std::make_unique<TrioProducer>(world_, "producer", addresses);
  worker_ = std::make_unique<TrioWorker>(world_, "worker", addresses);
  inspector_ = std::make_unique<sim::SimInspector>(world_, "inspector", addresses);
  upgrader_ = std::make_unique<sim::SimUpgrader>(world_, "upgrader", addresses);
  if (scenario.three_centers)
    operator_ = std::make_unique<TrioOperator>(world_, "operator", addresses);
}

Trio::~Trio() = default;

void Trio::play() {
  start();
  scenario_.script(*this);
  done_at_ = operations();
  finish();
  check();
}

void Trio::start() {
  for (const auto& daemon : daemons_) daemon->start();
  producer_->start();
  worker_->start();
  if (operator_) operator_->start();
  // A manager is up when it is registered, which writes its last identity.
  run_for(2s);
  up_at_ = operations();
}

std::vector<std::uint64_t> Trio::operations() const {
  std::vector<std::uint64_t> counts;
  counts.reserve(daemons_.size());
  for (const auto& daemon : daemons_) counts.push_back(daemon->env().operations());
  return counts;
}

std::vector<sim::SimReplica> Trio::replicas() const {
  std::vector<sim::SimReplica> replicas;
  for (const Who who : {kCenter, kCenter2, kCenter3}) {
    TrioDaemon& daemon = *daemons_.at(who);
    replicas.push_back({daemon.host(), daemon.center(), daemon.env().disk()});
  }
  return replicas;
}

bool Trio::run_until(const std::function<bool()>& done, Duration limit) {
  const sim::SimTime end = world_.scheduler.now() + limit;
  while (!done()) {
    // Run one event at a time, so that a daemon that died is removed before the next.
    if (!world_.scheduler.run_next_until(end)) return done();
    for (const auto& daemon : daemons_) daemon->look_after();
  }
  return true;
}

void Trio::run_for(Duration length) {
  run_until([] { return false; }, length);
}

// ---- steps --------------------------------------------------------------------------------------

void Trio::begin_to_produce(int count) { producer_->produce(count, 50); }

void Trio::produce(int count, std::size_t payload_bytes) {
  producer_->produce(count, payload_bytes);
  run_until([this] { return producer_->unresolved() == 0; }, kPatience);
}

void Trio::claim(std::size_t count) {
  run_until([this, count] { return worker_->held() >= count; }, kPatience);
}

void Trio::ack(int count, std::size_t result_bytes) {
  for (int i = 0; i < count; ++i) worker_->ack(result_bytes);
  run_until([this] { return worker_->unanswered() == 0; }, kPatience);
}

void Trio::nack() {
  worker_->nack();
  run_until([this] { return worker_->unanswered() == 0; }, kPatience);
}

void Trio::release() {
  worker_->release();
  run_until([this] { return worker_->unanswered() == 0; }, kPatience);
}

void Trio::extend() {
  worker_->extend();
  run_until([this] { return worker_->unanswered() == 0; }, kPatience);
}

void Trio::kill(Who who, Duration back_after) { daemons_.at(who)->die(Death::kKill, back_after); }

void Trio::cut_power(Who who, Duration back_after) {
  daemons_.at(who)->die(Death::kPowerCut, back_after);
}

void Trio::restart(Who who) {
  daemons_.at(who)->restart();
  run_for(500ms);
}

void Trio::finalize() {
  upgrader_->start();
  require(run_until([this] { return upgrader_->finished(); }, kHealMax), "the level is not raised");
}

void Trio::replace(Who who) {
  TrioDaemon& daemon = *daemons_.at(who);
  daemon.wipe_once_removed();
  operator_->remove(daemon.host());
  require(run_until([&] { return operator_->is_done() && !daemon.awaits_removal(); }, kHealMax),
          daemon.host() + " is not removed");
  operator_->add(daemon.host());
  await_voters();
}

void Trio::await_voters() {
  require(run_until([this] { return operator_->is_done(); }, kHealMax), "a center is not added");
  operator_->await_three_voters();
  require(run_until([this] { return operator_->is_done(); }, kHealMax),
          "not all centers become voters that are up");
}

void Trio::block(const std::string& from, const std::string& to) { world_.network.block(from, to); }

void Trio::unblock() { world_.network.heal(); }

// ---- the end ------------------------------------------------------------------------------------

void Trio::finish() {
  world_.network.heal();
  worker_->finish();
  for (const auto& daemon : daemons_) {
    run_until([&] { return daemon->up(); }, kHealMax);
    require(daemon->up(), daemon->host() + " does not come back: " +
                              (daemon->said().empty() ? "" : daemon->said().back().to_string()));
  }
  require(run_until([this] { return producer_->unresolved() == 0; }, kHealMax),
          "a produce has no outcome");
  inspector_->start();
  inspector_->watch({producer_->confirmed().begin(), producer_->confirmed().end()});
  require(run_until([this] { return inspector_->all_finished(); }, kHealMax),
          "confirmed tasks are still open long after healing");
  inspector_->note_states();
  if (!scenario_.three_centers) return;
  await_voters();
  run_for(2s);  // until the archives are written out
  require(run_until([this] { return sim::replicas_are_level(replicas()); }, kHealMax),
          "the centers have not applied the same entries long after healing");
  sim::compare_replicas(world_, replicas());
}

void Trio::check() const {
  for (const sim::SimFailure& failure : world_.failures) {
    throw Violation(failure.what + (failure.task ? "\n" + world_.history.story(failure.task) : ""));
  }
  check::JudgeOptions options;
  options.healed = true;
  const check::Judgement judgement = check::judge(world_.history, options);
  for (const std::string& line : judgement.lines())
    throw Violation(line + "\n" + judgement.stories(world_.history, 1));
  require(judgement.totals.confirmed > 0, "nothing was confirmed");
}

}  // namespace baton::recovery
