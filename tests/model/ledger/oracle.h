// Oracle: a slow but obviously correct ledger to compare the real one with.
//
// It uses plain maps and linear searches, and has no pages, runs or snapshots. It shares only the
// command and effect types with the real ledger. `Mistake` plants a fault, to prove that the
// comparison or the invariants would detect it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "center/core/ledger.h"
#include "tests/model/ledger/oracle_state.h"

namespace baton::center::model {

enum class Mistake {
  kNone,
  kNoFencing,          // an ack is accepted whatever its token
  kAnySession,         // an ack is accepted from any session
  kCreditAdds,         // credit is added instead of taken as a maximum
  kOldCredit,          // attach keeps the previous connection's credit
  kRepeatAnticipates,  // a repeated operation asks for a next task again
  kRunsTwice,          // a repeated operation is executed again
  kKeepsClaims,        // attach keeps claims that the client never received
  kGap,                // created beyond created_hi is accepted
  kAnyEpoch,           // created of an old epoch is accepted
  kNoDedup,            // a producer's number may name two tasks
  kForgetsMoved,       // moved numbers are forgotten like plain ones
  kNoCap,              // a lease ends without the tick cap
  kNoGrace,            // leases end right after a term start
  kDeadLife,           // batches of an old incarnation are accepted
  kOfflineGrants,      // tasks of offline shards are granted
  kExpiryCounts,       // an expiry counts as a failure
  kNoTurns,            // a task takes the first line, whoever was served last
  kNoAgeing,           // a lower priority never has its turn
  kEarly,              // a delayed task is ready at once
  kImmortal,           // the time to live is ignored
  kWaitsForEver,       // the wait timeout is ignored
  kTotalIsForgotten,   // the total timeout is ignored
  kRenewsForEver,      // heartbeats go past the attempt timeout
  kQueueAttempts,      // a task's own number of attempts is ignored
  kNackIsNack,         // a nack's own delay is ignored
  kDoubledBackoff,     // the backoff doubles regardless of the queue's factor
  kKeysForEver,        // an idempotency key is remembered for longer than its window
  kKeysWithoutLimit,   // key_count is ignored
  kAnyContent,         // the same key with other content is a duplicate
  kTwoHolders,         // a task runs beside the holder of its ordering key
  kBackoffFreesKey,    // a task that backs off gives its ordering key up
  kDeadHoldsNothing,   // on_dead=hold is ignored
  kNoShares,           // fairness keys are ignored
  kNoWeights,          // all fairness keys have the same weight
  kKeyWithoutLimit,    // max_per_fair_key is ignored
  kPauseLeaks,         // a paused queue grants to lines that wait for one task
  kPauseForEver,       // a pause does not end at its time
  kNoFlightLimit,      // max_in_flight is ignored
  kNoRate,             // max_rate is ignored
  kNoShareOfLines,     // the weights of queues are ignored
  kLendsTooMuch,       // capacity lent to one manager is lent again
  kCancelLeavesClaim,  // a claimed task cannot be cancelled
  kRedriveRemembers,   // a redriven task keeps its attempts
  kPurgesHeld,         // a purge also cancels held tasks
  kNeverHolds,         // on_uncertain=hold is ignored
  kKeepsAll,           // finished rows are kept beyond keep_count
  kKeepsLong,          // finished rows are kept beyond keep_age
  kChildrenSeen,       // a pending child starts at once
  kOrphansLive,        // a pending child starts although the claim was not acked
  kParentHurries,      // a parent is done with its ack
  kPolicyOfTask,       // an ack's policy is ignored
  kAfterAny,           // a task that runs after several begins after the first
  kFailureIsEnd,       // a failed dependency counts as done, whatever the policy
  kAnyParent,          // a child may be spawned under a claim that is over
  kCheckpointOfClaim,  // a checkpoint is forgotten with its claim
  kProgressOfClaim,    // progress is forgotten with its claim
  kComesBackTooLate,   // a returned task runs again although its time is over
  kAwayIsNothing,      // delays stand still during an outage of the center
  kNewBootIsNothing,   // the same, but only if the machine rebooted
  kDelayByLease,       // delays and pauses stand still while nothing ticks
  kFailuresKeepKeys,   // failed_keys=free is ignored
  kKeepsQuarantined,   // a quarantined task cannot be discarded
  kBackoffIsBinding,   // run-now ends a delay, but no backoff
  kQueueRemembers,     // a recreated queue has the settings of the removed one
  kBearersAlone,       // a bearer session acts on its own claims only
  kBearersTakeAll,     // a bearer session may act on ordinary sessions' claims
  kBearerGivesBack,    // a bearer's attach returns its claims
  kStartsAgain,        // every renewal is a start
  kEndsAtLimit,        // the grace of a renewal is ignored
  kNoTotalAttempts,    // max_total_attempts is ignored
  kFeedsOverloaded,    // overloaded and draining agents get tasks
  kKeepsNoSlot,        // the target of a migration is filled up with other tasks
  kMoveExpires,        // a migration counts as an expiry
  kMoveNeverHolds,     // a forced migration ignores on_uncertain=hold
  kFlaps,              // a task that has just migrated is sent on at once
  // The next seven are for routing_model_test.cc and runs_model_test.cc.
  kAnyType,      // an agent gets tasks of any type
  kAnyLabels,    // an agent gets tasks whose labels it lacks
  kNoRandom,     // the strategy random is round-robin
  kNoLeastLoad,  // the strategy least-load is round-robin
  kNoRuns,       // consumers always take turns task by task
  kNoPayback,    // a lane overtakes again as soon as it has repaid once
  kNoLocality,   // a line takes the oldest task, wherever it is
  // The rest need Generator::use_workflows().
  kLateSaveWins,        // the numbers of saves are ignored
  kStepKeepsFailures,   // a step does not reset the failures
  kSuspendIsMortal,     // the time to live goes on after a suspend
  kSuspendFreesKey,     // a suspended task gives its ordering key up
  kRedriveWakes,        // a task that died while suspended does not go on waiting
  kChildrenWakeNobody,  // the end of its children does not wake a parent
  kAwaitedChildFails,   // an awaited child's failure fails its parent
  kStepKeepsChildren,   // awaited children are kept until their parent ends
  kLostStepsRestart,    // a task whose steps are lost starts over
  kLastSignalWins,      // a second signal of a name replaces the first
  kAnySignalWakes,      // a signal of another name ends the wait
  kReplacesBegun,       // a task that was claimed is replaced when it waits again
  kMaxDelayRestarts,    // max_delay counts from the newest task
  kIdleKeyForgets,      // a fairness key's rate is forgotten with its last task
  // These need Generator::use_retention().
  kHolderExpires,      // a dead task expires although it holds its ordering key
  kChildExpires,       // a dead task expires although its parent is unfinished
  kDependencyExpires,  // a dead task expires although another waits to run after it
  // These need Generator::use_inboxes().
  kAnyKeep,               // a save may keep more pieces than there are
  kIdEndsWithTask,        // a repeated message is refused once its task has ended
  kEndlessInbox,          // an inbox is never full
  kEndedTaskKeepsKey,     // a refused message with `starts` does not free the key
  kAckIgnoresStart,       // an ack completes a task that has an unread message with `starts`
  kNewsWakesNobody,       // news do not end a wait for them
  kCancelSparesChildren,  // a request to cancel is not passed on
};

std::set<std::string> in_lower_case(const std::vector<std::string>& words);
inline Status conflict() { return {ErrorCode::kConflict, ""}; }
inline Status not_found() { return {ErrorCode::kNotFound, ""}; }

class Oracle {
 public:
  explicit Oracle(Mistake mistake = Mistake::kNone) : mistake_(mistake) {}

