// Enums shared by the ledger, the managers and client programs. The values match proto/, and 0 is
// never valid.
#pragma once

#include <cstdint>

#ifndef BATON_WITHOUT_INNER_NAMES  // see common/base/status.h
#include "common/base/ledger_enums.h"
#endif

namespace baton {

// What an operator may do with a task.
enum class TaskAction : std::uint8_t {
  kCancel = 1,          // cancels a waiting, claimed, held or blocked task
  kRedrive = 2,         // makes a dead task ready again and resets its attempts
  kDiscard = 3,         // permanently removes a dead or quarantined task
  kResume = 4,          // makes a held task ready, or ignores the failed task that blocks it
  kComplete = 5,        // marks a held task, or an acked one that waits for its children, as done
  kKill = 6,            // marks a held, blocked, ready or delayed task as dead
  kMigrate = 7,         // Asks the agent that runs the task to hand it over.
  kMigrateNow = 8,      // Ends the claim and continues elsewhere from the last checkpoint.
  kRunNow = 9,          // Ends the delay or backoff of a delayed task.
  kSignal = 10,         // Sends a signal to a task that may still run.
  kForceRedrive = 11,   // Like kRedrive, but also for a task that a newer one has overtaken.
  kMessage = 12,        // Adds a message to the inbox of a task that may still run.
  kRequestCancel = 13,  // Asks a workflow to clean up and end.
};

constexpr bool is_redrive(TaskAction action) {
  return action == TaskAction::kRedrive || action == TaskAction::kForceRedrive;
}

// Returns the action with which an operator insists. Only a redrive has one.
constexpr TaskAction forced_if(bool force, TaskAction action) {
  return force && action == TaskAction::kRedrive ? TaskAction::kForceRedrive : action;
}

constexpr bool is_migration(TaskAction action) {
  return action == TaskAction::kMigrate || action == TaskAction::kMigrateNow;
}

// Why a claim was taken away from its session.
enum class LostCause : std::uint8_t {
  kCancelled = 1,
  kLease = 2,     // the lease or the attempt timeout expired
  kTimeout = 3,   // the task's total timeout expired
  kDecided = 4,   // an operator or a parent ended it
  kMigrated = 5,  // An operator migrated the task without waiting for its holder.
};

}  // namespace baton
