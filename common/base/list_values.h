// The filters and rows of lists, shared by the ledger and the client library. They are part of the
// released library and therefore live in its namespace. wire_lists.h converts them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/agent_values.h"
#include "common/base/application_values.h"
#include "common/base/ids.h"
#include "common/base/task_options.h"
#include "common/base/task_signal.h"
#include "common/base/task_state.h"
#include "common/base/time.h"

namespace baton::client {

struct TaskInfo {
  TaskId task;
  std::string queue;  // Empty for a finished task whose details were dropped.
  TaskState state = TaskState::kNone;
  std::uint32_t priority = 0;
  std::uint32_t attempt = 0;   // Number of the current or last attempt.
  std::uint32_t failures = 0;  // Attempts that ended with a nack.
  std::uint32_t expiries = 0;
  Token token;           // Token of the current or last claim.
  SessionId session;     // Session that holds the claim.
  std::string consumer;  // Name of that session.
  Millis lease_left{0};
  Millis ready_in{0};  // Time until a delayed task becomes ready.
  WallTime created;    // 0 if unknown.
  std::string reason;  // Why it was last nacked, or is dead or quarantined.
  bool has_result = false;
  std::uint32_t result_bytes = 0;
  std::string manager;          // Manager that stores the payload.
  WallTime not_before;          // 0 if unset.
  std::uint32_t uncertain = 0;  // Attempts that were cut off and may have done their work.
  std::uint32_t percent = 0;    // Progress of the current or last attempt.
  std::string progress;
  std::uint32_t checkpoint_bytes = 0;
  std::uint32_t payload_bytes = 0;
  std::string order_key;
  std::string fair_key;
  TaskId parent;
  std::uint32_t children_open = 0;
  std::uint32_t children_failed = 0;
  TaskId retry_of;
  std::uint32_t blocked_on = 0;  // Unfinished tasks that it runs after.
  Millis expires_in{0};          // Time until a timeout or its time to live ends it; 0 if never.
  bool payload_kept = false;     // The payload exists, and is kept as long as the task's details.
  std::string type = {};
  std::string name = {};
  bool started = false;  // The claim's holder has reported that work began.
  std::vector<std::string> labels = {};
  bool migrating = false;  // Its holder was asked to hand it over.
  std::string migrating_to = {};
  bool recovering = false;  // Its agent was lost, and no later attempt has reported progress.
  std::uint64_t log_bytes = 0;
  Millis time_limit{0};        // If claimed: as in Delivery, but by the queue's current settings.
  bool result_cut = false;     // As in AckOptions.
  bool writer_killed = false;  // As in AckOptions.
  bool retrying = false;       // It is delayed after an attempt that did not succeed.
  // Of the current or last attempt, from its grant. Known for an ended one from feature level 6.
  std::optional<Millis> duration = {};
  bool suspended =
      false;  // It waits after a suspend. If it is dead, it does so again when redriven.
  std::string waits_for_signal = {};
  bool waits_for_children = false;
  std::vector<Signal> signals =
      {};                   // Those that it has received, until it finishes. Lists omit them.
  TaskId replaced_by = {};  // A later task with the option `latest` that has taken its place.
  bool has_steps = false;   // Its checkpoint was saved as a step, or by a suspend.
  TombstoneFlag tombstone = TombstoneFlag::kByName;
  TaskId newer_task = {};  // The next task with its `latest` key, if that came before it finished.
  bool overtaken = false;  // It is dead and would run after `newer_task`, so a redrive needs force.
  std::uint32_t checkpoint_pieces = 0;  // Not 0 if its checkpoint is saved in pieces.
  std::string waits_at = {};            // The name that a suspended workflow has given its wait.
  std::uint32_t unread_messages = 0;
  bool cancel_requested = false;
  std::string fingerprint = {};  // That of the nack which gave `reason`.
  // If it is dead: at least that of all tasks that died before it. 0 if it died below feature level 8.
  std::uint64_t death_stamp = 0;
  Millis dead_for{0};  // With `death_stamp`.

