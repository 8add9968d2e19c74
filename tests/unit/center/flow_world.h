// FlowWorld: a ledger with one manager and one worker, for tests of workflows, replacements and rates.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test {

struct FlowWorld : LedgerDriver {
  explicit FlowWorld(Rules rules = kRulesNewest) : LedgerDriver(rules) { attach(m, 1); }

  // Claims the next task of the queue "q", which must be `task`.
  Grant claim(TaskId task) {
    demand(m, 1, ++claims);
    REQUIRE(grants().size() == 1);
    REQUIRE(grants()[0].task == task);
    return grants()[0];
  }
  // Creates a task and claims it.
  Grant run(TaskOptions options = {}) { return claim(add(m, std::move(options))); }
  TaskId await_child(const Grant& parent, TaskOptions options = {.with_completion = true},
                     const std::string& queue = "q") {
    options.parent = parent.task;
    options.parent_token = parent.token;
    options.awaited = true;
    return add(m, std::move(options), queue);
  }

  // Sends an operation with the options of `op`. It has a result or checkpoint of `bytes`, unless that is 0.
  ErrorCode try_to(OperationKind kind, const Grant& grant, Operation op, std::uint32_t bytes) {
    op.seq = OpSeq(++seq);
    op.kind = kind;
    op.task = grant.task;
    op.token = grant.token;
    op.checkpoint = op.saves() && bytes != 0;
    if (bytes != 0) op.result = {saves_at, Lsn(seq), bytes};
    return operate(m, 1, std::move(op), seq - 1).code;
  }
  void ack(const Grant& grant, std::uint32_t bytes = 0) {
    REQUIRE(try_to(OperationKind::kAck, grant, {}, bytes) == ErrorCode::kOk);
  }
  void nack(const Grant& grant) {
    REQUIRE(try_to(OperationKind::kNack, grant, {.delay = Millis(0)}, 0) == ErrorCode::kOk);
    settle();
  }
  void save(const Grant& grant, const Operation& op, std::uint32_t bytes = 8) {
    REQUIRE(try_to(OperationKind::kSave, grant, op, bytes) == ErrorCode::kOk);
  }
  // Returns the task's new state.
  TaskState suspend(const Grant& grant, const Operation& op) {
    REQUIRE(try_to(OperationKind::kSuspend, grant, op, 8) == ErrorCode::kOk);
    return state(grant.task);
  }
  ErrorCode signal(TaskId task, const std::string& name, const std::string& value = "true",
                   std::uint64_t id = 0) {
    ActOn command{TaskAction::kSignal, {task}, ""};
    command.signal_id = id;
    command.signal = {name, value};
    return ask<ActOutcome>({}, command).items.at(0).status.code();
  }
  ErrorCode message(TaskId task, const TaskMessage& sent) {
    ActOn command{TaskAction::kMessage, {task}, ""};
    command.message = sent;
    return ask<ActOutcome>({}, command).items.at(0).status.code();
  }
  // Suspends without a save, having read so many news. Returns the task's new state.
  TaskState wait_for_news(const Grant& grant, std::uint64_t news, Operation op = {}) {
    op.workflow = WorkflowOptions{.news = news};
    const ErrorCode code = try_to(OperationKind::kSuspend, grant, std::move(op), 0);
    REQUIRE(code == ErrorCode::kOk);
    return state(grant.task);
  }

  WorkflowInfo workflow(TaskId task) { return ledger().workflow(task, Millis(0)); }
  [[nodiscard]] Cause last_cause() const { return effects().transitions.back().cause; }
  [[nodiscard]] bool is_kept(TaskId task) const { return !view(task).queue.empty(); }
  std::string why(TaskId task) { return ledger().explain(task).value().sentence; }

  TestManager m = manager(1);
  ShardId saves_at = m.shard;
  std::uint64_t seq = 0;
  std::uint64_t claims = 0;
};

}  // namespace baton::center::test
