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
  std::string next;         // cursor of the next page; empty at the end
  std::uint64_t index = 0;  // ledger index that this is true for
};

struct TaskResult {
  TaskId task;
  Token token;
  std::string result;
  std::string content_type;  // empty: none was stated
};

// What an action did with one task.
struct ActOutcome {
  TaskId task;
  // not_found; conflict: its state does not allow it; unavailable: nobody could say in time.
  Status status;
  TaskState state = TaskState::kNone;  // afterwards
};

// "finished", "no_consumer", ...
std::string_view to_string(ExplainCode code);

struct Explanation {
  TaskInfo task;
  std::string sentence;
  ExplainCode because = ExplainCode::kNone;
  TaskId other;  // the task that it waits for, if it is one
};

struct QueueDetail {
  QueueInfo info;
  QueueSettings settings;
  std::uint64_t keys = 0;        // idempotency keys remembered
  std::uint64_t order_keys = 0;  // ordering keys in use
  std::uint64_t fair_keys = 0;   // fairness keys with tasks
  std::uint64_t finished_kept = 0;
  std::uint64_t finished_kept_bytes = 0;
};

struct QueuePage {
  std::vector<QueueInfo> queues;
  std::string next;
  std::uint64_t index = 0;
};

struct ManagerInfo {
  std::string name;
  std::string address;
  bool up = false;
  WallTime since;  // up, or down, since then
  std::vector<ShardId> shards;
  std::uint64_t waiting = 0;  // tasks ready or delayed on its shards
  std::uint64_t lag = 0;      // tasks that it has and the ledger does not know yet
  std::uint64_t sessions = 0;
  bool sealed = false;  // one of its shards was sealed
  StoreId store;
  Incarnation incarnation;
  Millis clock_off{0};  // its calendar is so far ahead of most others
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
  std::uint64_t memory_bytes = 0;  // of the ledger's own containers
  std::uint64_t snapshot_index = 0;
  std::uint64_t state_hash = 0;
  std::uint64_t grants = 0;       // ever
  std::uint64_t completions = 0;  // ever
  std::uint64_t superseded = 0;   // operations refused for an old token, ever
  WallTime up_since;
  std::uint64_t audit_violations = 0;  // promises that the center's auditor saw broken
  std::uint64_t tasks_held = 0;
  std::uint64_t tasks_blocked = 0;
  std::uint64_t tasks_dead = 0;
  Millis clock_off{0};  // its calendar is so far ahead of most managers'
};

// One change of a task, or something that was noted about it.
struct HistoryEvent {
  std::uint64_t index = 0;  // the ledger entry that brought it about
  std::uint64_t term = 0;
  WallTime time;         // about when; 0: not known
  Millis lease_time{0};  // the ledger's own clock
  TaskState from = TaskState::kNone;
  TaskState to = TaskState::kNone;  // both kNone: only noted
  std::string cause;                // "created", "granted", "ack", "nack", "expired", ...
  Token token;                      // of the claim that is meant
  std::uint32_t attempt = 0;        // 0: none, or it cannot be told
  bool uncertain = false;  // the attempt was cut off: its holder may still have been working
  std::string manager;     // through which it came; of a creation: that keeps the payload
  std::string consumer;
  SessionId session;
  std::string reason;  // of a nack, as it was given
};

struct HistoryPage {
  std::vector<HistoryEvent> events;  // oldest first
  std::string next;                  // cursor of the next page; empty at the end
  std::uint64_t kept_from = 0;       // ledger entries below are not kept (any more)
};

// What watches the ledger, and what is kept of its past.
struct AuditInfo {
  std::uint64_t violations = 0;  // promises seen broken since the center's start
  std::string first_violation;
  std::uint64_t checked_from = 0;  // the first entry that was watched
  std::uint64_t checked_entries = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t archive_first = 0;
  std::uint64_t archive_last = 0;
  std::uint64_t archive_bytes = 0;
  std::uint64_t archive_segments = 0;
  std::uint64_t indexes_waiting = 0;
  bool replayable = false;  // `baton audit verify` can replay all that is kept
};

}  // namespace baton::client
