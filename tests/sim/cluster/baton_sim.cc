// baton_sim: runs simulated clusters and says which seeds broke a promise.
//
//   baton_sim --seed N             one run, with its stories; --trace prints every line of it
//   baton_sim --seeds A..B         all of them
//   baton_sim --seeds A..B --until-violation
//   baton_sim --seed N --shrink    the simplest run that goes wrong in the same way
//   baton_sim --seconds S          from --seed on (default: from the clock) until the time is over
//   baton_sim --centers 3 ...      any of these with 3 or 5 centers instead of one
//   baton_sim --topics ...         any of these with topics
//   baton_sim --workflows ...      any of these with workflows, signals, messages, `latest` and rates
//   baton_sim --schedules ...      any of these with schedules
//   baton_sim --sick KIND ...      any of these with three machines, of which one is sick
//   baton_sim --moves ...          any of these with drains, repairs and growth
//   baton_sim --backups ...        any of these with backups, which are then restored
//   baton_sim --every-step WHAT    one operation, again and again with a crash at its next step
//   baton_sim --capacity MIB       what 3, 5 and 9 managers with so much room can hold
//
// One line per violation, beginning with its seed. Exit code 1 when there was one, or when
// something that must happen now and then never did.
#include <chrono>
#include <cinttypes>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "tests/sim/cluster/sim_run.h"
#include "tests/sim/cluster/sim_shrink.h"
#include "tests/sim/moves/capacity.h"

