// The commands that log entries contain: one struct per command of proto/center.proto.
//
// The structs shared with managers are in common/base/ledger_values.h.
// center/storage/command_codec.h converts commands to and from their messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/base/catalog_values.h"
#include "common/base/ids.h"
#include "common/base/ledger_values.h"
#include "common/base/limits.h"
#include "common/base/protocol_enums.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"
#include "common/compat/feature_level.h"

namespace baton::center {

struct Enroll {
  StoreId store;
  std::string name;
  std::string address;
  ShardId sealed;  // If set, this shard was sealed and the store needs a new one.
};

struct Register {
  ShardId shard;
  StoreId store;
  Epoch epoch;
  Life life;
  Offset next_offset;
  Offset created_hi_seen;
  std::uint32_t crc_below = 0;
  std::string address;
  Epoch written_epoch{};      // no later life has appended to this store; 0 if not said
  bool keeps_copies = false;  // only the life is registered; the shard's leader sends Lead
};

struct LeadSeat {
  std::uint64_t id = 0;
  StoreId store;
  bool voter = false;
};

// See Lead in proto/center.proto.
struct Lead {
  ShardId shard;
  Epoch term;
  Offset end;
  std::uint64_t roster_version = 0;
  std::vector<LeadSeat> seats;
  bool appends = false;
  bool empty = false;
  Offset began{};
  bool went_back = false;
};

// Wants a copy in store `to`, instead of the one in `from` if that is set. Without `to`, drops a surplus copy.
struct PlaceCopy {
  ShardId shard;
  StoreId to;
  StoreId from{};
};

struct SetReplicas {
  std::uint32_t replicas = 1;            // 0 keeps the number
  std::optional<Millis> repair_after{};  // 0 turns repair off
  std::optional<std::uint64_t> finished_max{};
};

// Changes what is set.
struct SetManager {
  std::string name;
  std::optional<bool> draining{};
  std::optional<std::string> zone{};
  ShardId close_shard{};  // If this is its current shard, it gets a new one.
};

struct RestoredShard {
  ShardId shard;
  StoreId store;  // has its only copy
  Offset end;     // the first offset that the backup lacks
};

// Follows the TermStart of a new generation, and lists every shard and topic that has a copy, in order.
struct RestoreBackup {
  ClusterId cluster;  // replaces that of the backup
  std::vector<RestoredShard> shards;
  bool continues_topics = false;
};

struct RecoverShard {
  ShardId shard;
  StoreId store;  // has the best copy
  Offset end;     // from here on its records are not the ledger's
};

// `count` tasks with consecutive offsets and the same attributes.
struct CreatedRun {
  std::uint32_t count = 0;
  WallTime stored;    // 0 means Created::wall.
  std::string queue;  // If empty, queue_id identifies the queue.
  QueueId queue_id;
  std::uint32_t priority = kPriorityDefault;
  ProducerId producer;  // Unset if the tasks have no sequence numbers.
  ProducerSeq seq;      // The first task's sequence number.
  ProducerSeq resolved_below;
  bool waits = false;    // The manager confirms these tasks only after the ledger has answered.
  bool is_void = false;  // They waited in an earlier epoch and were never confirmed.
  std::vector<ShardId> maybe_at;
  std::vector<std::uint64_t> content_hash;  // One per task if `waits` is set.
  bool unreadable = false;  // They were damaged before being reported, and start quarantined.
  // options.priority and options.key are unused: see `priority` and `key_hash`.
  TaskOptions options;
  std::vector<Uuid> key_hash;                // One per task, or empty without idempotency keys.
  std::vector<std::uint32_t> payload_bytes;  // One for all, one per task, or empty if unknown.
  // The tasks wait because of a key, an order or a parent, so no shard has a plain record with the
  // same sequence number.
  bool only_waits = false;
  std::string user{};          // Only history keeps it.
  std::optional<Mark> mark{};  // The run is one waiting task, which is void unless this holds.
};

struct Created {
  ShardId shard;
  Epoch epoch;
  Offset from;
  std::vector<CreatedRun> runs;
  Offset durable_end;
  std::uint32_t crc_last = 0;
  WallTime wall;
};

struct Report {
  ShardId shard;
  Offset durable_end;
};

struct ProducerDone {
  ProducerId producer;
  ProducerSeq resolved_below;
};

struct ShardOffline {
  ShardId shard;
  Epoch epoch;
  Life life;
};

// The manager has no channel to the center.
struct VoidCredit {
  Incarnation manager;
};

// No further worker is to be told that the task has died.
struct EndDeathNotice {
  TaskId task;
};

struct TermStart {
  Term term;
  ClusterId cluster;
  // The boot id (unset if unknown), monotonic clock and wall clock of the new leader's machine.
  Uuid boot{};
  Millis clock{0};
  WallTime wall{};
  Generation generation{};  // If above the ledger's, the ledger was restored from a backup.
  // The time since the last entry. The leader measures it if that entry may be another machine's.
  std::optional<Millis> away{};
  std::uint32_t replicas = 0;  // Counts only in the first term. 0 means 1.
};

struct Tick {
  Millis elapsed{0};
  WallTime wall;      // The median of all wall clocks.
  Millis own_off{0};  // How far the center's clock is ahead of the median.
  // The agents whose heartbeats the service has answered itself, by IdleAgent::serial, sorted.
  std::vector<std::uint64_t> heard{};
  bool sets_back = false;  // The calendar becomes `wall`, even if that is earlier.
};

struct Remove {
  std::string name;
};

struct Quarantine {
  ShardId shard;
  Epoch epoch;
  std::vector<Offset> offsets;
};

// Creates the queue if it does not exist.
struct SetQueue {
  std::string queue;
  QueueChange change;
};

struct Purge {
  std::string queue;
  std::string user{};
};

// Fails unless the queue is empty and unused.
struct RemoveQueue {
  std::string queue;
};

// Requests a manager's share of a limited queue. The numbers are absolute, so repeating the command
// is harmless.
struct Borrow {
  std::string queue;
  std::uint64_t have_tasks = 0;
  std::uint64_t have_bytes = 0;
  std::uint64_t want_tasks = 0;
  std::uint64_t want_bytes = 0;
};

// Drains, overloads or recovers an agent by hand.
struct SetAgent {
  std::string name;
  AgentAction action = AgentAction::kRecover;
};

// Writes or deletes all of the items, or none. Their names differ.
struct WriteCatalog {
  std::vector<CatalogItem> items;
  StoreId founder{};  // If set, the first item gets a topic's shard, which begins in this store.
  std::optional<Purge> purge{};  // It begins with the write.
  // At most one of these is set. It happens with the write, and if it fails the write does too.
  std::optional<SetQueue> set_queue{};
  std::optional<RemoveQueue> remove_queue{};
};

// Applies a mark without a task.
struct MovePosition {
  Mark mark;
  std::uint64_t lost = 0;
};

struct Continue {};

using Command =
    std::variant<Enroll, Register, Created, AttachSession, SessionDemand, SessionEndWait,
                 SessionClosed, SessionOperations, SessionHeartbeat, GiveBack, Report, ProducerDone,
                 ShardOffline, Seal, TermStart, Tick, Remove, Quarantine, Continue, SetQueue, ActOn,
                 Purge, Borrow, RemoveQueue, SetAgent, Lead, PlaceCopy, SetReplicas, RecoverShard,
                 WriteCatalog, MovePosition, SetManager, RestoreBackup, VoidCredit, EndDeathNotice>;

// The commands that one manager sent in one frame. The whole batch is denied if its incarnation is
// stale, or if the manager was declared offline and has not registered again. Incarnation 0 is used
// by the center itself, and for Enroll and Register.
struct Batch {
  Incarnation incarnation;
  std::vector<Command> commands;
};

// An entry is always applied by the rules of the version that wrote it. Any change to the effect of
// an entry goes behind the level that is not released yet, which the code checks where it differs.
using Rules = FeatureLevel;
inline constexpr Rules kRulesNewest = kFeatureLevelNewest;

// One entry of the log.
struct Entry {
  Lsn index;
  std::vector<Batch> batches;
  Rules rules = kRulesNewest;
  // The leader's monotonic clock (see TermStart) when the entry was proposed; the ledger's real
  // time advances to it. Unset in entries of 0.1.0 and in the first entry of a term.
  std::optional<Millis> clock = {};
  // Applied before the batches: a session's serial, and whether its poll begins again or ends.
  std::vector<std::pair<std::uint64_t, bool>> poll_steps = {};
};

}  // namespace baton::center
