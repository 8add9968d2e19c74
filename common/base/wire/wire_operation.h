// Converts Operation and OperationOutcome to and from their messages. The functions are templates so
// that common/base does not depend on protobuf.
//
// An operation has two messages: v1::Operation (client to manager) and v1::LedgerOperation (manager
// to center, and in the log). Give a new field the same name in both.
//
// Readers do not validate. Writers expect an empty message.
#pragma once

#include <cstdint>

#include "common/base/limits.h"
#include "common/base/operation.h"
#include "common/base/wire/wire_options.h"
#include "common/base/wire/wire_runs.h"
#include "common/base/wire/wire_status.h"

namespace baton {

template <class Message>
concept LedgerOperationMessage = requires(const Message& message) { message.result_lsn(); };

template <class Message>
Operation operation_from_wire(const Message& wire) {
  Operation operation;
  operation.seq = OpSeq(wire.seq());
  operation.kind = enum_from_wire<OperationKind>(wire.kind());
  operation.task = TaskId(wire.task());
  operation.token = Token(wire.token());
  operation.wants_next = wire.wants_next();
  operation.started = wire.started();
  operation.lease = Millis(wire.lease_ms());
  if (wire.has_delay_ms()) operation.delay = millis_from_wire(wire.delay_ms());
  operation.dead = wire.dead();
  operation.on_failed_child = enum_from_wire<FailurePolicy>(wire.on_failed_child());
  if (wire.has_percent()) operation.percent = wire.percent();
  operation.progress = wire.progress();
  operation.checkpoint = wire.checkpoint();
  operation.log_offset = wire.log_offset();
  operation.log_length = wire.log_length();
  operation.time_limit = millis_from_wire(wire.time_limit_ms());
  operation.result_cut = wire.result_cut();
  operation.writer_killed = wire.writer_killed();
  operation.cut_off = wire.cut_off();
  operation.step = wire.step();
  operation.children = wire.children();
  operation.save_number = wire.save_number();
  if (!wire.signal().empty()) operation.signal = wire.signal();
  if constexpr (LedgerOperationMessage<Message>) {
    if (wire.result_lsn() != 0)
      operation.result = {ShardId(wire.result_shard()), Lsn(wire.result_lsn()),
                          wire.result_bytes()};
    operation.reason = wire.reason();
  }
  return operation;
}

template <class Message>
void to_wire(const Operation& operation, Message* out) {
  out->set_seq(operation.seq.value());
  out->set_kind(static_cast<decltype(out->kind())>(operation.kind));
  out->set_task(operation.task.value());
  out->set_token(operation.token.value());
  out->set_wants_next(operation.wants_next);
  out->set_started(operation.started);
  out->set_lease_ms(static_cast<std::uint32_t>(operation.lease.count()));
  if (operation.delay) out->set_delay_ms(static_cast<std::uint64_t>(operation.delay->count()));
  out->set_dead(operation.dead);
  out->set_on_failed_child(
      static_cast<decltype(out->on_failed_child())>(operation.on_failed_child));
  if (operation.percent) out->set_percent(*operation.percent);
  // Setting a string allocates, even if it is empty.
  if (!operation.progress.empty()) out->set_progress(operation.progress);
  out->set_checkpoint(operation.checkpoint);
  out->set_log_offset(operation.log_offset);
  out->set_log_length(operation.log_length);
  out->set_time_limit_ms(static_cast<std::uint64_t>(operation.time_limit.count()));
  out->set_result_cut(operation.result_cut);
  out->set_writer_killed(operation.writer_killed);
  out->set_cut_off(operation.cut_off);
  out->set_step(operation.step);
  out->set_children(operation.children);
  out->set_save_number(operation.save_number);
  if (!operation.signal.empty()) out->set_signal(operation.signal);
  if constexpr (LedgerOperationMessage<Message>) {
    out->set_result_shard(operation.result.shard.value());
    out->set_result_lsn(operation.result.lsn.value());
    out->set_result_bytes(operation.result.bytes);
    if (!operation.reason.empty()) out->set_reason(operation.reason);
  }
}

template <class Message>
OperationOutcome operation_outcome_from_wire(const Message& wire) {
  if (wire.code() != 0) return refused_operation(OpSeq(wire.seq()), status_from_wire(wire));
  return {OpSeq(wire.seq()), ErrorCode::kOk, wire.message(), wire.finished_unknown()};
}

template <class Message>
void to_wire(const OperationOutcome& outcome, Message* out) {
  out->set_seq(outcome.seq.value());
  out->set_code(static_cast<decltype(out->code())>(outcome.code));
  if (!outcome.message.empty()) {
    set_cause(outcome.cause, out);
    out->set_message(outcome.message);
  }
  out->set_finished_unknown(outcome.finished_unknown);
}

// ---- runs (wire_runs.h) ----

// A client must also check that neither operation has a payload or a content type.
inline bool continues_run(const Operation& last, const Operation& next) {
  return last.kind == OperationKind::kAck && next.kind == OperationKind::kAck && !last.result &&
         !next.result && id_follows(last.seq, next.seq) && id_follows(last.task, next.task) &&
         id_follows(last.token, next.token) && last.wants_next == next.wants_next &&
         last.on_failed_child == next.on_failed_child && last.started == next.started &&
         last.lease == next.lease && last.result_cut == next.result_cut &&
         last.writer_killed == next.writer_killed && last.cut_off == next.cut_off;
}

inline bool continues_run(const OperationOutcome& last, const OperationOutcome& next) {
  return id_follows(last.seq, next.seq) && last.code == next.code && last.message.empty() &&
         next.message.empty() && last.finished_unknown == next.finished_unknown;
}

inline void advance_in_run(Operation& operation, std::uint32_t by) {
  operation.seq = id_in_run(operation.seq, by);
  operation.task = id_in_run(operation.task, by);
  operation.token = id_in_run(operation.token, by);
}

inline void advance_in_run(OperationOutcome& outcome, std::uint32_t by) {
  outcome.seq = id_in_run(outcome.seq, by);
}

// Checks the runs and the limit of one request, and returns the number of its operations.
template <class Messages>
Result<std::size_t> count_operations(const Messages& operations) {
  using Message = typename Messages::value_type;
  return count_items("operation", operations, kBatchItemsMax, [](const Message& run) {
    if constexpr (LedgerOperationMessage<Message>) {
      if (run.result_lsn() != 0 || !run.reason().empty() || !run.progress().empty()) return false;
    } else {
      if (run.length() != 0) return false;
    }
    return enum_from_wire<OperationKind>(run.kind()) == OperationKind::kAck &&
           run.signal().empty() && run_fits(run.seq(), run.count()) &&
           run_fits(TaskId(run.task()), run.count()) && run_fits(run.token(), run.count());
  });
}

// Checks the runs and the limit of one answer, and returns the number of its outcomes.
template <class Messages>
Result<std::size_t> count_outcomes(const Messages& outcomes) {
  return count_items("outcome", outcomes, kBatchItemsMax, [](const auto& run) {
    return run.message().empty() && run_fits(run.seq(), run.count());
  });
}

}  // namespace baton