namespace baton::sim {
namespace {

struct Sum {
  std::uint64_t runs = 0;
  std::uint64_t events = 0;
  std::uint64_t operations = 0;
  std::uint64_t crashes = 0;
  std::uint64_t bad_runs = 0;
  Duration simulated{};
  check::Totals totals;
  Sometimes sometimes;
};

void add(Sum& sum, const SimVerdict& verdict) {
  sum.runs++;
  sum.events += verdict.events;
  sum.operations += verdict.operations;
  sum.crashes += verdict.crashes;
  sum.bad_runs += verdict.violations.empty() ? 0 : 1;
  sum.simulated += verdict.simulated;
  sum.totals.produced += verdict.totals.produced;
  sum.totals.confirmed += verdict.totals.confirmed;
  sum.totals.produce_unknown += verdict.totals.produce_unknown;
  sum.totals.deliveries += verdict.totals.deliveries;
  sum.totals.completed += verdict.totals.completed;
  sum.sometimes.add(verdict.sometimes);
}

void run_one(std::uint64_t seed, const SimRunOptions& options, bool stories, Sum& sum) {
  const SimVerdict verdict = run_seed(seed, options);
  for (const std::string& violation : verdict.violations) {
    std::cout << "seed " << seed << ": " << violation << "\n";
  }
  if (stories) {
    std::cout << verdict.stories;
    std::printf("seed %" PRIu64 ": trace %016" PRIx64 "\n", seed, verdict.trace_hash);
  }
  std::cout.flush();
  add(sum, verdict);
}

void sweep_one(std::uint64_t seed, const SimRunOptions& options, std::uint64_t stride, Sum& sum) {
  sweep_seed(seed, options, stride, [&](std::uint64_t step, const SimVerdict& verdict) {
    for (const std::string& violation : verdict.violations)
      std::cout << "seed " << seed << ": step " << step << ": " << violation << "\n" << std::flush;
    add(sum, verdict);
    if (step == 0) sum.sometimes.happened("step counted", verdict.steps);
    if (step != 0) sum.sometimes.happened("step with a crash");
  });
}

int print_capacities(std::uint64_t seed, std::uint64_t room_mib, const SimRunOptions& options) {
  std::printf("managers  MiB held  of the ideal  emptiest  fullest  moves\n");
  int code = 0;
  for (const auto& [first, last] : {std::pair(3U, 3U), {5U, 5U}, {3U, 5U}, {9U, 9U}}) {
    const Capacity found = measure_capacity(seed, {first, last, room_mib << 20}, options);
    const std::string name =
        (first == last ? "" : std::to_string(first) + " to ") + std::to_string(last);
    std::printf("%8s %9.1f %11.0f %% %7.0f %% %6.0f %% %6" PRIu64 "\n", name.c_str(),
                static_cast<double>(found.bytes) / (1 << 20), 100 * found.of_ideal,
                100 * found.emptiest, 100 * found.fullest, found.moves);
    for (const std::string& violation : found.violations)
      std::cout << "seed " << seed << ": " << violation << "\n";
    std::cout.flush();
    if (!found.violations.empty()) code = 1;
  }
  return code;
}

void print_summary(const Sum& sum, double wall_seconds, bool with_log_phrases) {
  for (const auto& [what, times] : sum.sometimes.counts()) {
    if (what.starts_with("log: ") && !with_log_phrases) continue;
    std::printf("%10" PRIu64 "  %s\n", times, what.c_str());
  }
  const double hours = std::chrono::duration<double, std::ratio<3600>>(sum.simulated).count();
  std::printf("%" PRIu64 " runs, %" PRIu64 " with violations; ", sum.runs, sum.bad_runs);
  std::printf("%" PRIu64 " produced, %" PRIu64 " confirmed, %" PRIu64 " unknown, ",
              sum.totals.produced, sum.totals.confirmed, sum.totals.produce_unknown);
  std::printf("%" PRIu64 " delivered, %" PRIu64 " completed; ", sum.totals.deliveries,
              sum.totals.completed);
  std::printf("%" PRIu64 " operations checked, %" PRIu64 " crashes of daemons; ", sum.operations,
              sum.crashes);
  std::printf("%.2f simulated hours in %.1f s (%.0f hours per hour), %.2f million events\n", hours,
              wall_seconds, hours * 3600 / wall_seconds, static_cast<double>(sum.events) / 1e6);
}

// Prints one line for scripts with the totals and the count of each event.
void print_json(const Sum& sum, double wall_seconds) {
  std::printf("{\"runs\":%" PRIu64 ",\"bad_runs\":%" PRIu64 ",", sum.runs, sum.bad_runs);
  std::printf("\"simulated_seconds\":%.3f,\"wall_seconds\":%.3f,",
              std::chrono::duration<double>(sum.simulated).count(), wall_seconds);
  std::printf("\"events\":%" PRIu64 ",\"operations\":%" PRIu64 ",\"crashes\":%" PRIu64 ",",
              sum.events, sum.operations, sum.crashes);
  std::printf("\"sometimes\":{");
  const char* comma = "";
  for (const auto& [what, times] : sum.sometimes.counts()) {
    std::printf("%s\"%s\":%" PRIu64, comma, what.c_str(), times);
    comma = ",";
  }
  std::printf("}");
  const auto print_list = [](const char* key, const std::vector<std::string>& names) {
    std::printf(",\"%s\":[", key);
    for (std::size_t i = 0; i < names.size(); i++)
      std::printf("%s\"%s\"", i == 0 ? "" : ",", names[i].c_str());
    std::printf("]");
  };
  // These cover only this process; a campaign runs several.
  print_list("never", missing_events(sum.sometimes, kRunsForSeldom));
  print_list("never_with_agents", missing_agent_events(sum.sometimes, kAgentRunsForSeldom));
  print_list("never_with_centers", missing_center_events(sum.sometimes, kCenterRunsForSeldom));
  print_list("never_with_copies", missing_copy_events(sum.sometimes, kCopyRunsForSeldom));
  print_list("never_with_topics", missing_topic_events(sum.sometimes, kTopicRunsForSeldom));
  print_list("never_with_workflows",
             missing_workflow_events(sum.sometimes, kWorkflowRunsForSeldom));
  print_list("never_with_schedules",
             missing_schedule_events(sum.sometimes, kScheduleRunsForSeldom));
  print_list("never_with_moves", missing_move_events(sum.sometimes, kRunsForOften));
  print_list("never_with_backups", missing_backup_events(sum.sometimes, kRunsForOften));
  print_list("never_with_machines", missing_machine_events(sum.sometimes, kMachineRunsForOften));
  std::printf("}\n");
}

void print_line(SimTime at, std::string_view who, std::string_view what) {
  std::printf("%12.6f %-12.*s %.*s\n", std::chrono::duration<double>(at).count(),
              static_cast<int>(who.size()), who.data(), static_cast<int>(what.size()), what.data());
}

// The last line printed is the command that reproduces the run.
int run_shrink(std::uint64_t seed, SimShape shape) {
  const auto simplest =
      shrink(seed, shape, [](const std::string& step) { std::cout << step << '\n'
                                                                  << std::flush; });
  if (!simplest) {
    std::cout << "seed " << seed << " keeps every promise\n";
    return 0;
  }
  std::cout << simplest->violation << "\nbaton_sim --seed " << simplest->seed;
  if (shape.centers > 1) std::cout << " --centers " << shape.centers;
  if (shape.replicas > 1) std::cout << " --replicas " << shape.replicas;
  if (shape.topics) std::cout << " --topics";
  if (shape.workflows) std::cout << " --workflows";
  if (shape.schedules) std::cout << " --schedules";
  if (shape.moves) std::cout << " --moves";
  if (shape.backups) std::cout << " --backups";
  const MachinesPlan machines = SimPlan::draw(seed, shape).machines;
  if (machines.only_sickness) std::cout << " --sick " << name_of(machines.sickness);
  const char* before = " --simplify ";
  for (const Simplification* chosen : simplest->simplified) {
    std::cout << before << chosen->name;
    before = ",";
  }
  std::cout << " --trace\n";
  return 1;
}

bool parse_simplifications(const std::vector<std::string>& names, SimRunOptions& options) {
  std::vector<const Simplification*> chosen;
  for (const std::string& name : names) {
    chosen.push_back(find_simplification(name));
    if (chosen.back() != nullptr) continue;
    std::cerr << "--simplify knows no '" << name << "', only";
    for (const Simplification& known : simplifications()) std::cerr << " " << known.name;
    std::cerr << "\n";
    return false;
  }
  if (!chosen.empty()) options.adjust = simplified_by(std::move(chosen));
  return true;
}

struct Range {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

bool parse_range(const std::string& text, Range& range) {
  const std::size_t dots = text.find("..");
  if (dots == std::string::npos) return false;
  try {
    range.first = std::stoull(text.substr(0, dots));
    range.last = std::stoull(text.substr(dots + 2));
  } catch (const std::exception&) {
    return false;
  }
  return range.first <= range.last;
}

struct Flags {
  std::optional<std::uint64_t> seed;
  std::string seeds;
  SimShape shape;
  double seconds = 0;
  std::uint64_t stride = 1;
  std::optional<std::uint64_t> step;
  std::uint64_t room_mib = 0;
  bool shrinks = false;
  std::vector<std::string> simplify;
  bool trace = false;
  bool frames = false;
  bool first_only = false;
  bool phrases = false;
  bool json = false;
};

void declare_moves_and_backups(CLI::App& app, Flags& flags) {
  app.add_flag("--moves", flags.shape.moves, "drain, remove, repair and add managers")
      ->excludes("--sick");
  app.add_flag("--backups", flags.shape.backups, "take backups, and restore them")
      ->excludes("--sick", "--schedules");
  const std::map<std::string, Swept> operations{{"drain", Swept::kDrain},
                                                {"repair", Swept::kRepair},
                                                {"balance", Swept::kBalance},
                                                {"backup", Swept::kBackup},
                                                {"restore", Swept::kRestore}};
  const auto choose = [&flags, operations](const std::string& name) {
    flags.shape.swept = operations.at(name);
    if (name == "repair" || name == "balance") flags.shape.replicas = kCopiesOfShard;
  };
  auto* sweep =
      app.add_option_function<std::string>("--every-step", choose,
                                           "one run for each step, with a crash at it")
          ->check(CLI::IsMember(operations))
          ->excludes("--sick", "--workflows", "--schedules", "--moves", "--backups", "--shrink");
  app.add_option("--stride", flags.stride, "only one step in so many")
      ->check(CLI::PositiveNumber)
      ->needs(sweep);
  app.add_option("--step", flags.step, "only this step; 0 is the run without a crash")
      ->needs(sweep);
  app.add_option("--capacity", flags.room_mib, "fill managers that have so many MiB of room each")
      ->check(CLI::Range(4, 1024));
}

void declare(CLI::App& app, Flags& flags) {
  auto* one = app.add_option("--seed", flags.seed, "one run; with --seconds, the first of many");
  app.add_option("--seeds", flags.seeds, "A..B, both included")->excludes(one);
  app.add_option("--seconds", flags.seconds, "go on with the next seed for this long");
  app.add_option("--centers", flags.shape.centers, "how many each cluster has")
      ->check(CLI::IsMember({1, 3, 5}));
  app.add_option("--replicas", flags.shape.replicas, "how many copies each shard has")
      ->check(CLI::IsMember({1, 3}));
  app.add_flag("--topics", flags.shape.topics, "publish, read and subscribe, beside a few tasks");
  app.add_flag("--workflows", flags.shape.workflows,
               "steps, signals, latest and rates, beside a few tasks")
      ->excludes("--topics");
  app.add_flag("--schedules", flags.shape.schedules, "schedules, beside a few tasks")
      ->excludes("--topics", "--workflows");
  std::map<std::string, Sickness> sicknesses;
  for (const Sickness sickness : kSicknesses) sicknesses[name_of(sickness)] = sickness;
  const auto choose_sickness = [&flags, sicknesses](const std::string& name) {
    flags.shape.only_sickness = sicknesses.at(name);
    flags.shape.centers = flags.shape.replicas = kMachines;
  };
  app.add_option_function<std::string>("--sick", choose_sickness,
                                       "three machines, and no fault but this sickness")
      ->check(CLI::IsMember(sicknesses));
  app.add_flag("--trace", flags.trace, "print every line of the trace");
  app.add_flag("--frames", flags.frames, "with --trace: every frame that is sent, too");
  app.add_option("--simplify", flags.simplify, "parts of the plan made simpler: NAME,NAME")
      ->delimiter(',');
  app.add_flag("--shrink", flags.shrinks,
               "search the simplest run that goes wrong as this seed does")
      ->needs(one);
  app.add_flag("--until-violation", flags.first_only, "end with the first seed that has one");
  app.add_flag("--phrases", flags.phrases, "also count the phrases that daemons logged");
  app.add_flag("--json", flags.json, "end with one line of JSON instead of the table");
  declare_moves_and_backups(app, flags);
}

// Returns false if the flags select no seeds.
bool choose_seeds(const Flags& flags, Range& range) {
  if (!flags.seeds.empty()) {
    if (!parse_range(flags.seeds, range)) {
      std::cerr << "--seeds wants A..B with A <= B, not '" << flags.seeds << "'\n";
      return false;
    }
  } else if (flags.seed) {
    range = {*flags.seed, *flags.seed};
  } else {
    const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
    range.first = static_cast<std::uint64_t>(since_epoch / std::chrono::seconds(1));
    range.last = range.first;
    std::cout << "first seed " << range.first << "\n";
  }
  if (flags.seconds > 0) range.last = UINT64_MAX;
  return true;
}

std::vector<std::string> never_happened(const Sum& sum, const SimShape& shape) {
  if (shape.backups) return missing_backup_events(sum.sometimes, sum.runs);
  if (shape.moves) return missing_move_events(sum.sometimes, sum.runs);
  // Runs with topics, workflows or schedules have few tasks, and no life cycle.
  auto missing = shape.topics ? missing_topic_events(sum.sometimes, sum.runs)
                              : missing_events(sum.sometimes, sum.runs);
  if (shape.workflows) missing = missing_workflow_events(sum.sometimes, sum.runs);
  if (shape.schedules) missing = missing_schedule_events(sum.sometimes, sum.runs);
  for (const auto& what : missing_agent_events(sum.sometimes, sum.sometimes.count(kRunWithAgents)))
    missing.push_back(what);
  for (const auto& what :
       missing_center_events(sum.sometimes, sum.sometimes.count(kRunWithCenters)))
    missing.push_back(what);
  for (const auto& what : missing_copy_events(sum.sometimes, sum.sometimes.count(kRunWithCopies)))
    missing.push_back(what);
  for (const auto& what :
       missing_machine_events(sum.sometimes, sum.sometimes.count(kRunWithMachines)))
    missing.push_back(what);
  return missing;
}

// Returns the exit code.
int run_all(const Range& range, const Flags& flags, const SimRunOptions& options) {
  const auto began = std::chrono::steady_clock::now();
  const auto elapsed = [&began] {
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
  };
  const bool single = range.first == range.last;
  Sum sum;
  for (std::uint64_t next = range.first;; next++) {
    if (flags.shape.swept && !flags.step) {
      sweep_one(next, options, flags.stride, sum);
    } else {
      run_one(next, options, single, sum);
    }
    if (flags.first_only && sum.bad_runs > 0) break;
    if (next == range.last || (flags.seconds > 0 && elapsed() >= flags.seconds)) break;
  }
  if (flags.json) {
    print_json(sum, elapsed());
  } else {
    print_summary(sum, elapsed(), flags.phrases);
  }
  if (single || flags.shape.only_sickness || flags.shape.swept) return sum.bad_runs == 0 ? 0 : 1;
  const std::vector<std::string> missing = never_happened(sum, flags.shape);
  if (!flags.json) {
    for (const std::string& what : missing) std::cout << "never happened: " << what << "\n";
  }
  return sum.bad_runs == 0 && missing.empty() ? 0 : 1;
}

int main_program(int argc, char** argv) {
  CLI::App app("Runs simulated Baton clusters under faults; one seed is one run.");
  Flags flags;
  declare(app, flags);
  CLI11_PARSE(app, argc, argv);
  if (flags.shrinks) return run_shrink(*flags.seed, flags.shape);
  Range range;
  if (!choose_seeds(flags, range)) return 2;
  SimRunOptions options;
  if (flags.trace) options.trace = print_line;
  options.shape = flags.shape;
  options.shape.crash_step = flags.step.value_or(0);
  options.frames = flags.frames;
  if (!parse_simplifications(flags.simplify, options)) return 2;
  if (flags.room_mib > 0) return print_capacities(range.first, flags.room_mib, options);
  return run_all(range, flags, options);
}

}  // namespace
}  // namespace baton::sim

int main(int argc, char** argv) { return baton::sim::main_program(argc, argv); }
