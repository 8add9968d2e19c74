// The commands, outcomes and notifications that a manager and the ledger both work with.
// wire_ledger.h converts them to and from their messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/agent_values.h"
#include "common/base/ids.h"
#include "common/base/ledger_enums.h"
#include "common/base/operation.h"
#include "common/base/protocol_enums.h"
#include "common/base/status.h"
#include "common/base/task_signal.h"
#include "common/base/time.h"

namespace baton {

// ---- commands -----------------------------------------------------------------------------------

// `user` is who has logged in at the manager. It is empty without --auth, and before Rules::k6.

// Binds a session to a new connection.
struct AttachSession {
  SessionId session;
  ConnEpoch conn_epoch;
  std::vector<Token> held;  // The claims that the client knows it holds.
  std::string consumer;
  // Anyone who presents task and token may use the session's claims. Fixed by the first attach.
  bool bearer = false;
  std::optional<AgentProfile> agent{};
  bool agent_leaves = false;  // The agent ends in order.
  std::string user{};
};

// Opens a line, or raises the session's credit.
struct SessionDemand {
  SessionId session;
  ConnEpoch conn_epoch;
  LineId line;
  std::string queue;
  Millis lease{0};          // 0 means the queue's lease.
  std::uint64_t total = 0;  // An absolute number of grants, so repeating it is harmless.
  TaskId task;              // If set, only this task may be granted.
};

struct SessionEndWait {
  SessionId session;
  ConnEpoch conn_epoch;
  LineId line;
};

// The session's connection has closed. Its lines end, but it keeps its claims.
struct SessionClosed {
  SessionId session;
  ConnEpoch conn_epoch;
};

struct SessionOperations {
  SessionId session;
  OpSeq answered_through;  // The client has all outcomes up to here, so the ledger may drop them.
  std::vector<Operation> operations;
  std::string user{};
};

struct SessionHeartbeat {
  SessionId session;
  std::vector<Token> tokens;
  std::optional<AgentLoad> load{};
  std::string user{};
};

// Returns a grant that the manager could not deliver.
struct GiveBack {
  TaskId task;
  Token token;
  GiveBackReason reason = GiveBackReason::kUndelivered;
};

// An operator's action on a list of tasks.
struct ActOn {
  TaskAction action = TaskAction::kCancel;
  std::vector<TaskId> tasks;
  std::string reason;
  std::string target{};  // Migrations: the agent that should continue. Empty means any.
  Token token{};         // Migrations: if set, act only on this claim.
  std::string user{};
  Signal signal{};
  TaskMessage message{};
  std::uint64_t signal_id = 0;
};

// ---- outcomes -----------------------------------------------------------------------------------

struct AttachOutcome {
  Status status;
  ConnEpoch conn_epoch{};
  std::vector<Token> kept{};  // The held claims that are still valid.
};

struct OperationsOutcome {
  std::vector<OperationOutcome> outcomes;
};

struct HeartbeatOutcome {
  Status status;
  std::vector<Token> lost{};
  std::optional<AgentOrders> orders{};
};

// ---- notifications ------------------------------------------------------------------------------

// A claim that the ledger has given to a session.
struct Grant {
  SessionId session;
  Incarnation manager;  // The manager that the center sends this to. Not part of the message.
  ConnEpoch conn_epoch;
  GrantNumber number;
  LineId line;
  TaskId task;
  Token token;
  std::uint32_t attempt = 0;
  Millis lease{0};
  std::uint32_t expiries = 0;

  // What earlier attempts saved last, if anything.
  ResultPlace checkpoint{};
  Token checkpoint_token{};  // The claim that saved the checkpoint.
  std::uint32_t percent = 0;
  std::string progress{};

  Millis time_limit{0};        // How long the attempt may run. 0 before Rules::k6.
  std::uint32_t failures = 0;  // 0 before Rules::k7.
  WallTime created{};  // Only for bearer sessions, since it would shorten the runs of the others.
  std::vector<Signal> signals{};
  bool has_steps = false;               // The task must not be delivered without its checkpoint.
  std::uint32_t attempt_limit = 0;      // of failures. Only for bearer sessions, since Rules::k8.
  std::uint32_t checkpoint_pieces = 0;  // The holder reads them itself, and `checkpoint` is unset.

  // Returns true if the consumer is told all about the task, also the options that only the ledger needs.
  [[nodiscard]] bool is_detailed() const { return created != WallTime(); }
};

// A claim that was taken away from its session.
struct LostClaim {
  SessionId session;
  Incarnation manager;  // As in Grant.
  ConnEpoch conn_epoch;
  TaskId task;
  Token token;
  LostCause cause = LostCause::kLease;
};

// The settings of a queue that a manager must enforce before it confirms a task.
struct QueueRule {
  std::string queue;
  bool ordered = false;  // Only the ledger can confirm this queue's tasks.
  bool limits_tasks = false;
  std::uint64_t max_bytes = 0;  // 0 means no limit.

  [[nodiscard]] bool limits_bytes() const { return max_bytes != 0; }
  [[nodiscard]] bool limited() const { return limits_tasks || limits_bytes(); }
  friend bool operator==(const QueueRule&, const QueueRule&) = default;
};

// The command that closes a shard to new tasks at `next_offset`.
struct Seal {
  ShardId shard;
  Epoch epoch;
  Life life;
  Offset next_offset;
  Offset others_from{};  // if set, the store's records from here to created_hi are not the ledger's
};

}  // namespace baton
