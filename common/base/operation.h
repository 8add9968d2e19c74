// Operation: what a consumer does with a claim. The client, the manager and the ledger share this
// struct; wire_operation.h converts it to and from its messages.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/ids.h"
#include "common/base/ledger_enums.h"
#include "common/base/record_kind.h"
#include "common/base/status.h"
#include "common/base/task_options.h"
#include "common/base/time.h"
#include "common/base/workflow_values.h"

namespace baton {

// The location of a result or checkpoint record. Converts to false if there is no record.
struct ResultPlace {
  ShardId shard;
  Lsn lsn;
  std::uint32_t bytes = 0;

  explicit operator bool() const { return static_cast<bool>(lsn); }
  friend bool operator==(const ResultPlace&, const ResultPlace&) = default;
};

struct Operation {
  OpSeq seq{};  // Counts from 1 within the session, without gaps.
  OperationKind kind = OperationKind::kAck;
  TaskId task{};
  Token token{};
  bool wants_next = false;  // Ack, nack, release: raise the session's credit by one.
  bool started = false;     // Release: the handler had begun to work.
  Millis lease{0};          // Extend: the new lease.

  // The manager fills these two in from the payload that the client sends with the operation.
  ResultPlace result{};  // Ack: the stored result. Save: the stored checkpoint.
  std::string reason{};  // Nack.

  std::optional<Millis> delay{};  // Nack: replaces the backoff. Postpone, suspend.
  bool dead = false;              // Nack: do not retry the task.
  FailurePolicy on_failed_child = FailurePolicy::kDefault;  // Ack.
  std::optional<std::uint32_t> percent{};                   // Save.
  std::string progress{};                                   // Save.
  bool checkpoint = false;  // Save: replace the checkpoint with `result`, even if that is unset.

  // Output: `result` holds `log_length` bytes of the claim's log, from `log_offset`.
  std::uint32_t log_length = 0;
  std::uint64_t log_offset = 0;

  Millis time_limit{0};        // Time out: the limit that has passed.
  bool result_cut = false;     // Ack.
  bool writer_killed = false;  // Ack.
  bool cut_off = false;        // Nack, release: nobody knows what the attempt did.
  // A suspend also has all options of a save.
  bool step = false;              // Save: the checkpoint records a finished step.
  bool children = false;          // Suspend: wait until all children have ended.
  std::uint64_t save_number = 0;  // Save: if not 0, it must be above the claim's earlier numbers.
  std::string signal{};           // Suspend: the name of the signal to wait for.
  Millis grace{0};                // Renew: how long the claim may outlast its time limit.
  std::optional<WorkflowOptions> workflow{};  // Ack, nack, save, suspend.
  std::string fingerprint{};                  // Nack.

  [[nodiscard]] bool saves() const {
    return kind == OperationKind::kSave || kind == OperationKind::kSuspend;
  }
  [[nodiscard]] bool postpones() const {
    return kind == OperationKind::kPostpone || kind == OperationKind::kSuspend;
  }
  [[nodiscard]] bool saves_piece() const { return workflow && workflow->keep; }
  [[nodiscard]] bool waits_for_news() const { return workflow && workflow->news; }
  // Returns true if a suspend waits for news, or names something else to wait for and nothing beside
  // its children.
  [[nodiscard]] bool has_valid_wait() const {
    return waits_for_news() || children != (delay || !signal.empty());
  }

  [[nodiscard]] bool ends_claim() const {
    return kind == OperationKind::kAck || kind == OperationKind::kNack ||
           kind == OperationKind::kRelease || kind == OperationKind::kHandOver ||
           kind == OperationKind::kTimeOut || postpones();
  }
  // Returns the kind of the record that `result` points to.
  [[nodiscard]] RecordKind record_kind() const {
    if (kind == OperationKind::kOutput) return RecordKind::kOutput;
    return saves() ? RecordKind::kCheckpoint : RecordKind::kResult;
  }
  // Resets options that belong to other kinds. A manager validates only the options of the given
  // kind, so it must not forward the others.
  void clear_unused_options() {
    if (!ends_claim()) wants_next = false;
    if (kind != OperationKind::kAck) {
      on_failed_child = FailurePolicy::kDefault;
      result_cut = writer_killed = false;
    }
    if (kind != OperationKind::kRelease && kind != OperationKind::kNack) cut_off = false;
    if (kind != OperationKind::kTimeOut) time_limit = Millis(0);
    if (kind != OperationKind::kRenew) grace = Millis(0);
    if (kind != OperationKind::kNack) {
      dead = false;
      fingerprint.clear();
    }
    if (kind != OperationKind::kNack && !postpones()) delay.reset();
    if (kind != OperationKind::kSuspend) {
      children = false;
      signal.clear();
    }
    if (!saves()) {
      step = false;
      save_number = 0;
      percent.reset();
      progress.clear();
      checkpoint = false;
    }
    if (kind != OperationKind::kOutput) log_offset = log_length = 0;
    if (kind != OperationKind::kAck && kind != OperationKind::kNack && !saves()) workflow.reset();
  }
};

struct OperationOutcome {
  OpSeq seq{};
  ErrorCode code = ErrorCode::kOk;
  std::string message{};
  bool finished_unknown = false;  // The task has finished, but the ledger cannot tell by whom.
  ErrorCause cause = ErrorCause::kOther;
  std::uint64_t news = 0;  // After a workflow's save: as in WorkflowInfo.
};

inline OperationOutcome refused_operation(OpSeq seq, const Status& error) {
  return {.seq = seq, .code = error.code(), .message = error.message(), .cause = error.cause()};
}

}  // namespace baton
