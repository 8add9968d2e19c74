// SimPlan: the parameters of a run, drawn from its seed before it begins.
//
// Each seed gives a different cluster and mix of faults. A test that needs a fixed value overrides
// it after drawing.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/limits.h"
#include "common/base/random.h"
#include "common/compat/feature_level.h"
#include "common/storage/log/commit_pacer.h"
#include "tests/support/sim_clock.h"
#include "tests/support/sim_loop.h"
#include "tests/support/sim_network.h"

namespace baton::sim {

// How often each kind of fault is chosen, relative to the others.
struct FaultWeights {
  std::uint64_t quiet = 8;         // nothing happens: progress must be possible in between
  std::uint64_t kill_process = 3;  // kill -9 of a daemon: what it wrote stays in the page cache
  std::uint64_t power_cut = 3;     // of a daemon's machine: what was not synced is lost or torn
  std::uint64_t cut_at_write = 4;  // a power cut at one of its next file operations
  std::uint64_t pause = 2;         // SIGSTOP of a daemon
  std::uint64_t restart = 1;       // SIGTERM and start
  std::uint64_t reset = 4;         // one connection
  std::uint64_t cut_frame = 3;     // one connection, in the middle of a frame
  std::uint64_t half_open = 2;     // one connection, one side only
  std::uint64_t partition = 3;     // two hosts, one way or both
  std::uint64_t isolate = 2;       // a manager and the center, for longer than short leases
  std::uint64_t slow = 2;          // the whole network
  std::uint64_t wall_jump = 1;     // a machine's calendar
  std::uint64_t disk_error = 2;  // one of a daemon's next file operations fails, or all from there
  std::uint64_t read_error = 1;  // one of its next reads fails
  std::uint64_t disk_full = 1;   // hardly any room, for a while
  std::uint64_t disk_slow = 1;   // every sync takes long, for a while
  std::uint64_t put_back = 0;    // a manager's directory becomes what it was a while ago
  std::uint64_t damage = 0;      // a manager is killed, and a bit of a payload on its disk flips
  std::uint64_t copy = 0;        // a copy of a manager's directory is started beside it
  std::uint64_t client_vanish = 3;  // kill -9 of a client
  std::uint64_t client_pause = 3;   // SIGSTOP of a client, sometimes longer than its leases
  // With several centers:
  std::uint64_t lose_leader = 0;     // it is killed, loses power, is paused or asked to stop
  std::uint64_t lose_centers = 0;    // several or all at once
  std::uint64_t split = 0;           // two sides, a bridge between them, or random ways
  std::uint64_t cut_at_step = 0;     // a power cut in an election, a transfer or a snapshot
  std::uint64_t damage_tail = 0;     // a center is killed, and its last commit looks torn
  std::uint64_t damage_witness = 0;  // the same, while the commit's other holders are killed
  std::uint64_t lose_one = 0;        // one center fails in any way, if all is well
  // With three copies:
  std::uint64_t lose_managers = 0;  // as for centers
  std::uint64_t split_managers = 0;
  std::uint64_t cut_at_copy_step = 0;
  std::uint64_t damage_copy_tail = 0;
  std::uint64_t damage_copy_witness = 0;
  std::uint64_t outage = 0;            // a manager is away for so long that the others collect
  std::uint64_t damage_copy = 0;       // as `damage`, but nothing may be lost
  std::uint64_t lose_one_manager = 0;  // one manager fails in any way, if all is well
  // With three centers and three copies, one for each Sickness:
  std::uint64_t sick_full_disk = 0;
  std::uint64_t sick_slow_disk = 0;
  std::uint64_t sick_broken_link = 0;
  std::uint64_t sick_narrow_link = 0;
  std::uint64_t sick_wrong_clock = 0;
};

// The largest difference between wall clocks when `exact_calendar` is set.
inline constexpr Duration kCalendarSpread = std::chrono::milliseconds(41);

// The life cycle features that a run uses; none unless `on`. They are drawn separately, so that
// they do not affect the rest of a seed's plan.
struct LifePlan {
  bool on = false;
  // The percentage of tasks that use each option.
  std::uint64_t priorities = 0;
  std::uint64_t delays = 0;
  std::uint64_t times_to_live = 0;
  std::uint64_t timeouts = 0;
  std::uint64_t keys = 0;  // idempotency keys, most of them used again
  std::uint64_t order_keys = 0;
  std::uint64_t fair_keys = 0;
  std::uint64_t after = 0;
  // The percentage of claims that use each feature.
  std::uint64_t children = 0;
  std::uint64_t saves = 0;
  std::uint64_t nacks = 0;  // The percentage of nacks that set a delay or kill the task.
  // How often the operator acts, and the relative weight of each action.
  Duration operator_interval{std::chrono::seconds(1)};
  std::uint64_t cancels = 0;
  std::uint64_t kills = 0;
  std::uint64_t decisions = 0;  // on dead, held or blocked tasks
  std::uint64_t copies = 0;
  std::uint64_t settings = 0;
  std::uint64_t pauses = 0;
  std::uint64_t purges = 0;
  std::uint64_t pauses_until = 0;  // pauses that end by themselves
  std::uint64_t waits = 0;         // for the end of a task
  std::uint64_t rates = 0;         // low rate limits
  std::uint64_t losses = 0;        // limits on a task's expiries
  // The percentage of tasks with a start time, and of consumers that ask for a specific task.
  std::uint64_t times = 0;
  std::uint64_t picks = 0;
  // Which queues remember keys for only a minute, or keep few finished tasks.
  std::uint64_t key_windows = 0;
  std::uint64_t retentions = 0;
  std::uint64_t key_counts = 0;    // bit i: queue i remembers few keys
  std::uint64_t finished_max = 0;  // The cluster keeps this many finished tasks; 0: the default.
  std::uint64_t dead_ages = 0;     // The percentage of queues whose dead tasks expire.
  bool ordered = false;            // The first queue is ordered.
  bool keep_all = false;           // All queues keep their finished tasks.
  bool hold = false;               // Uncertain tasks are held for an operator.
  bool exact_calendar = false;     // Daemon clocks agree, so absolute times can be checked.
  bool calm = false;               // only clients fail: so that turns can be counted
  bool strict = false;             // Priority ageing is off.
  bool tenants = false;            // a fairness key always has the same weight

