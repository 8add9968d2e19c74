// The ledger's commands: what an entry of the log asks the ledger to do.
//
// Plain values, one struct per command of proto/center.proto (center/storage/command_codec.h
// translates). docs/rules.md has the rules (R1 ...) that comments cite.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "common/base/ids.h"
#include "common/base/ledger_values.h"
#include "common/base/limits.h"
#include "common/base/protocol_enums.h"
#include "common/base/queue_settings.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"

namespace baton::center {

struct Enroll {
  StoreId store;
  std::string name;
  std::string address;
  ShardId sealed;  // set: that shard was sealed, a new one is wanted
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
};

// `count` tasks with consecutive offsets and the same attributes.
struct CreatedRun {
  std::uint32_t count = 0;
  WallTime stored;    // 0: as the whole message says
  std::string queue;  // empty: queue_id names it
  QueueId queue_id;
  std::uint32_t priority = kPriorityDefault;
  ProducerId producer;  // none: not part of a producer's sequence
  ProducerSeq seq;      // of the first task
  ProducerSeq resolved_below;
  bool waits = false;    // moved: confirmed only by the ledger
  bool is_void = false;  // waited in an earlier epoch: nobody was told that they exist
  std::vector<ShardId> maybe_at;
  std::vector<std::uint64_t> content_hash;  // one per task where `waits`
  bool unreadable = false;  // damaged before they were reported: quarantined from the start
  // priority and key in it are not used: they are above, and a hash.
  TaskOptions options;
  std::vector<Uuid> key_hash;                // one per task with an idempotency key; else empty
  std::vector<std::uint32_t> payload_bytes;  // one for all, or one per task; none: not known
  // It waits by its nature (key, order, parent): no plain record has its number anywhere.
  bool only_waits = false;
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

struct Seal {
  ShardId shard;
  Epoch epoch;
  Life life;
  Offset next_offset;
};

struct TermStart {
  Term term;
  ClusterId cluster;
  // Of the machine of the center that leads from now on: which start of it this is (none: not
  // known), and what its monotonic clock and its calendar say.
  Uuid boot{};
  Millis clock{0};
  WallTime wall{};
};

struct Tick {
  Millis elapsed{0};
  WallTime wall;      // the median of all clocks
  Millis own_off{0};  // how far the center's own is ahead of that
};

struct Remove {
  std::string name;
};

struct Quarantine {
  ShardId shard;
  Epoch epoch;
  std::vector<Offset> offsets;
};

// Makes the queue if there is none.
struct SetQueue {
  std::string queue;
  QueueChange change;
};

struct Purge {
  std::string queue;
};

// Only one that is empty and unused.
struct RemoveQueue {
  std::string queue;
};

// A manager's share of what a limited queue may still take; absolute numbers (R22).
struct Borrow {
  std::string queue;
  std::uint64_t have_tasks = 0;
  std::uint64_t have_bytes = 0;
  std::uint64_t want_tasks = 0;
  std::uint64_t want_bytes = 0;
};

struct Continue {};

using Command =
    std::variant<Enroll, Register, Created, AttachSession, SessionDemand, SessionEndWait,
                 SessionClosed, SessionOperations, SessionHeartbeat, GiveBack, Report, ProducerDone,
                 ShardOffline, Seal, TermStart, Tick, Remove, Quarantine, Continue, SetQueue, ActOn,
                 Purge, Borrow, RemoveQueue>;

// What one manager sent in one frame. Refused whole (denied) when its incarnation is not the
// manager's current one, or when the manager was declared offline and has not registered again;
// incarnation 0 is the center itself, and the only one that enroll and register need.
struct Batch {
  Incarnation incarnation;
  std::vector<Command> commands;
};

// The rules that an entry is applied by, for ever: those of the version that wrote it. A change of
// what an entry does to the ledger gets a new number, and where the rules part ways the code asks
// for it. 1: 0.1.0. 3: types and names of tasks, bearer sessions, who came and went.
enum class Rules : std::uint8_t { k1 = 1, k2 = 2, k3 = 3 };
inline constexpr Rules kRulesNewest = Rules::k3;

// One entry of the log.
struct Entry {
  Lsn index;
  std::vector<Batch> batches;
  Rules rules = kRulesNewest;
  // What the clock that its term began with said when it was proposed: real time goes on to there
  // (R15). None: an entry of 0.1.0, or the first of a term.
  std::optional<Millis> clock = {};
};

}  // namespace baton::center