  Effects apply(const Entry& entry);

  // ---- read by the generator and the comparison ----
  std::map<TaskId, OracleTask> tasks;  // every task ever reported
  std::set<TaskId> workflows;          // those that ever had a piece, a signal or other news
  std::map<ShardId, OracleShard> shards;
  std::map<std::string, OracleManager> managers;  // removed ones under "removed:<name>:<n>"
  std::map<SessionId, OracleSession> sessions;
  std::map<std::string, SessionId> agents;
  std::map<std::string, CatalogItem> catalog;
  std::map<std::string, PositionView> positions;  // of the same items; only `position` and `lost`
  std::map<ProducerId, OracleProducer> producers;
  std::vector<std::string> queues;  // indexed by id - 1; removed queues get an invalid name
  std::map<std::string, OracleQueue> of_queue;
  std::int64_t now = 0;   // lease time
  std::int64_t real = 0;  // real time
  std::int64_t led = 0;   // real time without outages of the center
  std::int64_t calendar = 0;
  // Converts real time to calendar time.
  [[nodiscard]] std::int64_t calendar_at(std::int64_t at) const { return calendar + at - wall_at_; }
  std::uint64_t superseded = 0;  // operations executed and refused for their token
  std::uint32_t generation = 1;
  std::uint32_t replicas = 1;
  Millis repair_after{0};
  std::uint64_t finished_max = 1'000'000;
  [[nodiscard]] std::uint64_t finished_kept() const;
  [[nodiscard]] std::pair<Millis, client::ResultsLimit> results_reach(
      const std::string& queue) const;
  [[nodiscard]] std::uint32_t first_shard() const {
    return generation == 1 ? 1 : 14'000 + 1000 * (generation - 2);
  }
  [[nodiscard]] std::uint32_t last_shard() const {
    return shards.empty() ? 0 : shards.rbegin()->first.value();
  }

