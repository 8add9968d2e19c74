// The results of queries to the ledger. Each is a copy of the state at one index.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "center/core/command.h"
#include "center/core/effects.h"
#include "center/core/shard_group.h"
#include "common/base/list_values.h"
#include "common/base/log_values.h"
#include "common/base/run_ends.h"

namespace baton::center {

using client::ConsumerInfo;
using client::ConsumerPage;
using client::ExplainCode;
using client::TaskFilter;

// A piece of a checkpoint.
struct Piece {
  ResultPlace place;
  Token token;  // of the claim that saved it
};

// A task as of the last entry, however old that is. The ledger leaves `manager`, `has_result`
// and `result_bytes` unset; the service fills them in when it answers a client.
struct TaskView : client::TaskInfo {
  ResultPlace result;
  ResultPlace checkpoint;
  Token checkpoint_token;  // of the claim that saved it
  bool deleted = false;    // It only waits for a later entry, or for its parent, to drop its row.

  // Returns the view as of `later` after the last entry. Real time passes between entries.
  [[nodiscard]] TaskView after(Millis later) && {
    ready_in = std::max(Millis(0), ready_in - later);
    if (duration && state == TaskState::kClaimed) *duration += later;
    if (death_stamp != 0) dead_for += later;
    return std::move(*this);
  }
};

// A page of a log without its text. The service fills in `ended` and `running`.
struct LogView {
  LogPage page;
  std::vector<ResultPlace> places;  // One for each piece. Unset for omitted bytes.
};

struct QueueView : client::QueueInfo {
  QueueId id;
  std::uint64_t died = 0;       // Total since the queue was created.
  double key_window_ratio = 1;  // `key_window` as a share of the setting.
  Millis longest_wait{0};       // The ledger leaves it unset: see ReadyTimes in the service.
  std::uint64_t steps = 0;      // Likewise: see QueueFailures.

  // Returns `oldest_ready` as of `later` after the last entry.
  [[nodiscard]] Millis oldest_ready_after(Millis later) const {
    return ready == 0 ? Millis(0) : oldest_ready + later;
  }
};

struct QueueLoad {
  std::uint64_t waiting = 0;  // ready or delayed
  std::uint64_t claimed = 0;
  std::uint64_t due = 0;       // unfinished, and neither delayed nor suspended; 0 for the cluster
  std::uint64_t blocked = 0;   // 0 for the cluster
  std::uint64_t retrying = 0;  // 0 for the cluster
};

struct TaskPage {
  std::vector<TaskView> tasks;
  std::string next;         // cursor; empty at the end
  std::uint64_t steps = 0;  // the work of finding them (task_sieve.h)
};

struct QueueDetailView {
  QueueView queue;
  QueueSettings settings;
  std::uint64_t keys = 0;
  std::uint64_t order_keys = 0;
  std::uint64_t fair_keys = 0;
  std::uint64_t finished_kept = 0;
  std::uint64_t finished_kept_bytes = 0;
  std::uint64_t kept_for_parents = 0;  // finished tasks that are not among `finished_kept` yet
  std::uint64_t ready_bytes = 0;
};

struct RulePage {
  std::vector<QueueRule> rules;
  std::string next;
};

struct CatalogPage {
  std::vector<CatalogItem> items;
  std::string next;
};

struct Explanation {
  ExplainCode because = ExplainCode::kTurn;
  std::string sentence;
  TaskId other{};  // the task that this one waits for, if any
};

struct QueuePage {
  std::vector<QueueView> queues;
  std::string next;
};

struct ShardView {
  ShardId shard;
  Epoch epoch;
  Life life;
  Offset created_hi;
  Offset durable_end;  // the highest value ever reported
  bool online = false;
  bool sealed = false;
  bool removed = false;
  std::uint64_t waiting = 0;
  bool placeholder = false;  // see MemberTable::is_placeholder
  std::string moved_to{};    // the manager that serves it, if its owner has no copy
};

struct PositionView {
  CatalogVersion version = 0;
  std::uint64_t position = 0;
  std::uint64_t lost = 0;
  std::uint64_t unfinished = 0;  // tasks of the queue that was asked about
  std::uint64_t blocked = 0;  // those of them that have not run, because they wait for other tasks
  RunEnds run_ends{};         // of a schedule, if no queue was asked about
};

// A shard with its copies.
struct PlacedShard {
  ShardView view;
  StoreId owner;  // unset for a topic
  StoreId server;
  ShardGroup group;
  std::vector<LifeStart> starts;  // where its last terms began
  Offset missing_from;
  bool settled = false;    // `group` has a roster that was reported since the last restore
  bool forgotten = false;  // a restore may have lost what became of the shard
};

struct ManagerView {
  std::string name;
  std::string address;
  StoreId store;
  Incarnation incarnation;
  std::vector<ShardView> shards;
  std::uint64_t sessions = 0;
  bool online = false;
  WallTime since;  // calendar time at which the manager last went up or down
  bool removed = false;
  bool draining = false;
  bool drained = false;
  std::string zone{};
};

struct SessionView {
  Status status;  // not_found if removed; conflict if attached by another connection
  ConnEpoch conn_epoch;
  GrantNumber grants;  // grants made since attach
  std::uint64_t credit_total = 0;
  std::vector<Grant> claims;  // the claims with a number above the requested one
  std::uint64_t serial = 0;
  std::vector<SessionDemand> poll;  // what a poll step would end or repeat
};

// An agent without claims, and the answer to its heartbeat.
struct IdleAgent {
  std::uint64_t serial = 0;
  AgentOrders orders;
};

struct ConsumerTotals {
  std::uint64_t busy = 0;  // holds claims, and is connected or a bearer
  std::uint64_t idle = 0;  // connected, without claims
  std::uint64_t away = 0;  // all other listed consumers
};

// Totals over all queues since the first entry of Rules::k5. They never decrease.
struct OutcomeTotals {
  std::uint64_t created = 0;  // excludes tasks that are void from the start
  std::uint64_t done = 0;
  std::uint64_t dead = 0;       // a redriven task may die again
  std::uint64_t cancelled = 0;  // includes discarded tasks since Rules::k6
  std::uint64_t quarantined = 0;
  std::uint64_t uncertain = 0;  // attempts that were cut off

