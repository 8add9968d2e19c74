// Effects: the results of applying an entry, such as outcomes, grants and transitions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "center/core/command.h"
#include "common/base/task_state.h"

namespace baton::center {

using client::TaskState;

struct SimpleOutcome {
  Status status;
};

struct EnrollOutcome {
  Status status;
  ClusterId cluster;
  ShardId shard;
  Offset created_hi;
  Epoch epoch;
  bool has_rivals = false;  // see ShardGroup
  bool awaits_copies = false;
};

// The life with this epoch began to append at `from`.
struct LifeStart {
  Epoch epoch;
  Offset from;

  friend bool operator==(const LifeStart&, const LifeStart&) = default;
};

struct RegisterOutcome {
  RegisterResult result = RegisterResult::kUnknown;
  Offset created_hi;
  Incarnation incarnation;
  Epoch epoch;  // the epoch and life that are registered
  Life life;
  std::vector<LifeStart> starts{};  // for an outdated store: the lives that wrote the known tasks
};

struct Winner {
  Offset offset;
  TaskId task;
  ErrorCode code = ErrorCode::kOk;
  bool duplicate = false;              // the idempotency key already belongs to `task`
  TaskState state = TaskState::kNone;  // if duplicate, the state of `task`
};

struct CreatedOutcome {
  Status status;
  Offset created_hi;
  std::vector<Winner> winners;
  std::vector<std::pair<std::string, QueueId>> queues;
};

struct ActedItem {
  Status status;
  TaskState state = TaskState::kNone;  // the task's state after the action
  bool ignored = false;                // the task already had this signal with another value
};

struct ActOutcome {
  std::vector<ActedItem> items;  // one per task, in order
};

struct PurgeOutcome {
  Status status;
  std::uint64_t tasks = 0;
};

struct BorrowOutcome {
  Status status;
  std::uint64_t tasks = 0;  // the manager's total after this command
  std::uint64_t bytes = 0;
  QueueRule rule;
};

using Outcome =
    std::variant<SimpleOutcome, EnrollOutcome, RegisterOutcome, CreatedOutcome, AttachOutcome,
                 OperationsOutcome, HeartbeatOutcome, ActOutcome, PurgeOutcome, BorrowOutcome>;

enum class Cause : std::uint8_t {
  kCreated = 1,
  kGranted = 2,
  kAck = 3,
  kNack = 4,
  kReleased = 5,
  kUndelivered = 6,
  kUnreachable = 7,
  kExpired = 8,
  kAttemptTimeout = 9,
  kBackoffOver = 10,
  kAttemptsSpent = 11,
  kDamaged = 12,
  kSealed = 13,
  kRemoved = 14,     // its manager was removed
  kSuperseded = 15,  // no change: an operation with an old token was refused
  kDuplicate = 16,   // void: the record was refused, or another task has its number or key
  kExtended = 17,
  kCancelled = 18,
  kKilled = 19,         // dead: requested by the holder or an operator
  kExpiriesSpent = 20,  // dead: too many attempts were cut off
  kTotalTimeout = 21,   // dead
  kWaitTimeout = 22,    // dead
  kTimeToLive = 23,     // cancelled
  kUncertain = 24,      // held: the attempt was cut off, and the queue has on_uncertain=hold
  kRedriven = 25,
  kDiscarded = 26,
  kResumed = 27,
  kCompleted = 28,  // done: declared by an operator
  kPurged = 29,
  kDelayOver = 30,
  kUnblocked = 31,         // it got its ordering key, or its dependencies have finished
  kDependencyFailed = 32,  // dead: a task that it runs after has failed
  kChildrenDone = 33,
  kChildFailed = 34,
  kParentAcked = 35,      // or suspended
  kParentGone = 36,       // void: the claim that spawned it ended without an ack
  kSaved = 37,            // no change: a checkpoint was saved
  kStarted = 38,          // no change: its holder has reported that the work began
  kMigrationAsked = 39,   // no change: its holder was asked to hand it over
  kMigrated = 40,         // its holder has handed it over
  kMigrationForced = 41,  // an operator migrated it without waiting for its holder
  kOutput = 42,           // no change: a chunk was added to its log
  kRestored = 43,         // the claim was open in the backup, or another task has the key now
  kRunNow = 44,           // an operator ended its delay or backoff
  kPostponed = 45,        // its holder has given it back for a while
  kSuspended = 46,    // its holder has given it back to wait for a time, a signal or its children
  kSignal = 47,       // no change: it has received a signal
  kSignalled = 48,    // the signal that it waited for has come, or any news for a workflow
  kReplaced = 49,     // cancelled: a later task with the option `latest` has its key
  kStepsLost = 50,    // dead: the checkpoint with its steps is lost
  kDeadTooLong = 51,  // cancelled: discarded because of its queue's discard_dead_after
  kMessage = 52,      // no change: it has received a message
  kCancelRequested = 53,  // no change: it was asked to clean up and end
  kCleanedUp = 54,        // cancelled: its holder has followed that request
};
std::string_view to_string(Cause cause);

// `count` consecutive tasks went from one state to another. The archive keeps these with their
// entry.
struct Transition {
  TaskId first;
  std::uint32_t count = 1;
  TaskState from = TaskState::kNone;
  TaskState to = TaskState::kNone;
  Cause cause = Cause::kCreated;
  Token token;
  SessionId session;
  // See Ledger::queue_name(). Unset if the task is void from the start or already forgotten. Before
  // Rules::k5 it is also unset if the tasks belong to several queues.
  QueueId queue{};
  std::uint32_t type = 0;        // see Effects::type_of(); 0 means no type
  bool from_checkpoint = false;  // a grant that carries a checkpoint, since Rules::k5
  // Who created or acted on the tasks, or else whose `session` is. See Effects::user_of().
  std::uint32_t user = 0;