  [[nodiscard]] bool is_online(const std::string& manager) const;
  [[nodiscard]] bool is_placeholder(const OracleShard& shard) const;
  [[nodiscard]] bool is_drained(const OracleManager& manager) const;
  // Returns the visible state, in which a forgotten task is done.
  [[nodiscard]] TaskState seen(TaskId task) const;
  [[nodiscard]] std::uint64_t count(const std::string& queue, TaskState state) const;
  [[nodiscard]] std::uint64_t bytes_of(const std::string& queue) const;
  [[nodiscard]] std::uint64_t finished_bytes(const OracleTask& task) const;
  [[nodiscard]] std::vector<TaskId> children_of(TaskId parent) const;
  [[nodiscard]] std::vector<TaskId> claims_of(const SessionId& id) const;  // oldest first
  [[nodiscard]] std::int64_t waiting_end(const OracleTask& task) const;
  [[nodiscard]] FailurePolicy policy_of(const OracleTask& parent) const;
  [[nodiscard]] std::size_t children_with(TaskId parent, Bond bond) const;
  [[nodiscard]] std::size_t children_pending(TaskId parent) const;
  [[nodiscard]] QueueRule rule_of(const std::string& queue) const;
  // Returns true if the queue exists and can be removed.
  [[nodiscard]] bool is_unused(const std::string& queue) const;
  [[nodiscard]] bool since(Rules rules) const { return rules_ >= rules; }

 private:
  bool has(Mistake mistake) const { return mistake_ == mistake; }
  BatchEffects apply_batch(const Batch& batch);
  Outcome apply_command(const std::string& from, const Command& command);
  // The managers (with an unset session) and consumers that are present.
  using Present = std::set<std::pair<std::string, SessionId>>;
  [[nodiscard]] Present present() const;
  void tell_presence();
  void name_transitions(std::size_t from);
  OracleQueue& queue_of(const OracleTask& task) { return of_queue[task.queue]; }

