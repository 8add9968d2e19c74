// The values that Admin (admin.h) takes and returns.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/task_state.h"
#include "common/base/ids.h"
#include "common/base/list_values.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::client {

struct TaskPage {
  std::vector<TaskInfo> tasks;
  std::string next;                           // cursor of the next page; empty at the end
  std::uint64_t index = 0;                    // the ledger index at which the page was read
  std::optional<SearchProgress> search = {};  // set if the filter has `where`
};

struct TaskContent {
  std::string payload;
  std::string headers;  // TaskOptions::headers
};

struct TaskResult {
  TaskId task;
  Token token;
  std::string result;
  std::string content_type;  // empty if the ack gave none
  bool cut = false;          // The result was shortened.
};

// The outcome of Admin::act() for one task.
struct ActOutcome {
  TaskId task;
  // Ok, not_found, conflict if the task's state does not allow the action, or unavailable if the
  // center did not answer in time.
  Status status;
  TaskState state = TaskState::kNone;  // the state after the action
  bool ignored = false;                // the task already had this signal with another value
};

// Returns the code's name, such as "finished" or "no_consumer".
std::string_view to_string(ExplainCode code);

struct Explanation {
  TaskInfo task;
  std::string sentence;
  ExplainCode because = ExplainCode::kNone;
  TaskId other;  // the task that this one waits for, if any
};

struct QueueDetail {
  QueueInfo info;
  QueueSettings settings;
  std::uint64_t keys = 0;        // idempotency keys remembered
  std::uint64_t order_keys = 0;  // ordering keys in use
  std::uint64_t fair_keys = 0;   // fairness keys with tasks
  std::uint64_t finished_kept = 0;
  std::uint64_t finished_kept_bytes = 0;
  std::uint64_t ready_bytes = 0;  // payload bytes of the ready tasks
};

struct QueuePage {
  std::vector<QueueInfo> queues;
  std::string next;
  std::uint64_t index = 0;
};

// What keeps a running daemon from working well.
struct Health {
  bool disk_full = false;
  bool disk_slow = false;
  std::vector<std::string> cannot_reach;  // daemons of its own kind that run
};
std::vector<std::string> problems_of(
    const Health& health);  // "disk full", "disk slow", "cannot reach m2"

enum class DrainState : std::uint8_t {
  kNone,
  kDraining,  // it takes no new tasks, and its copies are moving to other managers
  kDrained,   // it holds nothing any more, and can be removed
};
std::string_view to_string(DrainState state);  // "", "draining", "drained"

struct ManagerInfo {
  std::string name;
  std::string address;
  bool up = false;
  WallTime since;               // when `up` last changed
  std::vector<ShardId> shards;  // those that it owns
  std::uint64_t waiting = 0;    // tasks ready or delayed on its shards
  std::uint64_t lag = 0;        // tasks that it stores and the ledger does not know yet
  std::uint64_t sessions = 0;
  bool sealed = false;  // one of its shards was sealed
  StoreId store;
  Incarnation incarnation;
  Millis clock_off{0};            // how far its wall clock is ahead of the cluster's median
  std::string page = {};          // HOST:PORT of its HTTP door, if the center has heard of one
  std::vector<ShardId> copies{};  // all shards of which it holds a copy, its own too
  // Its flags of these names, if the center has heard of them. `tls` is --tls-dir.
  bool tls = false;
  bool tls_optional = false;
  bool auth = false;
  Health health{};
  DrainState drain = DrainState::kNone;
  std::string zone{};  // its --zone
  // Both are 0 while it is down.
  std::uint64_t bytes = 0;       // about how much its copies take, those of topics too
  std::uint64_t room_bytes = 0;  // its free disk space above --disk-free-min
};

struct CenterInfo {
  std::string address;
  std::string version;
  ClusterId cluster;
  Generation generation;
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  bool leader = false;
  Millis lease_time{0};
  std::uint64_t tasks_waiting = 0;
  std::uint64_t tasks_claimed = 0;
  std::uint64_t sessions = 0;
  std::uint64_t memory_bytes = 0;  // memory used by the ledger's tables
  std::uint64_t snapshot_index = 0;
  std::uint64_t state_hash = 0;
  std::uint64_t grants = 0;       // total since the cluster was created
  std::uint64_t completions = 0;  // total since the cluster was created
  std::uint64_t superseded = 0;   // total operations refused because of a stale token
  WallTime up_since;
  std::uint64_t audit_violations = 0;  // broken guarantees found by the center's auditor
  std::uint64_t tasks_held = 0;
  std::uint64_t tasks_blocked = 0;
  std::uint64_t tasks_dead = 0;
  Millis clock_off{0};                  // how far its wall clock is ahead of the cluster's median
  std::uint32_t feature_level = 0;      // 0 if the center is too old to say
  std::uint32_t feature_level_max = 0;  // the level that Admin::finalize leads to
  std::string name{};                   // of the center that leads
  std::uint32_t voters = 0;             // 0 if the center is too old to say
  std::uint32_t tolerates = 0;          // how many more voters may fail
  std::uint32_t replicas =
      0;  // copies that each shard is to have; 0 if the center is too old to say
  std::uint32_t shards_degraded = 0;
  std::uint32_t shards_unavailable = 0;
  Millis repair_after{0};  // 0 if repair is off
  WallTime last_backup{};  // when the last finished backup began; 0 if there was none
  std::uint64_t last_backup_bytes = 0;
  bool backup_running = false;
  // After a restore: how many fewer copies of each payload, and voters, there are than at the backup.
  std::uint32_t missing_copies = 0;
  std::uint32_t missing_centers = 0;
  bool restore_hold = false;  // schedules and the retention of topics wait for the operator
  // How many finished tasks all queues together may keep, and keep. 0 if the center is too old to say.
  std::uint64_t finished_max = 0;
  std::uint64_t finished_kept = 0;
  // Of the running center that is closest to its --memory-max. `memory_max_bytes` is 0 if the centers
  // are too old to say.
  std::uint64_t memory_used_bytes = 0;
  std::uint64_t memory_max_bytes = 0;
  bool memory_refusing = false;  // new tasks are refused
  std::string memory_warning{};  // from 70% on: what takes the memory, and what to do
};

