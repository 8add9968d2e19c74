#include "tests/sim/cluster/sim_plan.h"

#include <algorithm>
#include <iterator>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/support/draw.h"

namespace baton::sim {
namespace {

constexpr std::size_t kFirstParts = 18;  // Parts that every run draws.
constexpr std::size_t kMoreParts = 7;    // The following parts, drawn by draw_more().

// Adds agents to every third run, and spreads its tasks so that agents have both work and room.
void draw_agents(std::uint64_t seed, SimPlan& plan) {
  if (seed < kFirstAgentSeed || seed % 3 != 0) return;
  Random random(seed ^ 0xa6e275U);
  AgentPlan& agents = plan.agents;
  agents.count = 2 + random.below(3);
  for (const AgentPlan::Part& part : AgentPlan::parts())
    agents.*part.amount = one_of(random, part.choices);
  agents.log_bytes = one_of<std::uint64_t>(random, {100, 2000, kLogBytesDefault});
  agents.step_time_max = one_of<Duration>(random, {300ms, 1500ms, 4s});

  plan.consumers = random.below(3);
  plan.fault_phase = between(random, 12s, 40s);
  plan.items_max = 30 + random.below(50);
  plan.burst_max = 3;
  plan.produce_interval =
      plan.fault_phase * static_cast<int>(2 * plan.producers) / static_cast<int>(plan.items_max);
  if (plan.disks_lie()) return;
  plan.life.on = true;  // Its checkers judge checkpoints and holds.
  plan.life.hold = random.one_in(3);
  // A copy is recognised by a type of its own, which no agent serves, and inherits the labels.
  if (agents.labels > 0) plan.life.copies = 0;
}

// Starts every fourth run at feature level 1 or 5, and another fourth of fresh seeds at 6 or 7.
void draw_upgrade(std::uint64_t seed, SimPlan& plan) {
  const bool from_6_or_7 = seed >= kFirstFreshSeed && seed % 4 == 3;
  if (!from_6_or_7 && (seed < kFirstAgentSeed || seed % 4 != 1)) return;
  Random random(seed ^ 0x1e7e1U);
  plan.finalize_after = below(random, plan.fault_phase);
  if (from_6_or_7) {
    plan.first_level = seed % 8 == 3 ? FeatureLevel::k6 : FeatureLevel::k7;
    return;
  }
  plan.first_level = plan.agents.on() || random.one_in(3) ? FeatureLevel::k5 : FeatureLevel::k1;
  if (plan.first_level != FeatureLevel::k1 || plan.life.delays + plan.life.pauses_until == 0)
    return;
  // Level 1 measures delays and pauses on wall clocks, so they end on time only if those agree.
  plan.life.exact_calendar = true;
  plan.weights.wall_jump = 0;
}

// It has random numbers of its own, so that the other seeds keep their runs.
void draw_retention(std::uint64_t seed, SimPlan& plan) {
  LifePlan& life = plan.life;
  if (seed < kFirstFreshSeed || seed % 8 != 6 || !life.on || plan.first_level < FeatureLevel::k8)
    return;
  Random random(seed ^ 0xf1415edU);
  life.finished_max = one_of<std::uint64_t>(random, {0, 6, 15, 40});
  life.dead_ages = one_of<std::uint64_t>(random, {0, 50, 100, 100});
  if (life.finished_max > 0) life.retentions = std::max<std::uint64_t>(life.retentions, 1);
  if (life.dead_ages > 0) life.kills = std::max<std::uint64_t>(life.kills, 20);
}

void make_unnoticed(SimPlan& plan) {
  plan.centers.unnoticed = true;
  plan.centers.polled = true;
  plan.centers.replacements = 0;
  plan.weights = no_faults();
  plan.weights.lose_one = 20;
  plan.fault_phase += 10s;
  plan.produce_timeout = 60s;
  plan.well_behaved = true;
  plan.rogues = 0;
  plan.life = LifePlan();
}

void draw_centers(std::uint64_t seed, std::size_t count, SimPlan& plan) {
  Random random(seed ^ (0xce27e250U + count));
  CentersPlan& centers = plan.centers;
  centers.count = count;
  centers.founders = one_of<std::size_t>(random, {1, 3, count, count, count});
  if (plan.first_level < FeatureLevel::k6) centers.founders = 1;
  centers.election_timeout = one_of<Duration>(random, {200ms, 300ms, 300ms, 1s});
  if (plan.night > Duration(0)) centers.election_timeout = 3s;  // Heartbeats are costly.
  centers.lag_bytes_max = one_of<std::uint64_t>(random, {0, 0, 10'000, 256'000'000});
  centers.managers_know_all = centers.founders > 1 && !random.one_in(3);
  centers.polled = random.one_in(4);
  centers.transfers = one_of<std::uint64_t>(random, {0, 10, 40});
  centers.replacements = one_of<std::uint64_t>(random, {0, 10, 40});
  plan.snapshot_log_bytes =
      one_of<std::uint64_t>(random, {2'000, 8'000, 8'000, plan.snapshot_log_bytes});
  if (seed % 6 == 5) return make_unnoticed(plan);  // No such run has agents.
  if (plan.life.calm) return;
  using W = FaultWeights;
  for (const auto weight : {&W::lose_leader, &W::lose_centers, &W::split, &W::cut_at_step,
                            &W::damage_tail, &W::damage_witness})
    plan.weights.*weight = one_of<std::uint64_t>(random, {0, 3, 12});
}

void draw_copies(std::uint64_t seed, SimPlan& plan) {
  Random random(seed ^ 0xc091e5U);
  CopiesPlan& copies = plan.copies;
  copies.on = true;
  plan.managers = one_of<std::size_t>(random, {3, 3, 3, 4, 5});
  // The first seconds go into making the copies. Tasks must still come afterwards.
  plan.fault_phase += 8s;
  if (!random.one_in(4)) {
    const std::uint64_t bursts = plan.items_max / plan.producers / (1 + plan.burst_max / 2);
    plan.produce_interval = plan.fault_phase / static_cast<int>(1 + bursts);
  }
  if (plan.first_level < FeatureLevel::k6 || random.one_in(3))
    copies.grow_after = below(random, plan.fault_phase / 2);
  copies.election_timeout = one_of<Duration>(random, {300ms, 600ms, 600ms, 1s});
  if (plan.night > Duration(0)) copies.election_timeout = 3s;
  plan.stretch_bytes = one_of<std::size_t>(random, {2'000, 2'000, plan.stretch_bytes});

  // Nothing excuses a loss here. An older directory is safe only while the others are well.
  FaultWeights& weights = plan.weights;
  const bool disks_lied = plan.disks_lie();
  weights.put_back = weights.copy = weights.damage = 0;
  if (plan.life.calm || plan.centers.unnoticed) return;
  copies.lost_disks = one_of<std::uint64_t>(random, {0, 10, 40});
  if (seed % 6 == 4) {
    copies.one_fails = true;
    plan.centers.transfers = plan.centers.replacements = 0;
    weights = no_faults();
    weights.lose_one_manager = 20;
    return;
  }
  using W = FaultWeights;
  for (const auto weight : {&W::lose_managers, &W::split_managers, &W::cut_at_copy_step,
                            &W::damage_copy_tail, &W::damage_copy_witness, &W::outage})
    weights.*weight = one_of<std::uint64_t>(random, {0, 3, 12});
  if (disks_lied && random.one_in(2)) weights.damage_copy = 12;
  // Disks fail only while all is well, which a storm seldom allows.
  if (random.one_in(2)) plan.fault_interval = std::max<Duration>(plan.fault_interval, 1s);
}

// A few plain tasks remain, which share the managers' shards with those of subscriptions or workflows.
void keep_few_tasks(Random& random, SimPlan& plan) {
  plan.fault_phase = between(random, 10s, 30s);
  plan.night = Duration(0);
  plan.producers = plan.consumers = 1;
  plan.rogues = 0;
  plan.items_max = 20;
  plan.payload_bytes_max = std::min<std::size_t>(plan.payload_bytes_max, 4000);
  plan.stretch_bytes = one_of<std::size_t>(random, {2'000, 2'000, plan.stretch_bytes});
  if (!random.one_in(4)) plan.fault_interval = between(random, 400ms, 2s);
}

void draw_topics(std::uint64_t seed, SimPlan& plan) {
  Random random(seed ^ 0x7091c5U);
  TopicsPlan& topics = plan.topics;
  topics.on = true;
  topics.count_max = one_of<std::size_t>(random, {2, 5});
  topics.users = 2 + random.below(3);
  topics.entities = one_of<std::uint64_t>(random, {2, 6, 30});
  topics.interval = one_of<Duration>(random, {60ms, 200ms, 400ms});
  topics.change_interval = one_of<Duration>(random, {300ms, 1s, 3s});
  topics.tombstone_life = one_of<Millis>(random, {1s, 1s, 4s});
  keep_few_tasks(random, plan);
  // With clocks that are an hour apart, little ever grows old.
  plan.life.exact_calendar = !random.one_in(4);
  if (plan.life.exact_calendar) plan.weights.wall_jump = 0;
  // A topic with one copy is sealed or loses events then.
  plan.weights.put_back = plan.weights.copy = plan.weights.damage = 0;
  if (!plan.copies.on || plan.copies.one_fails || plan.centers.unnoticed) return;
  // These leave a leader that does not know of its successor.
  plan.weights.split_managers += 6;
  plan.weights.pause += 10;
}

void draw_workflows(std::uint64_t seed, SimPlan& plan) {
  using Rate = WorkflowsPlan::Rate;
  Random random(seed ^ 0xf1035U);
  plan.workflows = {.on = true,
                    .starts = one_of<std::uint64_t>(random, {5, 15}),
                    .latest = one_of<std::uint64_t>(random, {5, 20}),
                    .rated = one_of<std::uint64_t>(random, {5, 20}),
                    .acts = one_of<std::uint64_t>(random, {0, 10, 40}),
                    .queue_rate = one_of<Rate>(random, {{}, {30, 1s}, {200, 1min}, {9000, 1h}}),
                    .key_rate = one_of<Rate>(random, {{20, 1s}, {2, 1s}, {3, 2s}, {100, 1min}})};
  keep_few_tasks(random, plan);
  plan.finalize_after = below(random, plan.fault_phase / 3);  // Nothing can begin before it.
  plan.workflows.inboxes = one_of<std::uint64_t>(random, {20, 60});
  // These may cost a confirmed step.
  plan.weights.put_back = plan.weights.copy = plan.weights.damage = 0;
}

void draw_schedules(std::uint64_t seed, SimPlan& plan) {
  Random random(seed ^ 0x5c4edU);
  plan.schedules = {.on = true,
                    .count = 2 + random.below(5),
                    .change_interval = one_of<Duration>(random, {700ms, 3s, 10s})};
  keep_few_tasks(random, plan);
  plan.finalize_after = below(random, plan.fault_phase / 3);
  // These may cost a run its payload.
  plan.weights.put_back = plan.weights.copy = plan.weights.damage = 0;
  // The checkers know best what was due if the clocks are right, as they are in half of the runs.
  plan.life.exact_calendar = !random.one_in(6);
  const bool jumps = !plan.life.exact_calendar || random.below(5) < 2;
  plan.weights.wall_jump *= jumps ? 6 : 0;
  plan.schedules.common_jumps = plan.weights.wall_jump;
}

// The cluster has the default timeouts, and disks and links that these allow.
void make_only_sick(Sickness sickness, Random& random, SimPlan& plan) {
  const bool is_narrow = sickness == Sickness::kNarrowLink;
  // docs/concepts/replication.md asks for 100 Mbit/s.
  plan.machines = {.narrow_bytes_per_second = 12'500'000,
                   .only_sickness = true,
                   .sickness = sickness,
                   .twice = !is_narrow && !plan.topics.on && !plan.workflows.on &&
                            !plan.schedules.on && random.one_in(8)};
  plan.weights = no_faults();
  plan.centers = {.count = kMachines,
                  .founders = kMachines,
                  .lag_bytes_max = plan.centers.lag_bytes_max,
                  .managers_know_all = true};
  plan.copies = {.on = true, .grow_after = {}, .election_timeout = 600ms};
  plan.managers = kMachines;
  plan.first_level = kFeatureLevelNewest;
  plan.paces = false;
  plan.night = Duration(0);
  // The checkers of these two must know every task, and those of the probes are not in the history.
  plan.life = {.exact_calendar = true};
  plan.agents = AgentPlan();
  plan.schedules.common_jumps = 0;
  plan.items_max = std::min<std::uint64_t>(plan.items_max, 60);
  plan.burst_max = 2;
  plan.produce_interval =
      Duration(30s) * static_cast<int>(plan.producers) / static_cast<int>(plan.items_max);

  plan.sync = one_of(random, {SyncMode::kAdaptive, SyncMode::kAdaptive, SyncMode::kWorker});
  plan.sync_time_max = std::min<Duration>(plan.sync_time_max, 5ms);
  plan.worker_delay_max = std::min<Duration>(plan.worker_delay_max, 3ms);
  plan.timer_slack = std::min<Duration>(plan.timer_slack, 1ms);
  plan.network.delay_max = std::min<Duration>(plan.network.delay_max, 3ms);
  // A daemon with a small reserve soon uses it up and exits, and then it is dead instead of sick.
  plan.disk_free_min = std::uint64_t{64} << 20;
  if (is_narrow) plan.stretch_bytes = 4'000'000;
}

// Every seventh run has one sickness and no other fault. Half of the ordinary runs mix them in.
void draw_machines(std::uint64_t seed, std::optional<Sickness> only, SimPlan& plan) {
  Random random(seed ^ 0x51c4U);
  if (only) return make_only_sick(*only, random, plan);
  if (seed < kFirstSickSeed) return;
  if (seed % 7 == 0)
    return make_only_sick(kSicknesses[seed % std::size(kSicknesses)], random, plan);
  // Ordinary runs have little load, so only a far narrower link holds them up.
  plan.machines.narrow_bytes_per_second = one_of<std::uint64_t>(random, {5'000, 30'000, 200'000});
  if (plan.life.calm || plan.centers.unnoticed || plan.copies.one_fails || random.one_in(2)) return;
  using W = FaultWeights;
  for (const auto weight : {&W::sick_full_disk, &W::sick_slow_disk, &W::sick_broken_link,
                            &W::sick_narrow_link, &W::sick_wrong_clock})
    plan.weights.*weight = one_of<std::uint64_t>(random, {0, 3, 12});
  if (plan.life.exact_calendar) plan.weights.sick_wrong_clock = 0;
}

// Tasks come until the healing, and in one run of three they all wait for it.
void keep_tasks_coming(Random& random, SimPlan& plan) {
  plan.fault_phase = between(random, 12s, 30s);
  plan.night = Duration(0);
  plan.finalize_after = below(random, plan.fault_phase / 3);
  plan.items_max = std::min<std::uint64_t>(plan.items_max, 100);
  plan.burst_max = 3;
  plan.produce_interval =
      plan.fault_phase * static_cast<int>(2 * plan.producers) / static_cast<int>(plan.items_max);
  plan.consumers = random.one_in(3) ? 0 : std::min<std::size_t>(plan.consumers, 3);
  if (!random.one_in(4)) plan.fault_interval = between(random, 500ms, 3s);
  // Nothing excuses a loss here.
  plan.weights.put_back = plan.weights.copy = plan.weights.damage = 0;
}

void draw_moves(std::uint64_t seed, SimPlan& plan) {
  Random random(seed ^ 0x30fe5U);
  keep_tasks_coming(random, plan);
  const std::size_t spare = 1 + random.below(2);
  plan.managers = spare + (plan.copies.on ? kCopiesOfShard : 1);
  plan.moves = {.on = true,
                .calm = seed % 6 == 4 || plan.centers.unnoticed,
                .late = random.below(spare + 1),
                .zones = one_of<std::size_t>(random, {0, 0, 2, 3}),
                .drains = one_of<std::uint64_t>(random, {5, 15, 40}),
                .cancels = one_of<std::uint64_t>(random, {0, 5, 30}),
                .removals = one_of<std::uint64_t>(random, {0, 30, 60}),
                .absences = one_of<std::uint64_t>(random, {0, 3, 8}),
                .repair_after = one_of<Millis>(random, {0s, 1s, 1s, 4s}),
                .rate = one_of<std::uint64_t>(random, {0, 200'000})};
  if (random.one_in(3)) {
    plan.moves.room_bytes = 2'000'000;
    plan.disk_free_min = std::uint64_t{64} << 20;  // so that a full disk stops no daemon
    plan.stretch_bytes = 20'000;
    plan.payload_bytes_max = 60'000;
  }
  if (!plan.moves.calm) return;
  plan.weights = no_faults();
  plan.copies.one_fails = plan.centers.unnoticed = false;
  plan.copies.lost_disks = plan.centers.transfers = plan.centers.replacements = 0;
}

void draw_backups(std::uint64_t seed, SimPlan& plan) {
  Random random(seed ^ 0xbac09U);
  plan.backups = true;
  if (!plan.moves.on) keep_tasks_coming(random, plan);
  // Collection has to be busy, since a backup must hold it.
  plan.stretch_bytes = one_of<std::size_t>(random, {2'000, 2'000, plan.stretch_bytes});
  // Every task of the restored cluster must be free to run.
  plan.life = {.exact_calendar = plan.life.exact_calendar};
  plan.agents = AgentPlan();
}

SimPlan draw_sweep(std::uint64_t seed, Swept operation, SimShape shape) {
  SimPlan plan = SimPlan::draw_quiet(seed, shape);
  Random random(seed ^ 0x57e95U);
  plan.sweep = {operation, shape.crash_step, random.one_in(3),
                one_of<Duration>(random, {50ms, 3s})};
  plan.managers = shape.replicas + 1;
  plan.backups = operation == Swept::kBackup || operation == Swept::kRestore;
  plan.moves = {.on = !plan.backups,
                .calm = shape.crash_step == 0,
                .late = operation == Swept::kBalance ? 1U : 0U,
                .repair_after = Millis(operation == Swept::kRepair ? 1000 : 0)};
  return plan;
}

}  // namespace

std::string name_of(Sickness sickness) {
  constexpr const char* kNames[] = {"full-disk", "slow-disk", "broken-link", "narrow-link",
                                    "wrong-clock"};
  return kNames[static_cast<std::size_t>(sickness)];
}

std::span<const AgentPlan::Part> AgentPlan::parts() {
  static constexpr Part kParts[] = {
      {"labels", &AgentPlan::labels, {0, 30, 70, 100}},
      {"migrations", &AgentPlan::migrations, {0, 20, 50, 90}},
      {"forced-migrations", &AgentPlan::forced_migrations, {0, 5, 15, 40}},
      {"drains", &AgentPlan::drains, {0, 0, 2, 6}},
      {"overloads", &AgentPlan::overloads, {0, 0, 2, 6}},
      {"strains", &AgentPlan::strains, {0, 0, 1, 3}},
      {"signals", &AgentPlan::signals, {0, 0, 2, 6}},
      {"deaths", &AgentPlan::deaths, {0, 0, 15, 40}},
      {"output", &AgentPlan::print_bytes_max, {0, 80, 80, 3000}},
  };
  return kParts;
}

std::span<const LifePlan::Part> LifePlan::parts() {
  static constexpr Part kParts[] = {
      {"priorities", &LifePlan::priorities},
      {"delays", &LifePlan::delays},
      {"times-to-live", &LifePlan::times_to_live},
      {"timeouts", &LifePlan::timeouts},
      {"keys", &LifePlan::keys},
      {"order-keys", &LifePlan::order_keys},
      {"fair-keys", &LifePlan::fair_keys},
      {"after", &LifePlan::after},
      {"children", &LifePlan::children},
      {"saves", &LifePlan::saves},
      {"nack-options", &LifePlan::nacks},
      {"cancels", &LifePlan::cancels},
      {"kills", &LifePlan::kills},
      {"decisions", &LifePlan::decisions},
      {"copies", &LifePlan::copies},
      {"settings", &LifePlan::settings},
      {"pauses", &LifePlan::pauses},
      {"purges", &LifePlan::purges},
      // Drawn by draw_more().
      {"pauses-until", &LifePlan::pauses_until},
      {"waits", &LifePlan::waits},
      {"rates", &LifePlan::rates},
      {"losses", &LifePlan::losses},
      {"times", &LifePlan::times},
      {"picks", &LifePlan::picks},
      {"key-windows", &LifePlan::key_windows},
      // Drawn in half of the calls of draw_more().
      {"key-counts", &LifePlan::key_counts},
      {"retentions", &LifePlan::retentions},
      {"finished-max", &LifePlan::finished_max},
      {"dead-ages", &LifePlan::dead_ages},
  };
  return kParts;
}

// Enables a random subset of features, so that all combinations occur and none is always on.
LifePlan LifePlan::draw(std::uint64_t seed) {
  Random random(seed ^ 0x11feC7c1eU);
  LifePlan plan;
  plan.on = !random.one_in(3);
  if (!plan.on) return plan;
  for (const Part& part : parts().first(kFirstParts)) {
    const auto amount = one_of<std::uint64_t>(random, {0, 0, 5, 20, 50});
    plan.*part.amount = amount;
  }
  plan.operator_interval = between(random, 100ms, 2s);
  // Keep purges rare, since one cancels every waiting task.
  plan.purges = random.one_in(4) ? 1 + plan.acts() / 10 : 0;
  plan.times_to_live = std::min<std::uint64_t>(plan.times_to_live, 20);
  plan.ordered = random.one_in(5);
  plan.keep_all = random.one_in(2);
  plan.hold = random.one_in(5);
  plan.exact_calendar = !random.one_in(4);
  if (random.one_in(2)) plan.draw_more(random);
  return plan;
}

void LifePlan::draw_more(Random& random) {
  const auto amount = [&random] { return one_of<std::uint64_t>(random, {0, 0, 5, 20, 50}); };
  for (const Part& part : parts().subspan(kFirstParts, kMoreParts)) this->*part.amount = amount();
  if (!exact_calendar) times = 0;
  calm = random.one_in(3);
  strict = random.one_in(2);
  tenants = random.one_in(2);
  if (calm && strict) priorities = std::max<std::uint64_t>(priorities, 20);
  if (calm && tenants) fair_keys = std::max<std::uint64_t>(fair_keys, 50);
  if (random.one_in(2)) return;
  retentions = amount();
  key_counts = random.below(8);
}

SimPlan SimPlan::draw_quiet(std::uint64_t seed, SimShape shape) {
  const SimPlan drawn = draw(seed, {.topics = shape.topics});
  SimPlan plan;
  plan.centers = {.count = shape.centers, .founders = shape.centers, .managers_know_all = true};
  plan.copies = {.on = shape.replicas > 1, .grow_after = {}, .election_timeout = 600ms};
  plan.topics = drawn.topics;
  plan.weights = no_faults();
  plan.life.exact_calendar = true;
  plan.heal_limit = 5min;
  plan.producers = 3;
  plan.consumers = 2;
  plan.queues = 1;
  plan.items_max = 45;
  plan.produce_interval = 500ms;
  plan.payload_bytes_max = 1000;
  plan.produce_timeout = 60s;
  plan.lease = 3s;
  plan.slow_tasks = 0;
  plan.concurrency = 3;
  plan.sync = drawn.sync;
  plan.worker = drawn.worker;
  plan.sync_time_max = plan.worker_delay_max = 500us;
  plan.network = {100us, 3ms};
  plan.stretch_bytes = 2'000;
  plan.snapshot_log_bytes = drawn.snapshot_log_bytes;
  return plan;
}

SimPlan SimPlan::draw(std::uint64_t seed, SimShape shape) {
  if (shape.swept) return draw_sweep(seed, *shape.swept, shape);
  Random random(seed ^ 0x5eedF1a9U);
  SimPlan plan;
  plan.runs_now = seed % 16 == 12;  // No such run starts at a lower feature level.
  plan.managers = random.one_in(6) ? 2 : 3;
  const bool crowd = random.one_in(10);  // twenty clients
  plan.producers = crowd ? 6 : 1 + random.below(3);
  plan.consumers = crowd ? 12 : 2 + random.below(4);
  plan.rogues = crowd ? 2 : random.below(2);
  plan.queues = 1 + random.below(3);

  // Most runs are short: bugs show soon after a start or a fault, so more seeds beat longer runs.
  const bool brief = !random.one_in(3);
  plan.fault_phase = brief ? between(random, 3s, 12s) : between(random, 10s, 50s);
  plan.heal_limit = 20min;
  const bool storm = random.one_in(3);  // Faults come in quick succession.
  plan.fault_interval = storm ? between(random, 40ms, 300ms) : between(random, 300ms, 4s);
  // Longer than idle sessions, producers and retries are remembered.
  if (random.one_in(24)) plan.night = between(random, 9min, 25min);
  if (random.one_in(6)) {
    plan.weights.put_back = 3;
    plan.weights.copy = 2;
  } else if (random.one_in(8)) {
    plan.weights.damage = 6;
  }

  plan.items_max = brief ? 20 + random.below(100) : 50 + random.below(350);
  plan.produce_interval = between(random, 20ms, 500ms);
  plan.burst_max = one_of<std::size_t>(random, {1, 4, 32});
  plan.payload_bytes_max = one_of<std::size_t>(random, {0, 200, 200, 4000, 4000, 60'000});
  plan.produce_timeout = one_of<Duration>(random, {2s, 15s, 60s});
  plan.lease = one_of<Duration>(random, {3s, 5s, 10s, 30s});
  plan.concurrency = one_of<std::size_t>(random, {1, 3, 16});
  plan.prefetch = one_of<std::size_t>(random, {0, 0, 8});
  plan.slow_tasks = one_of<std::uint64_t>(random, {5, 5, 40});
  plan.large_results = random.one_in(3);

  plan.sync = one_of(
      random, {SyncMode::kAdaptive, SyncMode::kInline, SyncMode::kWorker, SyncMode::kAlternating});
  plan.sync_time_max = one_of<Duration>(random, {10us, 500us, 5ms, 40ms});
  plan.stretch_bytes = one_of<std::size_t>(random, {2'000, 20'000, 4'000'000});
  // Damage passes for a torn write only in a recycled file, and only small stretches are recycled.
  if (plan.weights.damage > 0 && seed >= kFirstFreshSeed && seed % 5 != 0)
    plan.stretch_bytes = 2'000;
  plan.worker = one_of(
      random, {SimWorker::Mode::kInline, SimWorker::Mode::kDelayed, SimWorker::Mode::kMixed});
  plan.worker_delay_max = one_of<Duration>(random, {300us, 3ms, 30ms});
  plan.timer_slack = one_of<Duration>(random, {0us, 1ms, 20ms});
  plan.network = one_of<LinkQuality>(random, {{20us, 200us}, {100us, 3ms}, {1ms, 40ms}});
  plan.clock_error_ppm = one_of<std::int64_t>(random, {0, 200, 50'000});
  plan.snapshot_log_bytes = one_of<std::uint64_t>(random, {8'000, 40'000, 64'000'000});
  const bool has_few_tasks = shape.topics || shape.workflows || shape.schedules;
  // Relations between tasks are unspecified when disks are restored, copied or damaged.
  if (!plan.disks_lie() && !has_few_tasks) plan.life = LifePlan::draw(seed);
  if (plan.life.exact_calendar) plan.weights.wall_jump = 0;
  if (plan.life.calm) {
    FaultWeights weights = no_faults();
    weights.client_vanish = plan.weights.client_vanish;
    weights.client_pause = plan.weights.client_pause;
    plan.weights = weights;
  }
  // A produce with a key must be retried within the key window (see SimTasks).
  if (plan.life.key_windows > 0)
    plan.produce_timeout = std::min<Duration>(plan.produce_timeout, 15s);
  if (!has_few_tasks) draw_agents(seed, plan);
  draw_upgrade(seed, plan);
  draw_retention(seed, plan);
  plan.paces = seed >= kFirstPacingSeed && seed % 4 == 2;
  if (shape.centers > 1) draw_centers(seed, shape.centers, plan);
  if (shape.replicas > 1) draw_copies(seed, plan);
  if (shape.topics) draw_topics(seed, plan);
  if (shape.workflows) draw_workflows(seed, plan);
  if (shape.schedules) draw_schedules(seed, plan);
  if (shape.moves) draw_moves(seed, plan);
  if (shape.backups) draw_backups(seed, plan);
  if (shape.centers == kMachines && shape.replicas > 1 && !shape.moves && !shape.backups)
    draw_machines(seed, shape.only_sickness, plan);
  return plan;
}

SimClock SimPlan::draw_clock(Random& random) const {
  SimClock clock;
  clock.mono_offset = between(random, 1s, 1000h);
  const auto spread = static_cast<std::uint64_t>(2 * clock_error_ppm + 1);
  clock.rate_ppm = 1'000'000 - clock_error_ppm + static_cast<std::int64_t>(random.below(spread));
  clock.wall_ms += static_cast<std::int64_t>(random.below(7'200'000)) - 3'600'000;
  // Up to kCalendarSpread apart.
  if (life.exact_calendar) clock.wall_ms = SimClock().wall_ms + clock.wall_ms % 40;
  return clock;
}

}  // namespace baton::sim
