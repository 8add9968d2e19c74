#include "tests/sim/cluster/sim_shrink.h"

#include <algorithm>
#include <ranges>

#include "tests/sim/cluster/sim_faults.h"
#include "tests/sim/cluster/sim_run.h"

namespace baton::sim {
namespace {

constexpr std::uint64_t kSeedsTried = 12;  // for each simplification

// A violation starts with its checker ("C5") or with the world's message.
std::string kind_of(const std::string& violation) {
  const std::size_t end = violation.find_first_not_of("0123456789", 1);
  const bool has_number = end != std::string::npos && end > 1 && violation[end] == ' ';
  if (has_number && violation.find_first_of("ABCLMSTW") == 0) return violation.substr(0, end);
  // Names of machines and tasks differ from run to run.
  std::string words;
  std::ranges::remove_copy_if(violation.substr(0, 60), std::back_inserter(words),
                              [](char c) { return c >= '0' && c <= '9'; });
  return words;
}

struct Found {
  std::uint64_t seed;
  std::string violation;
};

std::optional<Found> search(SimShape shape, std::uint64_t first, std::uint64_t seeds,
                            const std::string& kind,
                            const std::vector<const Simplification*>& chosen) {
  SimRunOptions options;
  options.shape = shape;
  options.adjust = simplified_by(chosen);
  for (std::uint64_t seed = first; seed < first + seeds; seed++) {
    for (const std::string& violation : run_seed(seed, options).violations) {
      if (kind.empty() || kind_of(violation) == kind) return Found{seed, violation};
    }
  }
  return std::nullopt;
}

constexpr struct {
  const char* name;
  void (*apply)(SimPlan& plan);
} kCalmer[] = {
    {"well-behaved", [](SimPlan& plan) { plan.well_behaved = true; }},
    {"no-slow-tasks", [](SimPlan& plan) { plan.slow_tasks = 0; }},
    {"one-producer", [](SimPlan& plan) { plan.producers = 1; }},
    {"one-consumer", [](SimPlan& plan) { plan.consumers = 1; }},
    {"no-ordered", [](SimPlan& plan) { plan.life.ordered = false; }},
    {"no-keep-all", [](SimPlan& plan) { plan.life.keep_all = false; }},
    {"no-hold", [](SimPlan& plan) { plan.life.hold = false; }},
    {"no-strict", [](SimPlan& plan) { plan.life.strict = false; }},
    {"no-tenants", [](SimPlan& plan) { plan.life.tenants = false; }},
    {"one-queue", [](SimPlan& plan) { plan.queues = 1; }},
    {"two-managers",
     [](SimPlan& plan) {
       plan.managers = plan.copies.on ? 3 : std::min<std::size_t>(plan.managers, 2);
     }},
    {"one-manager", [](SimPlan& plan) { plan.managers = plan.copies.on ? 3 : 1; }},
    {"no-lost-disks", [](SimPlan& plan) { plan.copies.lost_disks = 0; }},
    {"one-at-a-time", [](SimPlan& plan) { plan.concurrency = 1, plan.prefetch = 0; }},
    {"no-upgrade", [](SimPlan& plan) { plan.first_level = kFeatureLevelNewest; }},
    {"no-transfers", [](SimPlan& plan) { plan.centers.transfers = 0; }},
    {"no-replacements", [](SimPlan& plan) { plan.centers.replacements = 0; }},
    {"no-polling", [](SimPlan& plan) { plan.centers.polled = false; }},
    {"two-topics", [](SimPlan& plan) { plan.topics.count_max = 2; }},
    {"one-user", [](SimPlan& plan) { plan.topics.users = 1; }},
    {"no-steps", [](SimPlan& plan) { plan.workflows.starts = 0; }},
    {"no-inboxes", [](SimPlan& plan) { plan.workflows.inboxes = 0; }},
    {"no-latest", [](SimPlan& plan) { plan.workflows.latest = 0; }},
    {"no-rated-tasks", [](SimPlan& plan) { plan.workflows.rated = 0; }},
    {"no-workflow-acts", [](SimPlan& plan) { plan.workflows.acts = 0; }},
    {"one-schedule", [](SimPlan& plan) { plan.schedules.count = 1; }},
    {"no-common-jumps", [](SimPlan& plan) { plan.schedules.common_jumps = 0; }},
    {"no-schedule-changes", [](SimPlan& plan) { plan.schedules.change_interval = 1000h; }},
    {"no-manager-drains", [](SimPlan& plan) { plan.moves.drains = 0; }},
    {"no-drain-cancels", [](SimPlan& plan) { plan.moves.cancels = 0; }},
    {"no-removals", [](SimPlan& plan) { plan.moves.removals = 0; }},
    {"no-absences", [](SimPlan& plan) { plan.moves.absences = 0; }},
    {"no-repair", [](SimPlan& plan) { plan.moves.repair_after = Millis(0); }},
    {"no-growth", [](SimPlan& plan) { plan.moves.late = 0; }},
    {"no-zones", [](SimPlan& plan) { plan.moves.zones = 0; }},
    {"large-disks", [](SimPlan& plan) { plan.moves.room_bytes = 0; }},
    {"sick-once", [](SimPlan& plan) { plan.machines.twice = false; }},
    {"no-pacing", [](SimPlan& plan) { plan.paces = false; }},
    {"no-night", [](SimPlan& plan) { plan.night = Duration(0); }},
    {"small-payloads", [](SimPlan& plan) { plan.payload_bytes_max = 0; }},
    {"small-results", [](SimPlan& plan) { plan.large_results = false; }},
    {"few-tasks", [](SimPlan& plan) { plan.items_max = 10; }},
    {"short", [](SimPlan& plan) { plan.fault_phase = std::min<Duration>(plan.fault_phase, 3s); }},
    {"exact-clocks", [](SimPlan& plan) { plan.clock_error_ppm = 0, plan.timer_slack = 0us; }},
    {"quick-disks", [](SimPlan& plan) { plan.sync_time_max = 10us; }},
    {"inline-sync", [](SimPlan& plan) { plan.sync = SyncMode::kInline; }},
    {"quick-network", [](SimPlan& plan) { plan.network = {20us, 200us}; }},
};

// The order is: rogues, each kind of fault (rarer ones first), then the rest.
std::vector<Simplification> make_simplifications() {
  std::vector<Simplification> all;
  all.push_back({"no-rogues", [](SimPlan& plan) { plan.rogues = 0; }});
  for (const SimFaults::Kind& kind : std::views::reverse(SimFaults::kinds())) {
    all.push_back({"no-" + std::string(kind.name),
                   [weight = kind.weight](SimPlan& plan) { plan.weights.*weight = 0; }});
  }
  all.push_back({"no-life", [](SimPlan& plan) { plan.life = LifePlan(); }});
  for (const LifePlan::Part& part : LifePlan::parts()) {
    all.push_back({"no-" + std::string(part.name),
                   [amount = part.amount](SimPlan& plan) { plan.life.*amount = 0; }});
  }
  all.push_back({"no-agents", [](SimPlan& plan) { plan.agents = AgentPlan(); }});
  for (const AgentPlan::Part& part : AgentPlan::parts()) {
    all.push_back({"no-" + std::string(part.name),
                   [amount = part.amount](SimPlan& plan) { plan.agents.*amount = 0; }});
  }
  for (const auto& calmer : kCalmer) all.push_back({calmer.name, calmer.apply});
  return all;
}

}  // namespace

std::span<const Simplification> simplifications() {
  static const std::vector<Simplification> kAll = make_simplifications();
  return kAll;
}

const Simplification* find_simplification(std::string_view name) {
  const auto all = simplifications();
  const auto found = std::ranges::find(all, name, &Simplification::name);
  return found == all.end() ? nullptr : &*found;
}

std::function<void(SimPlan&)> simplified_by(std::vector<const Simplification*> chosen) {
  return [chosen = std::move(chosen)](SimPlan& plan) {
    for (const Simplification* simplification : chosen) simplification->apply(plan);
  };
}

std::optional<SimplestRun> shrink(std::uint64_t seed, SimShape shape,
                                  const std::function<void(const std::string&)>& tell) {
  auto found = search(shape, seed, 1, "", {});
  if (!found) return std::nullopt;
  tell("seed " + std::to_string(seed) + ": " + found->violation);
  const std::string kind = kind_of(found->violation);
  // The neighbouring seeds must have the same sickness.
  const MachinesPlan machines = SimPlan::draw(seed, shape).machines;
  if (machines.only_sickness) shape.only_sickness = machines.sickness;
  std::vector<const Simplification*> chosen;
  for (const Simplification& candidate : simplifications()) {
    chosen.push_back(&candidate);
    auto simpler = search(shape, found->seed, kSeedsTried, kind, chosen);
    if (!simpler) {
      chosen.pop_back();
      continue;
    }
    found = std::move(simpler);
    tell(candidate.name + ": seed " + std::to_string(found->seed));
  }
  return SimplestRun{found->seed, std::move(chosen), found->violation};
}

}  // namespace baton::sim
