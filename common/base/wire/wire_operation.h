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
#include "common/base/wire/wire_fields.h"
#include "common/base/wire/wire_runs.h"
#include "common/base/wire/wire_status.h"
#include "common/base/wire/wire_workflow.h"

namespace baton {

// Inlining lets a reader leave out the default values of the members that it overwrites.
[[gnu::always_inline]] inline void map_fields(auto& wire, Is<Operation> auto& operation) {
  BATON_FIELD(seq, operation.seq);
  BATON_FIELD(kind, operation.kind);
  BATON_FIELD(task, operation.task);
  BATON_FIELD(token, operation.token);
  BATON_FIELD(wants_next, operation.wants_next);
  BATON_FIELD(started, operation.started);
  BATON_FIELD(lease_ms, operation.lease);
  BATON_FIELD(delay_ms, operation.delay);
  BATON_FIELD(dead, operation.dead);
  BATON_FIELD(on_failed_child, operation.on_failed_child);
  BATON_FIELD(percent, operation.percent);
  BATON_FIELD(progress, operation.progress);
  BATON_FIELD(checkpoint, operation.checkpoint);
  BATON_FIELD(log_offset, operation.log_offset);
  BATON_FIELD(log_length, operation.log_length);
  BATON_FIELD(time_limit_ms, operation.time_limit);
  BATON_FIELD(result_cut, operation.result_cut);
  BATON_FIELD(writer_killed, operation.writer_killed);
  BATON_FIELD(cut_off, operation.cut_off);
  BATON_FIELD(step, operation.step);
  BATON_FIELD(children, operation.children);
  BATON_FIELD(save_number, operation.save_number);
  BATON_FIELD(signal, operation.signal);
  BATON_FIELD(grace_ms, operation.grace);
  BATON_FIELD(workflow, operation.workflow);
  if (operation.kind == OperationKind::kNack) BATON_FIELD(fingerprint, operation.fingerprint);
  if constexpr (requires { wire.result_lsn(); }) {
    BATON_FIELD(reason, operation.reason);
    if (kIsReading<decltype(wire)> && wire.result_lsn() == 0) return;
    BATON_FIELD(result_shard, operation.result.shard);
    BATON_FIELD(result_lsn, operation.result.lsn);
    BATON_FIELD(result_bytes, operation.result.bytes);
  }
}

template <class Message>
OperationOutcome operation_outcome_from_wire(const Message& wire) {
  if (wire.code() != 0) return refused_operation(OpSeq(wire.seq()), status_from_wire(wire));
  return {.seq = OpSeq(wire.seq()),
          .message = wire.message(),
          .finished_unknown = wire.finished_unknown(),
          .news = wire.news()};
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
  out->set_news(outcome.news);
}

// ---- runs (wire_runs.h) ----

// A client must also check that neither operation has a payload or a content type.
inline bool continues_run(const Operation& last, const Operation& next) {
  return last.kind == OperationKind::kAck && next.kind == OperationKind::kAck && !last.result &&
         !next.result && id_follows(last.seq, next.seq) && id_follows(last.task, next.task) &&
         id_follows(last.token, next.token) && last.wants_next == next.wants_next &&
         last.on_failed_child == next.on_failed_child && last.started == next.started &&
         last.lease == next.lease && last.result_cut == next.result_cut &&
         last.writer_killed == next.writer_killed && last.cut_off == next.cut_off &&
         !last.workflow && !next.workflow;
}

inline bool continues_run(const OperationOutcome& last, const OperationOutcome& next) {
  return id_follows(last.seq, next.seq) && last.code == next.code && last.message.empty() &&
         next.message.empty() && last.finished_unknown == next.finished_unknown &&
         last.news == next.news;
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
  return count_items("operation", operations, kBatchItemsMax, [](const auto& run) {
    if constexpr (requires { run.result_lsn(); }) {
      if (run.result_lsn() != 0 || !run.reason().empty() || !run.progress().empty()) return false;
    } else {
      if (run.length() != 0) return false;
    }
    return enum_from_wire<OperationKind>(run.kind()) == OperationKind::kAck &&
           run.signal().empty() && !run.has_workflow() && run_fits(run.seq(), run.count()) &&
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