enum class CenterRole : std::uint8_t { kStandby, kVoter, kLeader };
enum class CenterState : std::uint8_t {
  kDown,
  kDoubtful,  // it may have lost entries, and does not vote until it has them again
  kBehind,    // by more than a second, or cut off from the leader
  kUp,
};
std::string_view to_string(CenterRole role);    // "standby", "voter", "leader"
std::string_view to_string(CenterState state);  // "down", "doubtful", "behind", "up"

// One center, as the leader sees it.
struct CenterMember {
  std::string name;
  std::uint64_t id = 0;  // never given to another center
  std::string address;
  CenterRole role = CenterRole::kStandby;
  CenterState state = CenterState::kDown;
  std::uint64_t index = 0;           // the last entry that it is known to have stored
  std::uint64_t lag = 0;             // committed entries that it lacks
  std::uint64_t verified_index = 0;  // where its history was last found equal to another's
  std::string version;               // empty until the leader has heard from it
  std::uint32_t feature_level_max = 0;
  Health health{};
};
using Centers = std::vector<CenterMember>;  // ordered by name

// Returns ok if a majority of the voters is up without that center, and otherwise not_found or conflict.
// Here and for shards, voters count only if their disks have room and they can reach a common leader.
Status can_stop(const Centers& centers, std::string_view name);

enum class ShardState : std::uint8_t {
  kUnavailable,  // it has no majority of voters, or stays without a leader
  kDegraded,
  kOk,  // it has all its copies, and they are up and well; one may be moving
};
std::string_view to_string(ShardState state);  // "unavailable", "degraded", "ok"

// One copy of a shard. It has the roles and states of a center.
struct CopyInfo {
  std::string manager;
  CenterRole role = CenterRole::kStandby;
  CenterState state = CenterState::kDown;
  std::uint64_t lag = 0;    // committed batches that it lacks
  Health health{};          // its manager's; names only the managers of this shard
  std::string zone{};       // its manager's
  std::uint64_t bytes = 0;  // about how much it takes; 0 if its manager is down
};

struct ShardInfo {
  ShardId shard;
  std::string owner;   // the manager that appends to it; empty if that was removed
  std::string leader;  // the manager that serves it; empty if there is none
  std::uint64_t term = 0;
  ShardState state = ShardState::kUnavailable;
  std::uint64_t tasks = 0;       // ready or delayed
  bool sealed = false;           // it takes no new tasks any more
  std::vector<CopyInfo> copies;  // ordered by manager
  std::string topic = {};        // if set, it has the events of this topic, and no owner
  std::uint64_t bytes = 0;       // about how much one copy takes
  bool shares_zone = false;      // two of its copies are in the same zone
  std::string moving_from{};     // the manager whose copy is being replaced
  std::string moving_to{};       // the manager that is getting a copy
};
using Shards = std::vector<ShardInfo>;                         // ordered by id
std::vector<std::string> problems_of(const ShardInfo& shard);  // "m2: down", "m3: disk full"

// Returns ok if that manager is drained, or every shard has a majority of its voters up without it.
// Otherwise returns not_found, or conflict with the shards that have none.
Status can_stop(const std::vector<ManagerInfo>& managers, const Shards& shards,
                std::string_view name);

struct ShardRecovery {
  ShardId shard;
  std::string manager;  // who has the best copy that is up
  Offset end;           // that copy has the tasks below this offset
  // So many later tasks are known to have been stored. Those that have not ended are quarantined.
  std::uint64_t missing = 0;
  // If set, restarting these managers with --trust-tail makes the recovery unnecessary.
  std::vector<std::string> trust_tail{};
  WallTime end_time{};  // when the newest data of that copy was stored; 0 if that is unknown
};