  [[nodiscard]] std::uint64_t acts() const {
    return cancels + kills + decisions + copies + settings + pauses + purges + pauses_until +
           waits + rates + losses;
  }
  [[nodiscard]] bool forgets_keys(std::string_view queue) const {
    return (key_counts >> (queue.back() - '0') & 1) != 0;
  }
  // One of the numbers above, with its name for "no-<name>" (sim_shrink.h).
  struct Part {
    const char* name;
    std::uint64_t LifePlan::* amount;
  };
  static std::span<const Part> parts();
  static LifePlan draw(std::uint64_t seed);

 private:
  // Draws the features that only half of the runs use. The last ones apply to half of those runs.
  void draw_more(Random& random);
};

// Lower seeds have no agents or upgrades, because tests/planted relies on the course of their runs.
inline constexpr std::uint64_t kFirstAgentSeed = 3000;
inline constexpr std::uint64_t kFirstPacingSeed = 10'000;
inline constexpr std::uint64_t kFirstFreshSeed = 1'000'000;  // such as a campaign's
inline constexpr std::uint64_t kFirstSickSeed = 3'000'000;

// The agents of a run and what is done to them.
struct AgentPlan {
  std::size_t count = 0;
  std::uint64_t labels = 0;  // The percentage of tasks that ask for labels.
  // The percentage of the operator's turns, about three a second, in which each happens.
  std::uint64_t migrations = 0;
  std::uint64_t forced_migrations = 0;
  std::uint64_t drains = 0;
  std::uint64_t overloads = 0;
  std::uint64_t strains = 0;  // A machine's load rises over the threshold.
  std::uint64_t signals = 0;
  std::uint64_t deaths = 0;  // The percentage of migrations whose target or holder is killed.
  std::uint64_t print_bytes_max = 0;  // In one step of a program.
  std::uint64_t log_bytes = 0;
  Duration step_time_max{};