  // oracle_members.cc
  EnrollOutcome enroll(const Enroll& c);
  RegisterOutcome register_shard(const Register& c);
  RegisterResult judge(const OracleShard& shard, const Register& c) const;
  Status shard_offline(const ShardOffline& c);
  Status seal(const std::string& from, const Seal& c);
  void seal_at(ShardId id, std::uint64_t end);
  void drop(ShardId id);
  void restore(Generation next);
  Status remove(const Remove& c);
  Status report(const Report& c);
  Status quarantine(const std::string& from, const Quarantine& c);
  void quarantine(TaskId id, Cause cause);
  void caught_up(OracleShard& shard);
  [[nodiscard]] static bool all_reported(const OracleShard& shard);
  void sweep();
  void void_credit(const std::string& manager, bool end_lines);
  void offer_shards(const std::string& manager);
  void offer_shard(ShardId shard);
  [[nodiscard]] bool available(const OracleShard& shard) const;
  [[nodiscard]] bool is_missing(TaskId id) const;

  // oracle_copies.cc
  [[nodiscard]] std::string manager_with(StoreId store) const;
  Status write_catalog(const WriteCatalog& c);
  bool follow(const Mark& mark, std::uint64_t lost = 0);
  Status set_replicas(const SetReplicas& c);
  Status place_copy(const PlaceCopy& c);
  Status set_manager(const SetManager& c);
  void close_shard(ShardId id);
  Status recover_shard(const RecoverShard& c);
  CreatedOutcome lead(const std::string& from, const Lead& c);
  void adopt(const std::string& from, const Lead& c);
  ErrorCode judge(const std::string& from, const Lead& c, bool adopts);
  void begin_term(const Lead& c);

  // oracle_produce.cc
  CreatedOutcome created(const std::string& from, const Created& c);
  // One task of a run, at the end of its shard.
  struct Arrival {
    const CreatedRun& run;
    std::uint32_t i = 0;
    TaskId task;
  };
  void admit(const Arrival& arrival, const std::string& manager);
  void append(const Arrival& arrival);
  void append_void(const Arrival& arrival, Cause cause);
  void append_task(const Arrival& arrival, const std::string& manager);
  void begin(TaskId id);
  void see_producer(ProducerId id, std::uint64_t resolved_below);
  bool admit_plain(const CreatedRun& run, std::uint64_t seq, TaskId task);
  std::optional<Winner> known_number(const Arrival& arrival);
  void admit_number(const Arrival& arrival, TaskId task);
  void add_places(OracleNumber& number, const CreatedRun& run, std::uint64_t seq);
  void linger(OracleNumber& number);
  Winner admit_marked(const Arrival& arrival, const std::string& manager);
  Winner admit_waiting(const Arrival& arrival, const std::string& manager);
  Winner answer_again(const Arrival& arrival);
  bool will_never_come(TaskId id) const;
  ErrorCode check_links(TaskId id, const CreatedRun& run);
  OracleKey* find_key(const std::string& queue, const Uuid& hash);
  [[nodiscard]] bool is_free(const std::string& queue, const OracleKey* key) const;
  // Returns the state reported for a key's task. Unlike seen(), it remembers a cancellation.
  [[nodiscard]] TaskState told_of(TaskId task) const;
  OracleKey* find_key(const Arrival& arrival);
  void add_key(const std::string& queue, const Uuid& hash, TaskId task, std::uint64_t content);
  [[nodiscard]] QueueSettings first_settings(const std::string& queue) const;
  QueueId intern(const std::string& name);
  std::string name_queue(const CreatedRun& run);

  // oracle_sessions.cc
  AttachOutcome attach(const std::string& from, const AttachSession& c);
  Status demand(const std::string& from, const SessionDemand& c);
  Status end_wait(const std::string& from, const SessionEndWait& c);
  void step_poll(std::uint64_t serial, bool begins);
  Status closed(const std::string& from, const SessionClosed& c);
  HeartbeatOutcome heartbeat(const SessionHeartbeat& c);
  Status check_attached(const std::string& from, const SessionId& id, ConnEpoch conn_epoch) const;
  OracleTask* find_claim(const SessionId& session, Token token, TaskId* id = nullptr);
  void extend(OracleTask& task, std::int64_t until);
  [[nodiscard]] std::int64_t attempt_end(const OracleTask& task) const;
  [[nodiscard]] std::int64_t time_limit(const OracleTask& task) const;