// What the center knows to be stored only at a manager that is to be removed.
struct RemovalLoss {
  std::vector<ShardId> shards;   // the shards of tasks whose last copy it has
  std::uint64_t unfinished = 0;  // tasks in those shards, also quarantined ones
  std::uint64_t dead = 0;
  std::uint64_t finished = 0;  // done or cancelled tasks whose payloads are kept
  std::uint64_t results = 0;   // These two may belong to tasks of any shard.
  std::uint64_t checkpoints = 0;
  bool incomplete = false;             // The time ran out, so each number may be higher.
  std::vector<std::string> topics;     // those whose last copy it has
  std::vector<ShardId> unsure_shards;  // They have other copies, but none of those is up.
};

// One record in a task's history: a change of state, or a note.
struct HistoryEvent {
  std::uint64_t index = 0;  // the ledger entry that caused the event
  std::uint64_t term = 0;
  WallTime time;         // approximate; 0 if unknown
  Millis lease_time{0};  // the ledger's lease clock
  TaskState from = TaskState::kNone;
  TaskState to = TaskState::kNone;  // `from` and `to` are kNone for a note
  std::string cause;                // "created", "granted", "ack", "nack", "expired", ...
  Token token;                      // the claim concerned
  std::uint32_t attempt = 0;        // 0 if unknown or not applicable
  bool uncertain = false;           // the attempt expired while its consumer may have been working
  std::string manager;  // the manager that sent the change; for a new task, the one that stores it
  std::string consumer;
  SessionId session;
  std::string reason;              // of a nack, an operator's action or a timeout
  bool from_checkpoint = false;    // A grant that came with the checkpoint of an earlier attempt.
  std::uint32_t result_bytes = 0;  // The size of an ack's result, even if it is not kept.
  bool result_cut = false;         // As in AckOptions.
  bool writer_killed = false;      // As in AckOptions.
  bool agent_lost = false;         // The claim of an agent has expired, so the task is recovering.
  std::string
      user;  // Who created the task or acted on it, or else who held the claim. Needs --auth.
};

struct HistoryPage {
  std::vector<HistoryEvent> events;  // oldest first
  std::string next;                  // cursor of the next page; empty at the end
  std::uint64_t kept_from = 0;       // history before this ledger entry is not available
};

// The status of the center's auditor and archive.
struct AuditInfo {
  std::uint64_t violations = 0;  // broken guarantees found since the center started
  std::string first_violation;
  std::uint64_t checked_from = 0;  // the first ledger entry that the auditor checked
  std::uint64_t checked_entries = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t archive_first = 0;
  std::uint64_t archive_last = 0;
  std::uint64_t archive_bytes = 0;
  std::uint64_t archive_segments = 0;
  std::uint64_t indexes_waiting = 0;
  bool replayable = false;  // `baton audit verify` can replay the whole archive
};

struct MigrateOptions {
  std::string to = {};  // The agent that should continue. Empty means any agent with room.
  // Ends the claim without waiting for its holder. Work since the last checkpoint is done again.
  bool now = false;
  Token token = {};  // The claim to migrate. If unset, the task's current claim.
};

struct SecretInfo {
  std::string id;  // 12 hex digits, which tell nothing of the secret
  WallTime created;
  WallTime expires;  // 0 means never
};

struct UserInfo {
  std::string name;
  std::vector<std::string> allow;  // "admin", or RIGHT[,RIGHT]:PATTERN for each pattern
  std::vector<SecretInfo> secrets;
  std::string shown;  // only from who_am_i(): "secret", "certificate" or "nothing"
};
using Users = std::vector<UserInfo>;

struct BindingInfo {
  std::string destination;
  bool to_exchange = false;  // or else to a queue
  std::string key;           // any bytes
  std::string arguments;     // an AMQP field table, without its length
  std::string pool_queue;    // for a temporary queue: the queue that has its tasks
  std::uint64_t messages = 0;
};

// An exchange of the AMQP door.
struct ExchangeInfo {
  std::string name;
  std::string type;  // such as "direct", "fanout", "topic" or "headers"
  bool durable = false;
  bool auto_delete = false;
  bool internal = false;
  std::string alternate;              // any bytes; empty if there is none
  std::vector<BindingInfo> bindings;  // by destination and key
};
using Exchanges = std::vector<ExchangeInfo>;

struct NewSecret {
  std::string secret;
  std::string id;
};

// An exchange, a queue or a binding to import. AmqpDefinition in proto/broker.proto explains the fields.
struct AmqpDefinition {
  enum class Kind : std::uint8_t {
    kExchange = 0,
    kQueue = 1,
    kQueueBinding = 2,
    kExchangeBinding = 3
  };

  Kind kind = Kind::kExchange;
  std::string vhost = "/";
  std::string name = {};
  std::string type = {};
  bool durable = true;
  bool auto_delete = false;
  bool internal = false;
  bool passive = false;
  std::string arguments = {};
  std::string policy = {};
  std::string destination = {};
  std::string key = {};
};

}  // namespace baton::client