  // Returns true if the task stands for an event that deletes its entity.
  [[nodiscard]] bool is_tombstone() const { return is_tombstone_task(tombstone, name); }
};

// Holds if a task's payload is JSON and has this field at any depth, or if the task has this header.
struct FieldMatch {
  std::string path;   // "customer", or with the objects around it: "order.customer"
  std::string value;  // The content of a string, or a number, true, false or null.
};

// How far a search has come, with this page and all before it.
struct SearchProgress {
  std::uint64_t searched = 0;  // The number of payloads that were read.
  std::uint32_t percent = 0;
  WallTime back_to{};  // It has read the kept payloads that were stored since then. 0 if none.
  std::vector<ShardId> unreachable_shards{};  // If there are any, the result is partial.
};

// Selects the tasks of a list. A field that is empty or 0 matches every task.
struct TaskFilter {
  std::string reason_has;  // Substring of the last reason.
  WallTime created_before;
  std::uint32_t attempts_min = 0;
  std::string order_key;
  std::string fair_key;
  bool newest_first = false;           // If set, an empty queue name means all queues.
  std::vector<TaskState> states = {};  // Matches any of these.
  std::string type = {};               // ASCII case is ignored.
  std::string name_has = {};
  WallTime created_after = {};
  TaskId parent = {};
  std::optional<bool> started = {};  // Applies to claimed tasks only.
  // Matches a last reason that differs from this one only in numbers other than exit codes and
  // signals. The library applies it to each page, which can leave the page short or empty.
  std::optional<std::string> reason_like = {};
  std::string consumer = {};  // Name of the consumer or agent that holds the task.
  std::uint32_t priority = 0;
  bool retrying = false;  // As in TaskInfo.
  // All must hold. The managers then search their payloads, newest first, and each page ends after
  // about half a second, even if it is empty. To stop the search, ask for no further page.
  std::vector<FieldMatch> where = {};
  std::vector<TaskId> tasks = {};  // Only these, at most 1,000, in this order and in one page.
};

// Why a task is in its state. The numbers match ExplainCode in proto/broker.proto.
enum class ExplainCode : std::uint8_t {
  kNone = 0,
  kFinished = 1,
  kRunning = 2,
  kDelayed = 3,  // Its start time has not come.
  kBackoff = 4,  // It failed and waits for a retry.
  kPaused = 5,
  kNoConsumer = 6,
  kTurn = 7,  // Other tasks are ahead of it.
  kInFlightLimit = 8,
  kFairKeyLimit = 9,
  kRateLimit = 10,
  kOrderKey = 11,  // An earlier task with the same ordering key has not finished.
  kAfter = 12,     // Tasks that it runs after have not finished.
  kChildren = 13,  // It was acked or suspended, and its children have not finished.
  kDecision = 14,  // A person must decide.
  kDead = 15,
  kQuarantined = 16,
  kManagerAway = 17,  // The manager that stores its payload is offline.
  kBarred = 18,       // The consumers' managers could not fetch its payload.
  kPending = 19,      // It waits for its parent's ack.
  kPurging = 20,
  kDeadlock = 21,  // It waits for tasks that wait for each other.
  kNoAgent = 22,   // No live agent serves its type and labels.
  kSignal = 23,    // It waits for a signal.
};

// A queue is flowing unless it has had tasks that are due for a minute, and has finished none.
enum class QueueFlow : std::uint8_t {
  kFlowing = 0,
  kBusy = 1,     // Its tasks only take long.
  kSlow = 2,     // Some tasks are running, but the oldest waits for something else.
  kStopped = 3,  // No task is running, or the attempts keep failing.
};
constexpr const char* to_string(QueueFlow flow) {
  if (flow == QueueFlow::kStopped) return "stopped";
  if (flow == QueueFlow::kSlow) return "slow";
  return flow == QueueFlow::kBusy ? "busy" : "flowing";
}

// The limit that decides how far back a queue's results reach.
enum class ResultsLimit : std::uint8_t {
  kUnknown = 0,  // The cluster is below feature level 8.
  kKeep = 1,     // The queue keeps nothing.
  kKeepAge = 2,
  kKeepCount = 3,
  kKeepBytes = 4,
  kFinishedMax = 5,  // The cluster's limit for all queues together.
};
// Returns the name of the setting.
constexpr const char* to_string(ResultsLimit limit) {
  if (limit == ResultsLimit::kKeep) return "keep";
  if (limit == ResultsLimit::kKeepAge) return "keep_age";
  if (limit == ResultsLimit::kKeepCount) return "keep_count";
  if (limit == ResultsLimit::kKeepBytes) return "keep_bytes";
  return limit == ResultsLimit::kFinishedMax ? "finished_max" : "unknown";
}

struct QueueInfo {
  std::string name;
  std::uint64_t ready = 0;
  std::uint64_t delayed = 0;
  std::uint64_t claimed = 0;
  std::uint64_t dead = 0;
  std::uint64_t quarantined = 0;
  std::uint64_t done = 0;     // Total since the queue was created.
  std::uint64_t created = 0;  // Total since the queue was created.
  std::uint32_t waiting = 0;  // Consumers waiting for a task.
  std::uint64_t held = 0;
  std::uint64_t blocked = 0;
  std::uint64_t cancelled = 0;  // Total since the queue was created.
  std::uint64_t bytes = 0;      // Payload bytes of unfinished tasks.
  bool paused = false;
  std::uint64_t acked = 0;  // Blocked tasks that were acked and wait for their children.
  Millis key_window{0};     // How far back idempotency keys reach; shrinks if there are many.
  Millis oldest_ready{0};   // Age of the oldest ready task; 0 if none is ready.