  // oracle_agents.cc
  [[nodiscard]] std::size_t slots_taken(const SessionId& id, TaskId except) const;
  [[nodiscard]] bool agent_is_full(const SessionId& id, TaskId except = {}) const;
  void change_agent(const SessionId& id, const std::function<void()>& change);
  void tell_news(const SessionId& id, AgentNews news);
  [[nodiscard]] bool has_name(const SessionId& id) const;
  [[nodiscard]] ErrorCode check_agent(const AttachSession& c) const;
  void attach_agent(const AttachSession& c);
  AgentOrders hear_agent(const SessionHeartbeat& c);
  Status set_agent(const SetAgent& c);
  void expire_agents();
  void reserve_slot(TaskId id, std::int64_t until);
  void open_request(TaskId id, const SessionId& target, bool automatic);
  void close_request(TaskId id);
  void leave_agent(TaskId id, Cause cause);
  bool is_movable(TaskId id);
  [[nodiscard]] LineId line_to_take(const SessionId& agent, TaskId id) const;
  [[nodiscard]] SessionId target_of(TaskId id, const std::string& only) const;
  void move_claim(TaskId id, const SessionId& target, Cause cause);
  Status migrate(TaskId id, const ActOn& c);
  void relieve(const SessionId& agent);

  // oracle_operations.cc
  OperationsOutcome operations(const SessionOperations& c);
  OperationOutcome execute(const SessionId& session, const Operation& op);
  OperationOutcome execute_claim(OracleTask& task, TaskId id, const Operation& op);
  void ack(OracleTask& task, TaskId id, const Operation& op);
  void nack(OracleTask& task, TaskId id, const Operation& op);
  void save(OracleTask& task, TaskId id, const Operation& op);
  void start(OracleTask& task, TaskId id);
  [[nodiscard]] bool may_act(const SessionId& session, const OracleTask& task) const;
  [[nodiscard]] bool is_spent(const OracleTask& task, std::uint32_t count, std::uint32_t own,
                              std::uint32_t of_its_queue) const;
  bool lacks_only_checkpoint(TaskId id);
  Status give_back(const std::string& from, const GiveBack& c);
  void lose(TaskId id, LostCause cause);

  // oracle_time.cc
  void tick(const Tick& c);
  void read_clock(const Entry& entry);
  void begin_term(const TermStart& c);
  void count_time_away(const TermStart& c);
  [[nodiscard]] bool is_early(const OracleTask& task) const;
  void do_due();
  void expire(TaskId id);
  void cut_off(TaskId id, bool total, Cause cause, std::int64_t limit);
  void end_wait(TaskId id);
  void drop_idle_sessions();
  void drop_idle_producers();
  void open_bars();

  // oracle_moves.cc
  void move(TaskId id, TaskState to, Cause cause, Token token, SessionId session);
  [[nodiscard]] bool is_gone(TaskId id);
  void come_back(TaskId id, Cause cause, Token token, SessionId session);
  void end(TaskId id, TaskState to, Cause cause, Token token = {}, SessionId session = {});
  void remember(TaskId id, Cause cause);
  void hand_to_queue(TaskId id);
  void forget(TaskId id);
  void forget_surplus(const std::string& queue);
  [[nodiscard]] TaskId oldest_finished(const OracleQueue& queue) const;
  void cut(TaskId id, client::ResultsLimit limit);
  bool give_way();
  [[nodiscard]] bool is_spared(TaskId id);
  bool discard_expired();
  void cancel(TaskId id, Cause cause, const std::string& reason);

