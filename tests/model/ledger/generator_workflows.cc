// Generates suspends, steps, signals, awaited children, replacements and rates.
#include "tests/model/ledger/generator.h"

namespace baton::center::model {

Command Generator::workflow_command(const std::string& manager) {
  const std::uint64_t dice = random_.below(100);
  if (dice < 4) return set_rate();
  if (dice < 25 || !oracle_.since(Rules::k7)) return demand(manager);
  if (dice < 40) return signal();
  if (dice < 45) {
    const TaskId suspended = any_that([](const OracleTask& task) { return task.wait.has_value(); });
    return ActOn{chance(40) ? TaskAction::kKill : TaskAction::kRedrive, {suspended}, ""};
  }
  if (dice < 49 && oracle_.since(Rules::k8)) {
    const TaskId old =
        any_that([](const OracleTask& task) { return task.newer && task.may_run_again(); });
    return ActOn{
        any<TaskAction>({TaskAction::kKill, TaskAction::kRedrive, TaskAction::kForceRedrive}),
        {old},
        ""};
  }
  if (dice < 55) {
    const auto is_child = [](const OracleTask& task) {
      return task.options.awaited && task.unfinished();
    };
    return ActOn{chance(30) ? TaskAction::kKill : TaskAction::kCancel,
                 {any_that(is_child), any_that(is_child)},
                 ""};
  }
  const TaskId claimed = any_claimed(chance(30));
  return claimed ? holder_step(claimed) : demand(manager);
}

// Returns any task if none fits.
TaskId Generator::any_that(const std::function<bool(const OracleTask&)>& fits) {
  std::vector<TaskId> found;
  for (const auto& [id, task] : oracle_.tasks) {
    if (fits(task)) found.push_back(id);
  }
  return found.empty() ? any_task() : any(found);
}

void Generator::add_flow(CreatedRun& run) {
  TaskOptions& options = run.options;
  // There are so many of these keys that each is often without a task.
  if (wishes_.shares && chance(50)) options.fair_key = "g" + std::to_string(random_.below(12));
  if (const TaskId parent = any_claimed(false); parent && chance(30)) {
    options.parent = parent;
    options.parent_token = oracle_.tasks.at(parent).token;
    options.with_completion = chance(70);
    options.awaited = chance(90);
    options.over_limit = inboxes_ && oracle_.since(Rules::k8) && chance(15);
    run.priority = 9;  // so that they end while their parent lives
  } else if (!options.parent && chance(50)) {
    options.latest = true;
    options.order_key = "o" + std::to_string(random_.below(4));
    const auto is_related = [](const OracleTask& task) {
      return task.blocked_on() > 0 || task.is_parent;
    };
    const auto related = oracle_.tasks.find(any_that(is_related));
    if (wishes_.family && chance(30) && related != oracle_.tasks.end() &&
        related->second.may_run_again())
      options.after = {related->first};
    if (options.not_before.ms != 0) return;
    if (chance(50)) options.delay = span();
    if (chance(50)) options.max_delay = span();
  }
}

// Returns operations of the task's real holder, since random ones rarely take a workflow far.
Command Generator::holder_step(TaskId id) {
  const OracleTask& task = oracle_.tasks.at(id);
  if (chance(task.has_steps ? 12 : 2))
    return GiveBack{id, task.token,
                    chance(50) ? GiveBackReason::kStepsLost : GiveBackReason::kUnreachable};
  if (chance(task.options.awaited ? 70 : 10)) return ack_of(id);
  SessionOperations c{task.session, OpSeq(), {}};
  do {
    Operation& op = c.operations.emplace_back();
    op.seq = OpSeq(++seqs_[task.session]);
    op.kind = chance(50)   ? OperationKind::kSave
              : chance(80) ? OperationKind::kSuspend
                           : OperationKind::kNack;
    op.task = id;
    op.token = task.token;
    op.wants_next = true;
    op.checkpoint = chance(85);
    if (chance(90))
      op.result = {any_shard(), Lsn(1 + random_.below(100)),
                   static_cast<std::uint32_t>(1 + roll(40))};
    op.step = chance(60);
    op.save_number = random_.below(4);
    if (chance(20)) op.progress = "p" + std::to_string(random_.below(10));
    op.children = chance(task.is_parent ? 70 : 5);
    if (chance(op.children ? 2 : 70)) op.delay = span();
    if (chance(op.children ? 2 : 60)) op.signal = "s" + std::to_string(random_.below(3));
    op.clear_unused_options();
  } while (!c.operations.back().ends_claim() && chance(70));
  return c;
}

Command Generator::signal() {
  ActOn c{TaskAction::kSignal, {}, ""};
  const auto cares = [](const OracleTask& task) {
    return task.wait || task.state == TaskState::kClaimed;
  };
  for (std::uint64_t i = 1 + random_.below(2); i > 0; --i)
    c.tasks.push_back(chance(70) ? any_that(cares) : any_task());
  c.signal = {"s" + std::to_string(random_.below(3)), std::to_string(random_.below(9))};
  if (chance(2)) c.signal.name.clear();
  if (chance(4)) c.signal.value.resize(1024 + random_.below(2), '1');
  if (inboxes_ && oracle_.since(Rules::k8) && chance(80)) {
    c.signal_id = ++serial_;
    messages_.emplace_back(oracle_.real, c);
  }
  return c;
}

Command Generator::set_rate() {
  SetQueue c{any_queue(), {}};
  if (oracle_.since(Rules::k8) && chance(30)) c.change.keep_unfinished_keys = chance(60);
  const auto count = any<std::uint32_t>({0, 0, 1, 3, 7, 15, 40});
  const Millis period(any<int>({1000, 1000, 7000, 60'000}));
  if (!oracle_.since(Rules::k7) || chance(20)) {
    c.change.max_rate = count;
  } else if (chance(25)) {
    c.change.max_rate_count = count;
    c.change.max_rate_period = period;
  } else {
    c.change.max_rate_per_fair_key = count;
    c.change.max_rate_per_fair_key_period = period;
  }
  return c;
}

}  // namespace baton::center::model
