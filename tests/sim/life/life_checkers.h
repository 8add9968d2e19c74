// The life cycle invariants that hold under any fault: L1 to L20 of docs/internals/simulation.md.
// Each checker has its own file and a test in which it rejects a wrong history.
#pragma once

#include <vector>

#include "common/history/checkers.h"
#include "tests/sim/life/life_tasks.h"

namespace baton::check {

// L1 ordering keys: once a claim of a key is delivered, no operation is accepted on an older claim
// of another task in the series. If A was confirmed before B was requested, A's last claim precedes
// B's first, unless A was redriven. For keyless tasks in an ordered queue this is required only if
// the ledger knew A before B was requested, or A's manager knew that the queue is ordered.
// Otherwise the manager confirms without waiting for the ledger.
std::vector<Violation> check_order_keys(const LifeTasks& tasks);

// L2 idempotency keys: a key of a queue maps to one task with one content. Only different content
// conflicts, and no other task with that key is delivered. This applies until the key may have been
// evicted.
std::vector<Violation> check_idempotency(const LifeTasks& tasks);

// L3 acts: after a confirmed cancel, complete or discard, the task has no current or later claim. A
// task whose completion was confirmed is not cancelled.
std::vector<Violation> check_acts(const LifeTasks& tasks);

// L4 delays: no task is delivered before its start time (within the spread of the daemons' clocks)
// or before its delay ends (regardless of wall clocks).
std::vector<Violation> check_delays(const LifeTasks& tasks);

// L5 families: a child sent with a completion exists if and only if the completion was accepted. An
// ended claim spawns no child. A parent is done when its children have ended, and dead if one
// failed and its policy requires that.
std::vector<Violation> check_families(const LifeTasks& tasks);

// L6 after: no task is claimed before its dependencies have succeeded.
std::vector<Violation> check_after(const LifeTasks& tasks);

// L7 checkpoints: a claim comes with the newest checkpoint that was saved before it.
std::vector<Violation> check_checkpoints(const LifeTasks& tasks);

// L8 pauses: a queue grants nothing between a confirmed pause and a resume.
std::vector<Violation> check_pauses(const LifeTasks& tasks);

// L9 limits: no grant exceeds a confirmed limit on concurrent claims.
std::vector<Violation> check_limits(const LifeTasks& tasks);

// L10 priorities: without ageing, no grant overtakes a task of higher priority that the ledger
// knew, that waited only for its turn, and that was equally reachable (in the same shard, or with
// all shards available throughout).
std::vector<Violation> check_priorities(const LifeTasks& tasks);

// L11 rates: grants in any period stay within the confirmed rate plus the allowed burst.
std::vector<Violation> check_rates(const LifeTasks& tasks);

// L12 purges: a task that was waiting when a purge was requested gets no first grant after the
// purge is confirmed. This applies if the ledger knew the task, or if it was confirmed and all
// shards stayed available. (C1 checks that later tasks survive.)
std::vector<Violation> check_purges(const LifeTasks& tasks);

// L13 fairness: if all shards stayed available, a key with a waiting task is not overtaken by
// another key of its priority more often than their weights allow.
std::vector<Violation> check_fairness(const LifeTasks& tasks);

// L14 told ends: the state reported to a waiting client is final, has a cause, and does not change
// unless a dead task is redriven.
std::vector<Violation> check_told_ends(const LifeTasks& tasks);

// L15 losses: a task that has reached a confirmed expiry limit is not granted again.
std::vector<Violation> check_losses(const LifeTasks& tasks);

// L16 holds: while a queue holds uncertain tasks, a delivered task is delivered again only after a
// nack, a release or an operator's action was requested. A grant that reached no handler is not a
// delivery.
std::vector<Violation> check_holds(const LifeTasks& tasks);

// L17 early ends: a task whose end only a time limit explains (time to live, wait or total timeout,
// its own or its queue's) has existed for that long. The limit starts when the ledger learns of the
// task, and lease time leads world time by at most the center's clock error plus one tick.
std::vector<Violation> check_early_ends(const LifeTasks& tasks);

// L18 attempts: an attempt that timed out had a timeout and lasted that long by the clock of whoever
// ended it.
std::vector<Violation> check_attempts(const LifeTasks& tasks);

// L19 retention: a result is kept until enough later tasks may have ended to reach the queue's
// retention count.
std::vector<Violation> check_retention(const LifeTasks& tasks);

// L20 told tasks: if all shards stayed available, a queue's statistics include every task that a
// client had learned of before the query.
std::vector<Violation> check_told_tasks(const LifeTasks& tasks);

// Runs all the checkers.
std::vector<Violation> check_life(const LifeTasks& tasks);

}  // namespace baton::check