  [[nodiscard]] bool on() const { return count > 0; }
  // One of the numbers above, with its name for "no-<name>" and the values that it is drawn from.
  struct Part {
    const char* name;
    std::uint64_t AgentPlan::* amount;
    std::uint64_t choices[4];
  };
  static std::span<const Part> parts();
};

// The centers of a run. With one, nothing else of this applies.
struct CentersPlan {
  std::size_t count = 1;
  std::size_t founders = 1;  // The others are added during the faults.
  Duration election_timeout = kElectionTimeoutDefault;
  std::uint64_t lag_bytes_max = 0;  // of log that is kept for a center that lags
  bool managers_know_all = false;   // or only the first
  bool polled = false;              // Each manager is asked for the center's status all the time.
  // The percentage of the operator's turns, about two a second, in which each happens.
  std::uint64_t transfers = 0;
  std::uint64_t replacements = 0;

  // Nothing fails but one center at a time, so clients must notice nothing but a delay.
  bool unnoticed = false;

  [[nodiscard]] bool several() const { return count > 1; }
};

// The copies of a run's shards. Unless it is `on`, each has one.
struct CopiesPlan {
  bool on = false;
  std::optional<Duration> grow_after;  // The cluster is founded with one copy.
  Duration election_timeout{};
  // The percentage of the operator's turns, about two a second, in which a manager loses its disk.
  std::uint64_t lost_disks = 0;
  // Nothing fails but one manager at a time, so every shard must soon be served again.
  bool one_fails = false;
};

// The topics of a run, if it is `on`.
struct TopicsPlan {
  bool on = false;
  std::size_t count_max = 2;  // The third and later ones may be removed.
  std::size_t users = 1;
  std::uint64_t entities = 1;
  Duration interval{};         // between two turns of a user, on average
  Duration change_interval{};  // likewise for the operator
  Millis tombstone_life{0};
};

// The workflows, tasks with `latest` and rates of a run, if it is `on`.
struct WorkflowsPlan {
  struct Rate {
    std::uint32_t count = 0;  // 0 means no limit.
    Millis period{1000};
  };

  bool on = false;
  // The percentage of a user's turns, about five a second, in which each happens.
  std::uint64_t starts = 0;
  std::uint64_t latest = 0;
  std::uint64_t rated = 0;
  std::uint64_t acts = 0;  // It kills or cancels a task.
  Rate queue_rate;
  Rate key_rate;
  std::uint64_t inboxes = 0;  // Likewise, for the users of workflows with pieces and an inbox.
};

// The schedules of a run, if it is `on`.
struct SchedulesPlan {
  bool on = false;
  std::size_t count = 0;
  Duration change_interval{};      // between two requests about one schedule, on average
  std::uint64_t common_jumps = 0;  // The percentage of those before which all clocks jump together.
};

// The drains, repairs and growth of a run, if it is `on`.
struct MovesPlan {
  bool on = false;
  bool calm = false;      // Only the operator disturbs the cluster, so no move has to wait.
  std::size_t late = 0;   // So many of the managers start only when the cluster grows.
  std::size_t zones = 0;  // The managers are dealt out to these.
  // The percentage of the operator's turns, about two a second, in which each happens.
  std::uint64_t drains = 0;
  std::uint64_t cancels = 0;
  std::uint64_t removals = 0;
  std::uint64_t absences = 0;  // A manager stays down for longer than `repair_after`.
  Millis repair_after{0};
  std::uint64_t room_bytes = 0;  // of each manager until the healing; 0 is unlimited
  std::uint64_t rate = 0;        // 0 is the managers' default
};

// The operations that can be run once for each of their steps, with a crash at that step.
enum class Swept : std::uint8_t { kDrain, kRepair, kBalance, kBackup, kRestore };

// If `operation` is set, a run does it once, and has no fault but one crash.
struct SweepPlan {
  std::optional<Swept> operation;
  std::uint64_t crash_step = 0;  // With 0, the steps are only counted.
  bool keeps_power = false;      // The crash is that of the process.
  Duration back_after{};
};

// With three centers and three copies, machine i is center i with manager i.
inline constexpr std::size_t kMachines = 3;

enum class Sickness : std::uint8_t { kFullDisk, kSlowDisk, kBrokenLink, kNarrowLink, kWrongClock };
inline constexpr Sickness kSicknesses[] = {Sickness::kFullDisk, Sickness::kSlowDisk,
                                           Sickness::kBrokenLink, Sickness::kNarrowLink,
                                           Sickness::kWrongClock};
std::string name_of(Sickness sickness);  // such as "full-disk"

struct MachinesPlan {
  std::uint64_t narrow_bytes_per_second = 0;  // 0 in a run without sick machines
  // Nothing fails, except that one machine gets `sickness`. So work must go on.
  bool only_sickness = false;
  Sickness sickness = Sickness::kFullDisk;
  bool twice = false;  // Any machine gets it again, over a minute later.
};

inline constexpr std::uint64_t kSmallDiskFloor = 40'000;  // bytes

// What a seed does not decide.
struct SimShape {
  std::size_t centers = 1;
  std::size_t replicas = 1;
  bool topics = false;
  bool workflows = false;
  bool schedules = false;
  std::optional<Sickness> only_sickness = {};  // If unset, the seed decides.
  bool moves = false;
  bool backups = false;
  std::optional<Swept> swept = {};
  std::uint64_t crash_step = 0;
};

struct SimPlan {
  CentersPlan centers;
  CopiesPlan copies;
  TopicsPlan topics;
  WorkflowsPlan workflows;
  SchedulesPlan schedules;
  MachinesPlan machines;
  MovesPlan moves;
  bool backups = false;
  SweepPlan sweep;
  std::size_t managers = 3;
  std::size_t producers = 2;
  std::size_t consumers = 3;
  std::size_t rogues = 0;
  std::size_t queues = 2;

