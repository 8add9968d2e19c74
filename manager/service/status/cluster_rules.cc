// Warnings about the cluster as a whole: what it refuses or may have lost, and the work on it that is unfinished.

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>

#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

// As in the alert BatonBackupOld.
constexpr Duration kBackupOld = std::chrono::hours(30);

bool is_well(const v1::ManagerInfo& manager) {
  return manager.up() && manager.health().ByteSizeLong() == 0;
}

bool is_draining_itself(const Facts& facts) {
  return std::ranges::any_of(facts.managers, [&](const v1::ManagerInfo& manager) {
    return manager.name() == facts.own.name && manager.drain() != v1::DRAIN_NONE;
  });
}

bool is_memory_full(const Facts& facts) {
  return facts.center.memory().state() >= v1::MEMORY_REFUSING;
}

bool waits_to_lead(const Facts& facts, const v1::ManagerInfo& manager) {
  return is_well(manager) && manager.drain() == v1::DRAIN_NONE &&
         std::ranges::any_of(facts.shards, [&](const v1::ShardInfo& shard) {
           return shard.owner() == manager.name() && !shard.sealed() && !shard.leader().empty() &&
                  shard.leader() != manager.name();
         });
}

// Moves run one at a time, so a drain also advances while another manager's shard has its turn.
bool is_any_moving(const Facts& facts) {
  return std::ranges::any_of(facts.shards, [&](const v1::ShardInfo& shard) {
    const auto to = std::ranges::find(facts.managers, shard.moving_to(), &v1::ManagerInfo::name);
    return shard.state() != v1::SHARD_UNAVAILABLE && to != facts.managers.end() && is_well(*to);
  });
}

void warn_of_moves(const Facts& facts, Findings& found) {
  for (const v1::ManagerInfo& manager : facts.managers) {
    const std::string& name = manager.name();
    if (waits_to_lead(facts, manager)) {
      found
          .add("waits_to_lead",
               "Manager " + name + " stores no new tasks until it leads its shard again.")
          .advice("After a full or slow disk, that takes a minute.")
          .fact("manager", name);
    } else if (manager.drain() == v1::DRAIN_DRAINED) {
      found.add("manager_drained", "Manager " + name + " is drained.")
          .advice("It holds no data any more. Remove it with “baton manager remove”.")
          .fact("manager", name);
    } else if (manager.drain() == v1::DRAIN_DRAINING) {
      const bool waits = !is_any_moving(facts);
      found.add("manager_draining", "Manager " + name + " is being drained.")
          .advice(waits
                      ? "The drain is waiting. “baton manager drain " + name + " --wait” says why."
                      : "It takes no new tasks, and its data is moving to the other managers.")
          .fact("manager", name)
          .flag("waits", waits);
    }
  }
}

void warn_of_refusals(const Facts& facts, Findings& found) {
  if (const std::string& why = facts.center.memory().explanation(); !why.empty()) {
    Finding& finding =
        is_memory_full(facts)
            ? found.add("memory_full", "New tasks are refused until a center has memory for them.")
            : found.add("memory_filling",
                        "A center is running out of memory, so new tasks may soon be refused.");
    finding.advice(why).fact("center", facts.center.memory().center());
  }
  if (refuses_tasks(facts)) {
    const bool drains = is_draining_itself(facts);
    found.add("sends_refused", "Manager " + facts.own.name + " takes no new tasks.")
        .advice(drains ? "It has been told to drain, and cannot pass tasks to another manager. "
                         "Check the other managers, or run “baton manager drain " +
                             facts.own.name + " --cancel”."
                       : "It cannot store results either. Check that its disk has space and that "
                         "the other managers run. Its shard needs two of three copies, or all "
                         "three at the first start. Its disk may also be slow, or was full or slow "
                         "within the last minute. See: baton manager ls")
        .fact("manager", facts.own.name)
        .flag("draining", drains);
  }
  // With one copy, a shard is unavailable when its manager is away, which has a warning of its own.
  if (const std::uint64_t count = facts.center.shards_unavailable();
      count != 0 && facts.has_copies()) {
    found
        .add("shards_unavailable",
             counted(count, "shard has", "shards have") + " no majority of copies.")
        .advice(
            "Such a shard accepts no new tasks, and its stored tasks may have to wait. Start the "
            "missing managers. If one is gone for good and another is doubtful, restart that one "
            "with --trust-tail: what only the lost machine had is lost. If two disks are lost, "
            "read the runbook before you run: baton shard recover SHARD")
        .fact("count", count);
  }
}

void warn_of_restore(const v1::CenterInfo& center, Findings& found) {
  const auto add = [&](Kind kind, const std::string& what, std::uint64_t now, std::uint64_t missing,
                       const char* advice) {
    if (missing == 0) return;
    found
        .add(kind, "Since the restore, " + what + " than at the backup: " + number_text(now) +
                       " instead of " + number_text(now + missing) + '.')
        .advice(advice)
        .fact("count", now)
        .fact("wanted", now + missing);
  };
  add("missing_copies", "each payload has fewer copies", center.replicas(), center.missing_copies(),
      "The loss of one disk would lose tasks. Ask for three copies: baton center set --replicas 3");
  add("missing_centers", "fewer centers vote", center.voters(), center.missing_centers(),
      "Add the other centers: baton center add NAME HOST:PORT");
  if (!center.restore_hold()) return;
  found.add("restore_hold", "Schedules and the retention of topics are on hold since the restore.")
      .advice(
          "No schedule creates a task, and no topic deletes an event. End the hold: baton backup "
          "release");
}

void warn_of_losses(const Facts& facts, Findings& found) {
  if (const std::uint64_t count = facts.center.audit_violations(); count != 0) {
    found.add("audit_violation", "The audit found " + counted(count, "violation.", "violations."))
        .advice(
            "Baton may have broken a guarantee. Keep a copy of the center's data directory, and "
            "report the bug.")
        .fact("count", count);
  }
  if (const std::uint64_t count = facts.own.dropped_writes; count != 0 && facts.sees_all) {
    found
        .add("write_dropped", "Manager " + facts.own.name + " dropped " +
                                  counted(count, "unfinished write", "unfinished writes") +
                                  " at a start.")
        .advice(
            "Confirmed tasks may be lost. Inspect the files in dropped/ in the manager's data "
            "directory, then remove them.")
        .fact("manager", facts.own.name)
        .fact("count", count);
  }
  const std::int64_t backup = facts.center.last_backup_wall_ms();
  if (backup != 0 && facts.since(backup) > kBackupOld) {
    found.add("backup_old", "The last backup is " + age_text(facts.since(backup)) + " old.")
        .advice("Check the job that takes the backups.")
        .seconds("seconds", facts.since(backup));
  }
}

}  // namespace

// A full disk with one copy, and a center's full memory, have warnings of their own.
bool refuses_tasks(const Facts& facts) {
  return facts.own.refuses_tasks &&
         (is_draining_itself(facts) || (facts.has_copies() && !is_memory_full(facts)));
}

void warn_of_cluster(const Facts& facts, Findings& found) {
  warn_of_moves(facts, found);
  warn_of_refusals(facts, found);
  warn_of_restore(facts.center, found);
  warn_of_losses(facts, found);
  if (facts.center.feature_level() == facts.center.feature_level_max()) return;
  found.add("upgrade_unfinished", "The upgrade is not finished.")
      .advice(
          "The newest features are off. When you are sure that you will not roll back, run: baton "
          "center finalize");
}

}  // namespace baton::manager::warnings
