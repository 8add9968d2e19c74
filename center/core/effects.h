// What applying an entry brings about: answers, grants, transitions.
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
};

struct RegisterOutcome {
  RegisterResult result = RegisterResult::kUnknown;
  Offset created_hi;
  Incarnation incarnation;
  Epoch epoch;  // the registered ones
  Life life;
};

struct Winner {
  Offset offset;
  TaskId task;
  ErrorCode code = ErrorCode::kOk;
  bool duplicate = false;              // by its idempotency key
  TaskState state = TaskState::kNone;  // duplicate: of the winner
};

struct CreatedOutcome {
  Status status;
  Offset created_hi;
  std::vector<Winner> winners;
  std::vector<std::pair<std::string, QueueId>> queues;
};

struct ActedItem {
  Status status;
  TaskState state = TaskState::kNone;  // of the task afterwards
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
  std::uint64_t tasks = 0;  // what the manager has now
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
  kSuperseded = 15,  // no change: an operation with an old token was refused; recorded
  kDuplicate = 16,   // void: the producer's number already names another task
  kExtended = 17,
  kCancelled = 18,
  kKilled = 19,         // dead by its holder's, or an operator's, word
  kExpiriesSpent = 20,  // dead: too many attempts were cut off
  kTotalTimeout = 21,   // dead
  kWaitTimeout = 22,    // dead
  kTimeToLive = 23,     // cancelled
  kUncertain = 24,      // held: its attempt was cut off, and its queue wants a person to look
  kRedriven = 25,
  kDiscarded = 26,
  kResumed = 27,
  kCompleted = 28,  // done by an operator's word
  kPurged = 29,
  kDelayOver = 30,
  kUnblocked = 31,  // its turn in its ordering key has come, or what it runs after has finished
  kDependencyFailed = 32,  // dead: a task that it was to run after
  kChildrenDone = 33,
  kChildFailed = 34,
  kParentAcked = 35,
  kParentGone = 36,  // void: the claim that spawned it ended otherwise
  kSaved = 37,       // no change: a checkpoint
  kStarted = 38,     // no change: its holder has reported that the work began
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
  // Ledger::queue_name() names it. None: the task is void from the start, or was forgotten before;
  // or, in an entry before Rules::k3, the tasks are of several queues.
  QueueId queue{};
  std::uint32_t type = 0;  // Effects::type_of() names it; 0: none

  // Whether `next` says the same of the tasks right behind, whatever their queue and type.
  [[nodiscard]] bool leads_to(const Transition& next) const {
    return first.value() + count == next.first.value() && from == next.from && to == next.to &&
           cause == next.cause && token == next.token && session == next.session;
  }
};

// Somebody came or went. A center only comes: its end leaves no entry.
struct Presence {
  enum class Who : std::uint8_t { kConsumer = 1, kManager = 2, kCenter = 3 };
  Who who = Who::kConsumer;
  bool up = false;
  SessionId session{};     // of a consumer
  std::string consumer{};  // its name
  std::string manager{};   // the manager, or where the consumer is or was attached

  friend bool operator==(const Presence&, const Presence&) = default;
};

struct BatchEffects {
  // Not ok: the whole batch was refused (its manager's incarnation is not current) and `outcomes`
  // is empty.
  Status status;
  std::vector<Outcome> outcomes;  // one per command, in order
};

struct Effects {
  std::vector<BatchEffects> batches;  // one per batch of the entry, in order
  std::vector<Grant> grants;
  std::vector<LostClaim> lost;
  std::vector<QueueRule> rules;  // that changed
  std::vector<Transition> transitions;
  // Wall readings moved by more than 60 s between two ticks: an alarm.
  bool calendar_jumped = false;

  // The next four are empty before Rules::k3.
  std::vector<std::string> types{};  // that the transitions name, each once
  std::vector<Presence> presence{};  // in order
  std::vector<Millis> waited{};      // for each grant of a first attempt: since the task was stored
  std::vector<Millis> ran{};         // for each attempt that ended and counts: since its grant

  [[nodiscard]] std::string_view type_of(const Transition& transition) const {
    return transition.type == 0 ? std::string_view() : types[transition.type - 1];
  }
};

}  // namespace baton::center
