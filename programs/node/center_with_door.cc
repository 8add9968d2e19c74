#include "programs/node/center_with_door.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include <malloc.h>

#include "center/service/last_backup.h"
#include "common/base/machine_memory.h"
#include "programs/node/node_door.h"

namespace baton::node {
namespace {

// In the order of ShardCounts::by_state.
constexpr std::array kShardStates{"unavailable", "degraded", "ok"};

// Each part uses those above it.
struct CenterParts {
  explicit CenterParts(std::size_t named_queues) : ledger_metrics(named_queues) {}

  std::unique_ptr<center::CenterNode> node;
  LedgerMetrics ledger_metrics;
  AccessCounts door_refusals;
  std::optional<Gate> gate;  // for the door
  std::unique_ptr<NodeDoor> door;
};

std::vector<http::ReadyCheck> checks_of(const center::CenterState& state) {
  return {{"ledger",
           state.serving || state.following ? "" : "the ledger has not caught up with its log"},
          {"quorum", state.no_quorum},
          {"disk", state.disk_low ? kDiskIsLow : ""}};
}

void add_schedule_metrics(MetricList& list, const center::ScheduleFigures& all) {
  list.gauge("baton_schedules",
             "Number of schedules, including those without metrics of their own.", all.count);
  list.gauge("baton_schedules_overdue", "Schedules whose next time passed over 30 seconds ago.",
             all.overdue);
  list.gauge("baton_schedules_bytes", "Size of all schedules. The limit is 32 MiB.", all.bytes);
  for (const center::ScheduleFigures::Row& row : all.rows) {
    const MetricList::Labels labels{{"schedule", row.name}, {"queue", row.queue}};
    if (row.next) {
      list.gauge("baton_schedule_next_timestamp_seconds",
                 "The schedule's next time, in seconds since 1970. Absent while it is paused.",
                 static_cast<double>(row.next->ms) / 1000, labels);
    }
    list.gauge("baton_schedule_paused", "1 while the schedule is paused.", row.paused, labels);
    list.gauge("baton_schedule_overdue",
               "1 if the schedule's next time passed over 30 seconds ago.", row.overdue, labels);
    list.gauge("baton_schedule_run_unfinished", "1 while a run holds the schedule's ordering key.",
               row.has_unfinished_run, labels);
    list.gauge("baton_schedule_last_run_dead",
               "1 while the run that ended last is in the dead-letter queue.", row.is_last_run_dead,
               labels);
    list.gauge("baton_schedule_last_death_timestamp_seconds",
               "When a run last died, in seconds since 1970, or 0 if none has.",
               static_cast<double>(row.last_death.ms) / 1000, labels);
    if (row.runs_kept) {
      list.gauge("baton_schedule_runs_kept",
                 "Runs of the schedule that its queue keeps, in any state.", *row.runs_kept,
                 labels);
    }
    list.counter("baton_schedule_runs_total",
                 "Times of the schedule that got a run since this center leads.", row.runs, labels);
    list.counter("baton_schedule_skipped_total", "Times of the schedule that got no run.",
                 row.skipped, labels);
  }
}

void add_restore_metrics(MetricList& list, const center::CenterState& state) {
  list.gauge("baton_restore_missing_copies",
             "How many fewer copies of each payload a restored cluster keeps than at the backup.",
             state.missing_copies);
  list.gauge("baton_restore_missing_centers",
             "How many fewer centers vote in a restored cluster than at the backup.",
             state.missing_centers);
  list.gauge("baton_restore_hold",
             "1 while schedules and the retention of topics are on hold after a restore.",
             state.restore_hold);
}

void add_memory_metrics(MetricList& list, const v1::CenterMemory& memory) {
  if (memory.max_bytes() == 0) return;
  list.gauge("baton_center_memory_used_bytes",
             "Memory that counts towards this center's --memory-max.", memory.used_bytes());
  list.gauge("baton_center_memory_max_bytes", "This center's --memory-max.", memory.max_bytes());
  list.gauge("baton_center_memory_refusing",
             "1 while new tasks are refused because this center is short of memory.",
             memory.state() >= v1::MEMORY_REFUSING);
}

void add_center_metrics(MetricList& list, CenterParts& parts, const Loop& loop) {
  const center::CenterState state = parts.node->state();
  const center::CenterMetrics counts = parts.node->metrics();
  // During replay the counts are old, and Prometheus would treat the drop as a counter reset.
  if (state.serving) parts.ledger_metrics.add(list, state, loop.now());
  list.counter("baton_audit_violations_total", "Violations of guarantees found by the auditor.",
               counts.audit_violations);
  list.counter("baton_ledger_entries_total", "Entries applied, replay included.", counts.entries);
  list.counter("baton_ledger_snapshots_total", "Snapshots written.", counts.snapshots);
  list.gauge("baton_center_leader", "1 if this center leads and serves, else 0.",
             state.serving ? 1 : 0);
  list.gauge("baton_center_term", "The term that this center is in. Each election raises it.",
             state.term.value());
  add_memory_metrics(list, state.memory);
  if (state.serving) {
    add_schedule_metrics(list, state.schedules());
    add_restore_metrics(list, state);
    list.gauge("baton_center_tolerates", "How many more voters may fail.", state.tolerates);
    for (std::size_t i = 0; i < kShardStates.size(); ++i) {
      list.gauge("baton_shards", "Shards, by the state of their copies.",
                 state.shards.by_state.at(i), {{"state", kShardStates.at(i)}});
    }
    list.gauge("baton_shards_moving", "Shards of which a copy is being moved or made.",
               state.shards.moving);
    list.gauge("baton_shards_sharing_zone", "Shards with two copies in the same zone.",
               state.shards.sharing_zone);
    if (const auto began_ms = center::last_backup(state.ledger).began_wall_ms(); began_ms != 0) {
      list.gauge("baton_backup_age_seconds", "Time since the last finished backup began.",
                 std::max(0.0, static_cast<double>(loop.wall_now().ms - began_ms) / 1000));
    }
  }
  if (state.serving || !state.has_rivals) {
    list.histogram("baton_task_wait_seconds", "Time from storing a task to its first claim.",
                   state.times.wait);
    list.histogram("baton_task_run_seconds", "Duration of attempts.", state.times.run);
  }
  list.histogram("baton_sync_seconds", "Time to write and sync one batch.", state.syncs);
}

}  // namespace

Result<RunningNode> open_center(NodeContext context, const center::CenterOptions& options,
                                const std::optional<DoorFlags>& door,
                                std::function<void(const Status&)> on_failed,
                                std::size_t named_queues) {
  const auto owner = std::make_shared<CenterParts>(named_queues);
  CenterParts& parts = *owner;
  center::CenterOptions measured = options;
  measured.memory = {.used = [] { return process_memory(); },
                     .limit = [] { return memory_limit(); },
                     .trim = [] { ::malloc_trim(0); }};
  BATON_ASSIGN_OR_RETURN(
      parts.node, center::CenterNode::open(context, std::move(measured), std::move(on_failed)));
  RunningNode running{.node = owner,
                      .address = parts.node->address(),
                      .drain = [&parts](Closure done) { parts.node->drain(std::move(done)); },
                      .counts = [&parts] { return log_fields(parts.node->metrics()); }};
  running.announce_drain = [&parts] { parts.node->announce_drain(); };
  running.status = [&parts] {
    const center::CenterState state = parts.node->state();
    return status_of(state.serving ? "leader" : "follower", checks_of(state));
  };
  if (!door) return running;
  // A center that lags, or has no quorum, judges by the users that it knows.
  parts.gate.emplace(
      context.loop, context.logger, parts.door_refusals,
      Gate::Catalog{[&parts] { return parts.node->state().ledger.catalog_version(); },
                    [&parts](const std::string& name) {
                      return parts.node->state().ledger.catalog_value(name);
                    },
                    [&parts] {
                      const center::CenterState state = parts.node->state();
                      return !state.serving && !state.following;
                    }},
      Gate::Options{context.transport.protection().auth, door->anonymous});
  NodeBehind behind{
      .role = "center",
      .data = options.data,
      .checks = [&parts] { return checks_of(parts.node->state()); },
      .add_metrics = [&parts,
                      context](MetricList& list) { add_center_metrics(list, parts, context.loop); },
      .gate = *parts.gate,
      .refusals =
          [&parts] {
            AccessCounts all = parts.door_refusals;
            all.denied += parts.node->metrics().access.denied;
            return all;
          }};
  BATON_ASSIGN_OR_RETURN(parts.door,
                         NodeDoor::open(context.logger, *door, std::move(behind), running));
  return running;
}

}  // namespace baton::node