  // Returns true if `next` is the same step for the directly following tasks, ignoring queue, type
  // and user.
  [[nodiscard]] bool leads_to(const Transition& next) const {
    return first.value() + count == next.first.value() && from == next.from && to == next.to &&
           cause == next.cause && token == next.token && session == next.session;
  }
};

enum class AgentNews : std::uint8_t {
  kUpOrDown = 0,
  kOverloaded = 1,
  kDraining = 2,
  kRecovered = 3,
  kHeartbeat = 4,
};

// A consumer, manager, center or agent went up or down, or there is other news of an agent. A center
// only goes up, because stopping writes no entry.
struct Presence {
  enum class Who : std::uint8_t { kConsumer = 1, kManager = 2, kCenter = 3, kAgent = 4 };
  Who who = Who::kConsumer;
  bool up = false;
  SessionId session{};     // consumers and agents only
  std::string consumer{};  // the consumer's name
  std::string manager{};   // the manager, or where the consumer is or was attached
  AgentNews news = AgentNews::kUpOrDown;
  AgentLoad load{};  // heartbeats only

  friend bool operator==(const Presence&, const Presence&) = default;
};
// Returns the cause that the feed shows, such as "up" or "overloaded".
std::string_view cause_of(const Presence& presence);

// Asks an agent for a heartbeat now, because its orders have changed.
struct Wake {
  SessionId session;
  Incarnation manager;

  friend bool operator==(const Wake&, const Wake&) = default;
};

struct BatchEffects {
  // An error if the whole batch was refused because its manager is offline or has restarted.
  // `outcomes` is then empty.
  Status status;
  std::vector<Outcome> outcomes;  // one per command, in order
};

// The text that a transition with Cause::kOutput added to its claim's log.
struct NewOutput {
  std::uint64_t transition = 0;  // its index in the entry
  std::uint64_t offset = 0;
  std::uint32_t length = 0;
  friend bool operator==(const NewOutput&, const NewOutput&) = default;
};

// The name of what a transition with Cause::kSignal or Cause::kMessage gave to one of its tasks.
struct NewSignal {
  std::uint64_t transition = 0;  // its index in the entry
  TaskId task;
  std::string name;
  friend bool operator==(const NewSignal&, const NewSignal&) = default;
};

// A claim that ended at its time limit.
struct TimedOut {
  Token token;
  Millis limit{0};
  friend bool operator==(const TimedOut&, const TimedOut&) = default;
};

// An attempt that was nacked or given back once more, or whose time limit or lease ran out.
struct FailedAttempt {
  std::uint64_t transition = 0;  // the index in the entry of the one that ended its claim
  bool timed_out = false;
  std::string reason;
};

// A claim to which a rate applies. Without a task it says that the queue's rates may have changed.
struct RatedClaim {
  QueueId queue;
  TaskId task{};
  std::string fair_key{};   // empty for the queue's own rate
  std::uint32_t count = 0;  // The rate allows this many claims in each period.
  Millis period{0};
  Millis at{0};           // real time
  bool refunded = false;  // A claim that reached no worker is taken off the rate.
};

// Records that their shard may no longer have to keep. It is only a hint for garbage collection.
struct Freed {
  ShardId shard;
  std::uint32_t payloads = 0;  // so many from the offset `at`; if 0, one record of the batch `at`
  std::uint64_t at = 0;
  std::uint64_t bytes = 0;
};

struct Effects {
  std::vector<BatchEffects> batches;  // one per batch of the entry, in order
  std::vector<Grant> grants;
  std::vector<LostClaim> lost;
  std::vector<QueueRule> rules;  // the rules that changed
  std::vector<Transition> transitions;
  // The wall clock jumped by more than 60 s between two ticks. The service raises an alarm.
  bool calendar_jumped = false;
  // A worker presented this token, which the ledger has not granted yet. Likewise.
  Token future_token{};
  bool shards_changed = false;  // Managers must hear at once who holds and serves the shards.

  // The next four are empty before Rules::k5.
  std::vector<std::string> types{};  // the distinct task types in `transitions`
  std::vector<Presence> presence{};  // in order
  std::vector<Millis> waited{};      // time from storing to grant, for each first claim
  std::vector<Millis> ran{};         // duration of each attempt that ended and counts

  std::vector<Wake> wakes{};

  std::vector<NewOutput> outputs{};  // in order
  std::vector<NewSignal> signals{};  // in order

  std::vector<TimedOut> timeouts{};  // empty before Rules::k6
  std::vector<Token> agents_lost{};  // likewise: the claims that left their tasks recovering

  std::vector<FailedAttempt> failures{};  // in order; the archive does not keep them
  std::vector<QueueId> stepped{};         // the queue of each step that was saved; likewise
  std::vector<RatedClaim> rated{};        // in order; not archived, and empty before Rules::k7
  std::vector<Freed> freed{};             // not archived

  std::vector<CatalogItem> catalog{};  // the items that were written or deleted, in order
  std::vector<std::string> users{};    // the distinct users in `transitions`

  // Empties all fields but keeps their memory.
  void clear();

  [[nodiscard]] std::string_view type_of(const Transition& transition) const {
    return transition.type == 0 ? std::string_view() : types[transition.type - 1];
  }
  [[nodiscard]] std::string_view user_of(const Transition& transition) const {
    return transition.user == 0 ? std::string_view() : users[transition.user - 1];
  }
};

}  // namespace baton::center