  // oracle_queues.cc
  [[nodiscard]] bool is_refused_name(const std::string& queue) const;
  Status set_queue(const SetQueue& c);
  PurgeOutcome purge(const Purge& c);
  Status remove_queue(const RemoveQueue& c);
  [[nodiscard]] bool is_known(const std::string& queue) const;
  [[nodiscard]] std::uint64_t acked_in(const std::string& queue) const;
  BorrowOutcome borrow(const std::string& from, const Borrow& c);
  void open_queues(std::int64_t elapsed);
  void turn_credit_into_debt();
  void reopen(const std::string& queue);
  [[nodiscard]] bool is_open(const std::string& queue) const;
  [[nodiscard]] bool waits_for_rate(const std::string& queue) const;

  // oracle_rates.cc
  [[nodiscard]] bool is_too_fast(const std::string& queue, const std::string& key) const;
  void charge(const std::string& queue, const std::string& key, std::int64_t claims);
  void refund(const OracleTask& task, const std::string& key);
  void limit_debt(const std::string& queue, const std::string& key);
  void open_rates();

  // oracle_workflows.cc
  void suspend(TaskId id, const Operation& op);
  TaskState follow_wait(TaskId id);
  Status signal(TaskId id, const Signal& sent, std::uint64_t request);
  void lose_steps(TaskId id);
  void let_children_go(TaskId parent);
  void replace_by(TaskId id);
  using Waiter = std::pair<TaskId, bool>;  // The flag is set if the task holds up its series.
  bool waits_for_others(TaskId id);
  std::vector<Waiter> next_waiters(Waiter at);
  std::set<TaskId> waiting_for(TaskId id);
  bool would_close_circle(TaskId earlier, const OracleTask& replacement);
  bool break_circle(const std::vector<TaskId>& circle);
  void break_circles(TaskId id = {});

  // oracle_inboxes.cc
  [[nodiscard]] bool save_fits(const OracleTask& task, const Operation& save) const;
  void save_piece(TaskId id, const Operation& save);
  void drop_pieces(OracleTask& task, std::size_t keep);
  void forget_workflow(OracleTask& task);
  baton::Arrival count_news(TaskId id, const std::string& name);
  void wake_by_news(TaskId id, Cause cause);
  Status message(TaskId id, const TaskMessage& sent);
  void free_key(TaskId id);
  Status request_cancel(TaskId id);
  bool end_as_workflow(TaskId id, const Operation& op);

  // oracle_act.cc
  ActOutcome act_on(const ActOn& c);
  Status act(TaskId id, const ActOn& c);
  Status redrive(TaskId id, bool force);
  Status resume(TaskId id, const std::string& reason);
  void note_resumed(TaskId id);

  // oracle_family.cc
  bool lets_pass(TaskId first, TaskId behind);
  bool join_series(TaskId id);
  void release_key(TaskId id);
  bool takes_key(TaskId id);
  void tell_lost(ShardId shard, std::uint64_t from);
  void unblock(TaskId id, Cause cause);
  void told_end(TaskId id, TaskState from, TaskState to);
  [[nodiscard]] Bond bond_of_failed(TaskId child) const;
  void tell_parent(TaskId child, bool failed);
  void tell_dependent(TaskId id, TaskId ended, bool failed);
  void judge_parent(TaskId id);
  void do_jobs();

  // oracle_lanes.cc
  void enter_ready(TaskId id);
  void leave_ready(TaskId id);
  void had_turn(const OracleTask& task);
  void refresh_turns(const std::string& queue, const std::string& fair_key);
  void count_claim(const OracleTask& task, int change);
  void pass_levels(const OracleTask& task);
  using Levels = std::vector<OracleLevel*>;
  using Lanes = std::vector<OracleLane*>;
  [[nodiscard]] Levels levels_in_order(const std::string& queue,
                                       const std::vector<SessionId>& takers);
  [[nodiscard]] Lanes lanes_in_order(const std::string& queue, OracleLevel& level);

