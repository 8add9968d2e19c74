#include "manager/service/consume/operation_intake.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/log_chunk.h"
#include "manager/service/consume/session_checks.h"
#include "manager/service/wire.h"

namespace baton::manager {

OperationIntake::OperationIntake(ServiceContext& context, ShardLogs& logs, const CenterLink& link,
                                 ResultWatch& results, DiskWatch& disk,
                                 std::function<bool()> may_append,
                                 std::function<void(Request)> on_ready)
    : context_(context),
      logs_(logs),
      link_(link),
      results_(results),
      disk_(disk),
      may_append_(std::move(may_append)),
      on_ready_(std::move(on_ready)) {}

void OperationIntake::submit(Request request, const v1::Operations& wire,
                             std::span<const std::string_view> payloads) {
  Lsn last_lsn;
  request.accepted.reserve(sum_of_run_sizes(wire.operation()));
  for (std::size_t i = 0; i < payloads.size(); ++i) {
    const v1::Operation& one = wire.operation(static_cast<int>(i));
    const bool saves = one.kind() == v1::SAVE || one.kind() == v1::SUSPEND;
    const Result<Operation> operation =
        saves ? accept_save(request, one, payloads[i]) : accept(one, payloads[i]);
    if (operation.ok()) {
      last_lsn = std::max(last_lsn, operation.value().result.lsn);
      unfold_run(operation.value(), run_size(one), request.accepted);
    } else {
      const Status refusal = operation.status();
      if (refusal.code() == ErrorCode::kUnavailable && !request.unstored)
        request.unstored = Token(one.token());
      unfold_run(refused_operation(OpSeq(one.seq()), refusal), run_size(one), request.refused);
    }
  }
  if (last_lsn || must_wait(request)) {
    enqueue(std::move(request), last_lsn);
  } else {
    on_ready_(std::move(request));
  }
}

Result<Operation> OperationIntake::accept(const v1::Operation& wire, std::string_view payload) {
  BATON_RETURN_IF_ERROR(check_operation(wire));
  Operation operation = from_wire<Operation>(wire);
  BATON_RETURN_IF_ERROR(link_.require(need_of_operation(wire)));
  operation.clear_unused_options();
  if (operation.workflow && !operation.saves()) operation.workflow->step_failure.clear();
  if (wire.kind() == v1::NACK) operation.reason = payload;
  if (wire.kind() == v1::OUTPUT) BATON_RETURN_IF_ERROR(store_chunk(payload, operation));
  if (!payload.empty() && (wire.kind() == v1::ACK || operation.saves())) {
    BATON_RETURN_IF_ERROR(store_record(payload, wire.content_type(), operation));
  }
  return operation;
}

// A save waits for the postponed ones of its claim, or their repeats would overwrite it.
Result<Operation> OperationIntake::accept_save(const Request& request, const v1::Operation& wire,
                                               std::string_view payload) {
  std::map<OpSeq, Token>& postponed = postponed_saves_[request.connection];
  const OpSeq seq(wire.seq());
  const Token token(wire.token());
  postponed.erase(postponed.begin(), postponed.upper_bound(request.answered_through));
  postponed.erase(seq);
  const bool overtakes =
      std::any_of(postponed.begin(), postponed.lower_bound(seq),
                  [token](const auto& earlier) { return earlier.second == token; });
  Result<Operation> operation =
      overtakes
          ? Status(ErrorCode::kRetryLater, "an earlier checkpoint of this claim waits for room")
          : accept(wire, payload);
  if (operation.status().code() == ErrorCode::kRetryLater && postponed.size() < kBatchItemsMax)
    postponed.emplace(seq, token);
  return operation;
}

// A record is identified by its claim, kind and batch, so two chunks of a claim must not share a batch.
Status OperationIntake::store_chunk(std::string_view bytes, Operation& operation) {
  BATON_ASSIGN_OR_RETURN(const LogChunk chunk, decode_log_chunk(bytes));
  if (chunk.offset != operation.log_offset || chunk.length != operation.log_length)
    return {ErrorCode::kInvalidArgument, "log_offset and log_length do not describe the chunk"};
  const Token token = operation.token;
  if (writing_chunks_.contains(token))
    return {ErrorCode::kRetryLater, "the claim's previous chunk is still being written"};
  BATON_RETURN_IF_ERROR(store_record(bytes, {}, operation));
  writing_chunks_.insert(token);
  const auto written = [this, token](const Status&) { writing_chunks_.erase(token); };
  logs_.writer().when_durable(operation.result.lsn, context_.guarded(written));
  return {};
}

Status OperationIntake::store_record(std::string_view bytes, const std::string& content_type,
                                     Operation& operation) {
  if (!may_append_()) {
    return {ErrorCode::kUnavailable,
            "this manager cannot store a result: it is not registered with the center, or does not "
            "lead its shard"};
  }
  LogWriter& log = logs_.writer();
  if (log.is_stalled()) return {ErrorCode::kUnavailable, kShardStalled};
  BATON_RETURN_IF_ERROR(disk_.admit_result(bytes.size()));
  ResultRecord record{operation.task, operation.token, operation.record_kind(), std::string(bytes)};
  if (operation.kind == OperationKind::kAck) record.content_type = content_type;
  // A claim's second checkpoint in a batch would hide the first, even if the ledger ignores or refuses it.
  if (operation.saves() && checkpoints_in_batch_.contains(operation.token)) log.close_batch();
  operation.result = {log.shard(), log.append_result(record),
                      static_cast<std::uint32_t>(bytes.size())};
  if (operation.saves()) {
    if (operation.result.lsn != checkpoints_batch_) checkpoints_in_batch_.clear();
    checkpoints_batch_ = operation.result.lsn;
    checkpoints_in_batch_.insert(operation.token);
  }
  results_.written(result_key_of(operation), context_.loop.now());
  return {};
}

std::size_t OperationIntake::waiting(ConnectionId connection) const {
  const auto queue = waiting_.find(connection);
  if (queue == waiting_.end()) return 0;
  std::size_t operations = 0;
  for (const auto& one : queue->second)
    operations += one->request.accepted.size() + one->request.refused.size();
  return operations;
}

void OperationIntake::enqueue(Request request, Lsn last_lsn) {
  const ConnectionId connection = request.connection;
  const auto waiting = std::make_shared<Waiting>(Waiting{std::move(request), !last_lsn});
  waiting_[connection].push_back(waiting);
  ++unfinished_;
  if (!last_lsn) return;
  auto on_durable = [this, connection, waiting](const Status& status) {
    if (!status.ok()) return drop(connection);
    waiting->durable = true;
    release_durable(connection);
  };
  logs_.writer().when_durable(last_lsn, context_.guarded(std::move(on_durable)));
}

bool OperationIntake::must_wait(const Request& request) const {
  const auto queue = waiting_.find(request.connection);
  if (queue == waiting_.end()) return false;
  if (!logs_.active()->is_copy()) return true;
  std::set<Token> tokens;
  for (const Operation& operation : request.accepted) tokens.insert(operation.token);
  return std::ranges::any_of(queue->second, [&](const auto& earlier) {
    return std::ranges::any_of(earlier->request.accepted, [&](const Operation& operation) {
      return tokens.contains(operation.token);
    });
  });
}

// A failed write stops the node, and a lost lead closes the connection.
void OperationIntake::drop(ConnectionId connection) {
  const auto queue = waiting_.extract(connection);
  if (queue.empty()) return;
  unfinished_ -= queue.mapped().size();
  for (const auto& waiting : queue.mapped()) {
    for (const Operation& operation : waiting->request.accepted) {
      if (operation.result) results_.abandoned(result_key_of(operation));
    }
  }
}

void OperationIntake::release_durable(ConnectionId connection) {
  while (true) {
    const auto queue = waiting_.find(connection);
    if (queue == waiting_.end() || !queue->second.front()->durable) return;
    Request request = std::move(queue->second.front()->request);
    queue->second.pop_front();
    if (queue->second.empty()) waiting_.erase(queue);
    --unfinished_;
    on_ready_(std::move(request));
  }
}

}  // namespace baton::manager
