// Generates saves in pieces, messages, requests to cancel, and operations that name their news.
#include "tests/model/ledger/generator.h"

namespace baton::center::model {
namespace {

// One entry can move the clock by 700 s, and the ledger may forget an id after 900 s.
constexpr std::int64_t kRepeatedWithinMs = 180'000;

bool is_workflow(const OracleTask& task) { return !task.pieces.empty() && task.may_run_again(); }

}  // namespace

Command Generator::inbox_command(const std::string& manager) {
  const std::uint64_t dice = random_.below(100);
  if (dice < 25) return message(addressee());
  if (dice < 31) return repeated_message();
  if (dice < 35) return ActOn{TaskAction::kRequestCancel, {addressee()}, ""};
  if (dice < 39) {
    const auto sleeps = [](const OracleTask& task) { return task.wait && task.wait->until; };
    return ActOn{TaskAction::kRunNow, {any_that(sleeps)}, ""};
  }
  if (dice < 45) {
    using enum TaskAction;
    return ActOn{any<TaskAction>({kKill, kRedrive, kForceRedrive}), {any_that(is_workflow)}, ""};
  }
  const TaskId claimed = any_claimed(chance(30));
  return claimed && dice < 90 ? workflow_step(claimed) : demand(manager);
}

// Usually returns a task that runs or waits for news, and sometimes one that has a key.
TaskId Generator::addressee() {
  const auto queue = oracle_.of_queue.find(any_queue());
  if (chance(25) && queue != oracle_.of_queue.end() && !queue->second.keys.empty())
    return any(queue->second.keys).task;
  if (chance(15)) return any_task();
  return any_that([](const OracleTask& task) {
    return task.state == TaskState::kClaimed || (task.wait && task.wait->news);
  });
}

ActOn Generator::message(TaskId task) {
  ActOn c{TaskAction::kMessage, {task}, ""};
  if (chance(10)) c.tasks.push_back(addressee());
  c.message = {"m" + std::to_string(random_.below(3)), std::to_string(random_.below(9)),
               std::to_string(++serial_), chance(40)};
  if (chance(2)) c.message.name.clear();
  if (chance(2)) c.message.value.resize(4096 + random_.below(2), '1');
  messages_.emplace_back(oracle_.real, c);
  return c;
}

Command Generator::repeated_message() {
  std::erase_if(messages_,
                [this](const auto& sent) { return sent.first + kRepeatedWithinMs < oracle_.real; });
  return messages_.empty() ? message(addressee()) : any(messages_).second;
}

// Fills one inbox, with many messages or with large ones.
Batch Generator::flood() {
  const bool large = chance(50);
  ActOn c{TaskAction::kMessage, {addressee()}, ""};
  Batch batch;
  while (batch.commands.size() < (large ? 66U : 258U)) {
    c.message = {"flood", std::string(large ? 4091 : 1, '1'), std::to_string(++serial_)};
    batch.commands.emplace_back(c);
  }
  return batch;
}

// Returns operations of the task's real holder, which has usually read all news.
Command Generator::workflow_step(TaskId id) {
  const OracleTask& task = oracle_.tasks.at(id);
  if (chance(2)) return GiveBack{id, task.token, GiveBackReason::kStepsLost};
  SessionOperations c{task.session, OpSeq(), {}};
  std::uint64_t pieces = task.pieces.size();
  std::uint64_t number = task.save_number;
  do {
    Operation& op = c.operations.emplace_back();
    op.seq = OpSeq(++seqs_[task.session]);
    using enum OperationKind;
    op.kind = any<OperationKind>({kSave, kSave, kSave, kSave, kSuspend, kSuspend, kSuspend, kAck});
    if (chance(task.cancel_requested ? 25 : 3)) op.kind = kNack;
    op.task = id;
    op.token = task.token;
    op.wants_next = true;
    op.reason = chance(50) ? "cleaned up" : "";
    op.cut_off = chance(10);
    op.step = chance(60);
    op.save_number = chance(90) ? ++number : random_.below(number + 1);
    op.children = chance(task.is_parent ? 50 : 3);
    if (chance(50)) op.delay = span();
    if (chance(50)) op.signal = "s" + std::to_string(random_.below(3));
    op.checkpoint = chance(op.kind == kSave ? 97 : 60);
    // Each piece has a place of its own, so that the verdicts on two cannot be confused.
    if (chance(97))
      op.result = {any_shard(), Lsn(1000 + ++serial_), static_cast<std::uint32_t>(1 + roll(40))};
    WorkflowOptions& options = op.workflow.emplace();
    if (op.saves() && op.checkpoint && chance(95)) pieces = add_piece(task, pieces, options);
    if (op.kind != kSave && chance(95))
      options.news = chance(65) ? task.news : random_.below(task.news + 2);
    options.cancelled = op.kind == kNack && chance(85);
    op.clear_unused_options();
  } while (!c.operations.back().ends_claim() && chance(70));
  if (chance(5)) c.operations.push_back(c.operations.front());
  return c;
}

// Returns how many pieces the checkpoint has if the save is applied.
std::uint64_t Generator::add_piece(const OracleTask& task, std::uint64_t pieces,
                                   WorkflowOptions& options) {
  const std::uint64_t keep = chance(65) && pieces < 60 ? pieces : random_.below(pieces + 2);
  options.keep = static_cast<std::uint32_t>(std::min<std::uint64_t>(keep, 63));
  while (chance(50))
    options.received.push_back(task.inbox.empty() || chance(10) ? random_.below(task.news + 2)
                                                                : any(task.inbox).number);
  while (chance(20)) options.forget_signals.push_back("s" + std::to_string(random_.below(3)));
  options.children_read = chance(30);
  options.cancel_children = chance(task.is_parent ? 30 : 3);
  return keep > pieces ? pieces : keep + 1;
}

}  // namespace baton::center::model