  friend bool operator==(const OutcomeTotals&, const OutcomeTotals&) = default;
};

struct LiveOffsets {
  struct Run {
    Offset first;
    std::uint64_t count = 0;
  };
  Offset created_hi;
  std::vector<Run> runs;
  Epoch epoch;                         // the shard's registered epoch
  bool complete = false;               // no later offset will be reported
  std::uint64_t unfinished_bytes = 0;  // of the payloads in `runs`; dead tasks count here
  std::uint64_t finished_bytes = 0;
};

// The current values of the ledger's clocks.
struct LedgerTimes {
  Millis lease{0};    // since the first entry
  WallTime calendar;  // 0 before the first tick
  friend bool operator==(const LedgerTimes&, const LedgerTimes&) = default;
};

// The display names of a session. They are empty if the session is unknown.
struct SessionName {
  SessionId session;
  std::string consumer;
  std::string manager;  // where it is attached
  friend bool operator==(const SessionName&, const SessionName&) = default;
};

struct LedgerTotals {
  std::uint64_t waiting = 0;  // ready or delayed
  std::uint64_t claimed = 0;
  std::uint64_t sessions = 0;
  std::uint64_t grants = 0;  // total since the first entry
  std::uint64_t completions = 0;
  std::uint64_t superseded = 0;
  std::size_t memory_bytes = 0;  // memory of the containers that grow with tasks
  Millis lease_time{0};
};

// How much there is of what all users share.
struct SharedUse {
  std::size_t queue_names = 0;  // also those that only a consumer has named, which are not listed
  std::size_t keys = 0;
  std::size_t catalog_bytes = 0;
  std::size_t signal_bytes = 0;
  std::size_t message_bytes = 0;
};

// Tasks in all queues that wait for an operator or for other tasks.
struct StuckTotals {
  std::uint64_t held = 0;
  std::uint64_t blocked = 0;
  std::uint64_t dead = 0;
};

// When the service must propose the next tick.
struct TickPlan {
  bool needed = false;  // false if nothing waits for lease time, so an idle cluster does not sync
  Millis max_gap{0};    // the longest allowed time since the previous tick
  Millis next_deadline{0};  // lease time left until something is due; ticks may come earlier
  // If set, a tick is needed when the wall clock reaches this time.
  std::optional<WallTime> calendar_deadline = {};
  // If set, a tick is needed when the center's monotonic clock reaches this value.
  std::optional<Millis> clock_deadline = {};
};

}  // namespace baton::center