  std::uint64_t retrying = 0;  // Delayed tasks that wait for a retry.
  // The next five count from the start of the center.
  std::uint64_t failed_attempts = 0;     // Nacks, and tasks given back again and again.
  std::uint64_t timed_out_attempts = 0;  // Attempts whose time limit or lease ran out.
  std::uint64_t failures_in_a_row = 0;   // Attempts of both kinds since the last ack.
  std::string last_failure = {};         // The first 200 bytes of the latest one's reason.
  Millis last_failure_age{0};

  QueueFlow flow = QueueFlow::kFlowing;  // The next four are unset while it is flowing.
  Millis stalled_for{0};
  TaskId stalled_task{};  // The oldest task that is due. Unset while the center has not found it.
  ExplainCode stalled_because = ExplainCode::kTurn;
  std::string stalled_reason = {};  // The first 300 bytes of that task's explanation.
  std::uint64_t suspended = 0;      // Blocked tasks that wait after a suspend.

  Millis results_reach{0};  // How far back finished tasks are kept without a gap.
  ResultsLimit results_limit = ResultsLimit::kUnknown;  // If unknown, so is the reach.

  [[nodiscard]] bool has_failure() const { return failed_attempts + timed_out_attempts > 0; }
};

// What happened in one step of the past.
struct PastStep {
  std::uint64_t created = 0;
  std::uint64_t done = 0;
  std::uint64_t failed = 0;   // Attempts that failed or timed out.
  std::uint64_t waiting = 0;  // Ready and delayed tasks at the end of the step.
  std::uint64_t running = 0;  // Claimed tasks at the end of the step.
  std::uint64_t blocked = 0;  // Blocked tasks at the end of the step.

  friend bool operator==(const PastStep&, const PastStep&) = default;
};

enum class PastSpan : std::uint8_t {
  kHour,  // in steps of 10 s
  kDay,   // in steps of 5 min
};

struct Past {
  WallTime end;                 // Now, which is where the last step ends.
  Millis step{0};               // The length of each step but the last.
  Millis last_step{0};          // How much of the last step has passed; at least 1 ms.
  std::vector<PastStep> steps;  // Oldest first.
};

struct HeldTask {
  TaskId task;
  std::string queue;
  Millis held{0};
  Millis lease_left{0};
  std::string name = {};
  std::string type = {};
  std::uint32_t priority = 0;
  std::uint32_t percent = 0;
  std::string progress = {};
  bool migrating = false;  // Its holder was asked to hand it over.
  std::string migrating_to = {};
};

// A session that is connected, holds claims, or disconnected recently.
struct ConsumerInfo {
  SessionId session;
  std::string name;
  std::string manager;              // Manager that it is attached to.
  bool connected = false;           // False if its connection or its manager is gone.
  bool bearer = false;              // Anyone with the task id and token may end its claims.
  std::vector<std::string> queues;  // Queues that it waits on.
  std::uint32_t claims = 0;
  std::vector<HeldTask> held;  // The 16 oldest claims.
  Millis silent{0};            // Lease time since its last sign of life.
  std::optional<AgentInfo> agent = {};
  bool has_left = false;                      // It ended its session itself, and was not lost.
  std::optional<WorkerProfile> profile = {};  // Set if a worker of this name has announced itself.
};

struct ConsumerPage {
  std::vector<ConsumerInfo> consumers;
  std::string next;  // Cursor of the next page; empty on the last one.
};

}  // namespace baton::client