  Duration fault_phase{};     // how long faults go on
  Duration heal_limit{};      // how long the healed cluster may take to finish everything
  Duration fault_interval{};  // between two faults, on average
  // An idle period after all tasks have finished, followed by more work.
  Duration night{};
  FaultWeights weights;
  LifePlan life;
  AgentPlan agents;
  FeatureLevel first_level = kFeatureLevelNewest;
  Duration finalize_after{};  // if the first level is lower
  bool runs_now = false;      // with each decision the operator also ends a delay or backoff
  bool paces = false;         // managers allow hardly any surplus

  std::uint64_t items_max = 0;  // tasks that all producers together may produce
  Duration produce_interval{};  // between two bursts of one producer, on average
  std::size_t burst_max = 1;    // tasks of a burst
  std::size_t payload_bytes_max = 0;
  Duration produce_timeout{};
  Duration lease{};
  std::size_t concurrency = 1;
  std::size_t prefetch = 0;
  bool well_behaved = false;     // consumers only ack
  std::uint64_t slow_tasks = 5;  // The percentage held by heartbeats for up to two leases.
  bool large_results = false;    // Results are as large as payloads.

  SyncMode sync = SyncMode::kAdaptive;
  Duration sync_time_max{};  // a sync takes up to this long; on the loop it holds everything up
  std::size_t stretch_bytes = 0;
  SimWorker::Mode worker = SimWorker::Mode::kMixed;
  Duration worker_delay_max{};
  Duration timer_slack{};
  LinkQuality network;
  std::int64_t clock_error_ppm = 0;  // rates are within 1,000,000 +- this
  std::uint64_t snapshot_log_bytes = 0;
  std::uint64_t disk_free_min = kSmallDiskFloor;

  static SimPlan draw(std::uint64_t seed, SimShape shape = {});
  // Returns a plan with a little work, quick machines and no faults.
  static SimPlan draw_quiet(std::uint64_t seed, SimShape shape);
  // The clocks of one machine.
  [[nodiscard]] SimClock draw_clock(Random& random) const;
  // Returns true if directories are restored, copied or damaged, which causes alarms and
  // quarantines. Tasks confirmed between a backup and its restore may be lost silently
  // (SimWorld::make_uncertain).
  [[nodiscard]] bool disks_lie() const {
    return weights.put_back + weights.copy + weights.damage > 0;
  }
};

}  // namespace baton::sim
