// The ledger: who may work on what. A deterministic state machine.
//
// apply() takes the committed entries of the log in order and returns what to tell whom. It reads
// no clock, no random number and iterates over nothing unordered: the same entries give the same
// state, the same effects and the same state hash on every machine. One thread at a time.
//
// Invariants (docs/guarantees.md): I3 tokens of a task strictly grow; I4 at most one claim per
// task; I6 at most one accepted completion per task; I7 a finished task is never granted again; I8
// an expiry counts only for the current token.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/core/ledger_snapshot.h"
#include "center/core/views.h"
#include "common/base/limits.h"
#include "common/base/record_kind.h"

namespace baton::center {

struct Tables;

class Ledger {
 public:
  Ledger();
  ~Ledger();
  Ledger(Ledger&&) noexcept;
  Ledger& operator=(Ledger&&) noexcept;

  // REQUIRES: entry.index is the one after index(), and entry.rules are none older than those of
  // the entry before. Values in it are from the wire: they are
  // checked here, and what is wrong is refused in its outcome. Never fails otherwise.
  Effects apply(const Entry& entry);

  [[nodiscard]] Lsn index() const;
  [[nodiscard]] ClusterId cluster() const;  // none before the first TermStart
  [[nodiscard]] Generation generation() const;
  [[nodiscard]] std::uint64_t state_hash() const;  // rolling over (index, transitions)

  // What the clock that entries are timed by said in the last one; 0: none has said so yet.
  [[nodiscard]] Millis clock() const;
  [[nodiscard]] TickPlan tick_plan() const;
  // True when bounded work was left over: the service proposes Continue.
  [[nodiscard]] bool wants_continue() const;

  // Starts a snapshot of the current state. The ledger may be applied to while it is read.
  [[nodiscard]] std::unique_ptr<LedgerSnapshot> snapshot() const;
  // Builds a ledger from all pages of a snapshot, in order. data_loss names the first page that is
  // wrong.
  static Result<Ledger> restore(const std::vector<std::string>& pages);

  // ---- looking: views.h has the types. All are bounded by `limit`. ----
  [[nodiscard]] Result<TaskView> find(TaskId task) const;
  [[nodiscard]] TaskPage list_tasks(std::string_view queue, TaskState state,
                                    const TaskFilter& filter, std::string_view cursor,
                                    std::size_t limit) const;
  // The newest first, of all queues when `queue` is empty. A task is on one page only, and those
  // that came after the first page on none. A page may be short, or empty, and have a next one.
  // invalid_argument: the cursor is not of such a list.
  [[nodiscard]] Result<TaskPage> list_newest(std::string_view queue, TaskState state,
                                             const TaskFilter& filter, std::string_view cursor,
                                             std::size_t limit) const;
  // In the order of their ids. Pages and errors as above.
  [[nodiscard]] Result<ConsumerPage> list_consumers(std::string_view cursor,
                                                    std::size_t limit) const;
  [[nodiscard]] QueuePage list_queues(std::string_view prefix, std::string_view cursor,
                                      std::size_t limit) const;
  // not_found: nobody ever produced to it, waits for it or set it.
  [[nodiscard]] Result<QueueDetailView> find_queue(std::string_view name) const;
  // What managers must know of queues, of those where there is something to know.
  [[nodiscard]] RulePage list_rules(std::string_view cursor, std::size_t limit) const;
  // Why the task is where it is, in a sentence, so long after the last entry. Errors: those of find().
  [[nodiscard]] Result<Explanation> explain(TaskId task, Millis later = Millis(0)) const;
  [[nodiscard]] std::vector<ManagerView> managers() const;
  [[nodiscard]] std::optional<ManagerView> find_manager(Incarnation incarnation) const;
  // The lives of managers that are up, and whether one is.
  [[nodiscard]] std::vector<Incarnation> online() const;
  [[nodiscard]] bool is_online(Incarnation incarnation) const;
  // The first offset of the shard that the ledger does not know.
  [[nodiscard]] Offset created_hi(ShardId shard) const;
  [[nodiscard]] LedgerTotals totals() const;
  [[nodiscard]] StuckTotals stuck_totals() const;
  [[nodiscard]] OutcomeTotals outcome_totals() const;
  [[nodiscard]] ConsumerTotals consumer_totals() const;  // looks at every session
  [[nodiscard]] LedgerTimes times() const;
  // When the last entry was made: the last wall reading and the real time since. 0 before any tick.
  [[nodiscard]] WallTime entry_time() const;
  // Also of a queue that was removed; empty for none. Valid until the next apply().
  [[nodiscard]] std::string_view queue_name(QueueId queue) const;
  [[nodiscard]] SessionName session_name(const SessionId& session) const;
  // Every task that is claimed, waits for a time, was tried before or is kept after its end, in no
  // order that means anything. Plain ones (ready and never tried, quarantined before that) are not
  // among them. `acked`: its own work is done.
  using VisitRow = std::function<void(TaskId, TaskState, Token, bool acked)>;
  void visit_rows(const VisitRow& visit) const;
  // Whose shard it is, also of a manager that was removed; empty when there is no such shard.
  [[nodiscard]] std::string manager_of(ShardId shard) const;

  // For a manager that reconnected (R10): the session's claims above `last_number`, and where it
  // stands.
  [[nodiscard]] SessionView resync(SessionId session, ConnEpoch conn_epoch, Incarnation manager,
                                   GrantNumber last_number) const;
  // Whether a result record must be kept (R16).
  [[nodiscard]] SettleVerdict settle(TaskId task, Token token, RecordKind kind, ShardId shard,
                                     Lsn lsn) const;
  // The live offsets of [from, to) of a shard as runs; at or above created_hi everything counts as
  // live.
  [[nodiscard]] LiveOffsets live(ShardId shard, Offset from, Offset to) const;

 private:
  std::unique_ptr<Tables> tables_;
};

}  // namespace baton::center