  // oracle_match.cc
  void settle();
  void offer(TaskId id);
  void match_task(TaskId task);
  void match_queue(const std::string& queue);
  // The turns in which one call of match_queue() deals out tasks of one shard.
  struct Round {
    ShardId shard{};
    std::vector<std::size_t> shares{};  // of the turns to come
    std::pair<SessionId, LineId> line{};
    std::size_t owed = 0;  // to that line
  };
  bool match_lane(const std::string& queue, const OracleLane& lane, Round& round);
  [[nodiscard]] bool is_in_short_backlog(TaskId id) const;
  std::vector<std::size_t> shares_from(TaskId first);
  void match_session(const SessionId& id);
  void update_waiting(const SessionId& id);
  void grant(TaskId task, const SessionId& session, LineId line);
  [[nodiscard]] bool wants_more(const SessionId& id) const;
  [[nodiscard]] bool may_have(const std::string& manager, TaskId task) const;
  [[nodiscard]] bool key_is_full(const OracleTask& task) const;
  [[nodiscard]] std::vector<LineId> turns_of(const OracleSession& session) const;
  [[nodiscard]] std::vector<TaskId> oldest_first(const std::set<TaskId>& ready) const;
  std::optional<TaskId> pick(const SessionId& session, const OracleLine& line);
  std::optional<TaskId> pick_from(OracleLane& lane, const SessionId& session);
  using Ring = std::vector<std::pair<SessionId, LineId>>;
  Ring ring(const std::string& queue, TaskId only = {}) const;

  // oracle_routing.cc
  [[nodiscard]] bool can_serve(const SessionId& session, TaskId task) const;
  [[nodiscard]] bool has_task_for(const OracleLevel& level,
                                  const std::vector<SessionId>& takers) const;
  std::pair<SessionId, LineId> by_strategy(TaskId task, const Ring& lines);
  [[nodiscard]] std::uint64_t load_of(const SessionId& id) const;

  struct Bar {
    std::int64_t until = 0;
    std::int64_t length = 0;
    bool over = false;
  };
  struct Birth {
    TaskId parent;
    Token token;
    bool acked = false;
  };
  struct Telling {
    TaskId task;
    bool failed = false;
    bool to_parent = false;
  };

  void follow_rules(Rules rules);

  const Mistake mistake_;
  Rules rules_ = Rules::k1;
  Effects effects_;
  std::uint64_t index_ = 0;
  ClusterId cluster_;
  bool began_at_8_ = false;
  Term term_;
  Present present_;
  std::uint64_t counter_ = 0;
  std::uint64_t created_ = 0;
  std::uint64_t created_below_8_ = 0;
  std::int64_t led_below_8_ = 0;
  std::vector<TaskId> suspects_;  // They got their key while blocked, ahead of a redriven task.
  std::uint64_t turn_ = 0;
  std::uint64_t fair_serial_ = 0;
  std::uint64_t incarnations_ = 0;
  std::int64_t grace_until_ = 0;
  std::int64_t clock_ = 0;  // the last reading of the monotonic clock
  Uuid boot_;
  std::int64_t own_wall_ = 0;  // the center's own wall clock at the last tick
  std::int64_t wall_at_ = 0;
  bool timed_ = false;  // the entry has a clock reading
  std::map<std::pair<std::string, ShardId>, Bar> bars_;
  std::set<TaskId> alive_;                          // the tasks that are not finished
  std::set<TaskId> claimed_;                        // the claimed tasks
  std::map<TaskId, std::vector<TaskId>> children_;  // by parent
  std::deque<Birth> births_;      // ended claims whose children have not been notified
  std::deque<Telling> tellings_;  // ended tasks that have not been announced
  std::vector<TaskId> let_go_;    // children that their parents no longer need
  std::set<TaskId> to_cancel_;    // children that get their parent's request to cancel
  std::vector<std::pair<std::string, QueueId>> names_;  // queue names in the current Created
  std::map<QueueId, std::string> former_names_;         // the names of removed queues
  // Candidates for the next settle(): tasks, queues with ready tasks, and sessions with credit.
  std::vector<TaskId> wanted_;
  std::vector<std::string> offered_;
  std::vector<SessionId> eager_;
  std::uint64_t sessions_made_ = 0;
};

}  // namespace baton::center::model
