// The ledger: a deterministic state machine that decides who may work on which task.
//
// apply() takes the committed entries of the log in order and returns their effects. It reads no
// clock or random number and never iterates over an unordered container, so the same entries give
// the same state, effects and state hash on every machine. Not thread-safe.
//
// Invariants (docs/internals/invariants.md): the tokens of a task strictly increase; a task has at most one
// claim and at most one accepted completion; a finished task is never granted again; an expiry
// affects only the current token.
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
#include "center/core/lineage.h"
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

  // Never fails: commands are validated here, and an invalid one is refused in its outcome.
  // REQUIRES: entry.index follows index(), and entry.rules are not older than the previous entry's.
  Effects apply(const Entry& entry);
  // The same, but replaces `effects` and reuses their memory.
  void apply(const Entry& entry, Effects& effects);

  [[nodiscard]] Lsn index() const;
  // The rules of the newest entry, which are the cluster's feature level.
  [[nodiscard]] Rules rules() const;
  [[nodiscard]] ClusterId cluster() const;  // unset before the first TermStart
  [[nodiscard]] Term term() const;          // of the last TermStart
  [[nodiscard]] Generation generation() const;
  [[nodiscard]] const Lineage& lineage() const;
  [[nodiscard]] std::uint64_t state_hash() const;  // a rolling hash of indexes and transitions

  // Returns the center's last monotonic clock reading, or 0 if no entry had one.
  [[nodiscard]] Millis clock() const;
  [[nodiscard]] Uuid boot() const;         // The boot id of the machine with that clock.
  [[nodiscard]] Millis real_time() const;  // At the last entry. Delays are measured in it.
  [[nodiscard]] TickPlan tick_plan() const;
  // Returns true if work is left over, so that the service must propose a Continue.
  [[nodiscard]] bool wants_continue() const;
  // Returns the agent if the heartbeat only says that it is alive, so that a tick can stand for it.
  [[nodiscard]] std::optional<IdleAgent> idle_agent(const SessionHeartbeat& heartbeat) const;

  // Starts a snapshot of the current state. Entries may be applied while it is being read.
  [[nodiscard]] std::unique_ptr<LedgerSnapshot> snapshot() const;
  // Builds a ledger from all pages of a snapshot, in order. Fails with data_loss, naming the first
  // damaged page.
  static Result<Ledger> restore(const std::vector<std::string>& pages);

  // ---- queries (types in views.h); a list returns at most `limit` items ----
  [[nodiscard]] Result<TaskView> find(TaskId task) const;
  // Returns the last task that was given the idempotency key, or none.
  [[nodiscard]] TaskId find_key(std::string_view queue, const Uuid& key_hash) const;
  // Returns the queue's first dead tasks that no worker has been told of. If there are `types`, it skips
  // nearly all tasks of other types. It also skips unavailable shards, because a notice has the payload.
  [[nodiscard]] std::vector<TaskId> death_notices(std::string_view queue,
                                                  const std::vector<std::string>& types,
                                                  std::size_t limit) const;
  [[nodiscard]] bool has_death_notice(TaskId task) const;
  [[nodiscard]] LogView locate_log(const LogRequest& request) const;
  [[nodiscard]] TaskPage list_tasks(std::string_view queue, TaskState state,
                                    const TaskFilter& filter, std::string_view cursor,
                                    std::size_t limit) const;
  // Lists tasks newest first, from all queues if `queue` is empty. No task appears twice, and tasks
  // created after the first page do not appear. A long search ends its page early, even if that is
  // empty. Fails with invalid_argument for a bad cursor. If `sees` is set, it chooses the queues.
  using Sees = std::function<bool(std::string_view queue)>;
  [[nodiscard]] Result<TaskPage> list_newest(std::string_view queue, TaskState state,
                                             const TaskFilter& filter, std::string_view cursor,
                                             std::size_t limit, const Sees& sees = {}) const;
  // Lists those of `filter.tasks` that match, in their order. The other arguments are as above.
  [[nodiscard]] TaskPage list_chosen(std::string_view queue, TaskState state,
                                     const TaskFilter& filter, const Sees& sees = {}) const;
  // Lists consumers by session id. Pages and errors are as for list_newest().
  [[nodiscard]] Result<ConsumerPage> list_consumers(std::string_view cursor, std::size_t limit,
                                                    const Sees& sees = {}) const;
  // Lists agents by name, also offline ones. If `name` is not empty, lists only that one.
  [[nodiscard]] ConsumerPage list_agents(std::string_view name, std::string_view cursor,
                                         std::size_t limit, const Sees& sees = {}) const;
  [[nodiscard]] QueuePage list_queues(std::string_view prefix, std::string_view cursor,
                                      std::size_t limit) const;
  // Fails with not_found unless the queue has had tasks, has waiting lines or was configured.
  [[nodiscard]] Result<QueueDetailView> find_queue(std::string_view name) const;
  // Returns the ready tasks that must leave the queue so that at most so many tasks and payload bytes
  // are ready: by priority and then by age, and up to kBatchItemsMax of them.
  [[nodiscard]] std::vector<TaskId> find_surplus(std::string_view name, std::uint64_t tasks_max,
                                                 std::uint64_t bytes_max) const;
  // Lists the rules that managers enforce, for the queues that have any.
  [[nodiscard]] RulePage list_rules(std::string_view cursor, std::size_t limit) const;
  [[nodiscard]] CatalogVersion catalog_version() const;  // of its last write, or 0
  // Returns null if there is no such item. Valid until the next apply().
  [[nodiscard]] const std::string* catalog_value(const std::string& name) const;
  // Returns zeros for an item or a queue that does not exist.
  [[nodiscard]] PositionView position_of(const std::string& item, std::string_view queue) const;
  // Returns the task that holds the ordering key, if any.
  [[nodiscard]] TaskId holder_of(std::string_view queue, const std::string& order_key) const;
  // Lists items by name. The page ends with the one that makes it about `bytes` long.
  [[nodiscard]] CatalogPage list_catalog(const std::string& cursor, std::size_t bytes) const;
  // Explains the task's state in a sentence, as of `later` after the last entry. Fails like find().
  // If `sees` is set, it tells nothing of other queues' tasks and agents.
  [[nodiscard]] Result<Explanation> explain(TaskId task, Millis later = Millis(0),
                                            const Sees& sees = {}) const;
  [[nodiscard]] std::vector<ManagerView> managers(bool removed_too = false) const;
  [[nodiscard]] std::uint32_t replicas() const;  // the copies that a shard is to have
  [[nodiscard]] Millis repair_after() const;     // 0 if repair is off
  [[nodiscard]] std::uint64_t finished_max() const;
  [[nodiscard]] std::uint64_t finished_kept() const;  // the rows that count towards that limit
  [[nodiscard]] std::uint64_t rows() const;           // of tasks in any state
  [[nodiscard]] std::vector<PlacedShard> placed_shards()
      const;  // also removed ones and topics', in order
  [[nodiscard]] std::optional<ManagerView> find_manager(Incarnation incarnation) const;
  // Returns the incarnations of the managers that are up.
  [[nodiscard]] std::vector<Incarnation> online() const;
  [[nodiscard]] bool is_online(Incarnation incarnation) const;
  // Returns the first offset of the shard that the ledger does not know.
  [[nodiscard]] Offset created_hi(ShardId shard) const;
  // Returns true if the task's shard was sealed without its payload.
  [[nodiscard]] bool is_missing(TaskId task) const;
  [[nodiscard]] LedgerTotals totals() const;
  [[nodiscard]] SharedUse shared_use() const;
  [[nodiscard]] std::size_t count_queues() const;  // those that are listed; scans all queues
  // Returns true if a consumer of the queue holds a claim, of any queue. May scan all lines.
  [[nodiscard]] bool has_working_consumer(QueueId queue) const;
  // Returns true if a known task is ready, and held back by the rate of its fairness key or by a
  // rate of its queue whose period is over a second.
  [[nodiscard]] bool waits_for_rate(TaskId task) const;
  [[nodiscard]] bool knows_queue_name(std::string_view name) const;
  // Returns the task that a new task with these options would replace, if any.
  [[nodiscard]] TaskId find_replaceable(std::string_view queue, const TaskOptions& latest) const;
  // Returns true if no room can be made for another idempotency key. May scan all queues.
  [[nodiscard]] bool are_keys_used_up() const;
  [[nodiscard]] StuckTotals stuck_totals() const;
  [[nodiscard]] OutcomeTotals outcome_totals() const;
  [[nodiscard]] ConsumerTotals consumer_totals() const;              // scans all sessions
  [[nodiscard]] std::uint64_t count_agents(AgentState state) const;  // scans all agents
  [[nodiscard]] LedgerTimes times() const;
  // Returns the wall time of the last entry, extrapolated from the last tick; 0 before any tick.
  [[nodiscard]] WallTime entry_time() const;
  // Returns the time of the last entry's events. That is entry_time(), except that from Rules::k8
  // on it stands still while entry_time() is up to a minute behind it.
  [[nodiscard]] WallTime event_time() const;
  // Also works for a removed queue; empty for an unknown id. Valid until the next apply().
  [[nodiscard]] std::string_view queue_name(QueueId queue) const;
  // Returns the load of a queue, or for an unset id of the cluster; nothing if there is no such queue.
  [[nodiscard]] std::optional<QueueLoad> load_of(QueueId queue) const;
  // Returns an unset id if the task is forgotten or unknown.
  [[nodiscard]] QueueId queue_of(TaskId task) const;
  // Returns an unset id unless the session is the user's, and holds this claim.
  [[nodiscard]] QueueId queue_of(const std::string& user, const SessionId& session,
                                 Token token) const;
  [[nodiscard]] SessionName session_name(const SessionId& session) const;
  // Visits, in no particular order, every task that has a row or is delayed, blocked or pending.
  // `acked` is true for a parent that was acked.
  using VisitRow = std::function<void(TaskId, TaskState, Token, bool acked)>;
  void visit_rows(const VisitRow& visit) const;
  // Looks at `limit` tasks from `from` on, and visits those with a type. Returns the next, if any.
  using VisitTyped = std::function<void(TaskId, QueueId, TaskState, std::string_view type)>;
  [[nodiscard]] TaskId visit_typed(TaskId from, std::size_t limit, const VisitTyped& visit) const;
  // Visits the queue of each line and claim (`open`) and of the last poll of each consumer but agents.
  using VisitServed = std::function<void(const SessionId&, std::string_view queue, bool open)>;
  void visit_served(const VisitServed& visit) const;
  [[nodiscard]] std::string_view user_of(const SessionId& session) const;  // It must be known.
  [[nodiscard]] Millis age_of(TaskId task) const;  // REQUIRES: queue_of(task) is set.
  // Looks at a few hundred tasks of the shard from `from` on, and adds those that have a row to
  // `found`. Returns where to continue, or an unset offset at the end of the shard.
  [[nodiscard]] Offset find_rows(ShardId shard, Offset from, std::vector<TaskId>& found) const;
  // Visits the ready tasks from which QueueView::oldest_ready is taken, with their ages.
  using VisitReady = std::function<void(TaskId, Millis age)>;
  void visit_oldest_ready(QueueId queue, const VisitReady& visit) const;
  [[nodiscard]] std::vector<ShardId> shards() const;  // also removed ones, in order
  // Returns the name of the shard's manager, even a removed one; empty if there is no such shard.
  [[nodiscard]] std::string manager_of(ShardId shard) const;

  // Returns the session's credit and its claims above `last_number`, for a manager that has
  // reconnected and may have missed grants.
  [[nodiscard]] SessionView resync(SessionId session, ConnEpoch conn_epoch, Incarnation manager,
                                   GrantNumber last_number) const;
  // Returns the parts of the task's checkpoint in order: its pieces, or the whole as one, or none.
  [[nodiscard]] std::vector<Piece> checkpoint_pieces(TaskId task) const;
  // Returns what a workflow's worker reads, as of `later` after the last entry. REQUIRES: find() finds the task.
  [[nodiscard]] WorkflowInfo workflow(TaskId task, Millis later) const;
  // Returns the queue that remembers an idempotency key of the task, even of a forgotten one.
  [[nodiscard]] QueueId queue_of_key(TaskId task) const;
  // Decides whether a manager must keep a result, a checkpoint or a chunk of a log.
  [[nodiscard]] SettleVerdict settle(TaskId task, Token token, RecordKind kind, ShardId shard,
                                     Lsn lsn) const;
  // Returns the size of a record. REQUIRES: settle() says to keep it.
  [[nodiscard]] std::uint64_t record_bytes(TaskId task, RecordKind kind, ShardId shard,
                                           Lsn lsn) const;
  // Returns the offsets in [from, to) whose payloads are still needed. The caller must also keep
  // everything at or above created_hi.
  [[nodiscard]] LiveOffsets live(ShardId shard, Offset from, Offset to) const;

 private:
  std::unique_ptr<Tables> tables_;
};

}  // namespace baton::center
