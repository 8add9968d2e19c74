#include "center/service/withheld.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_ledger.h"

namespace baton::center {
namespace {

// One who holds a claim knows its task, and so is told which right is missing.
Status check_holder(const Caller& caller, std::string_view queue, Gate& gate) {
  Permit permit = permit_for(v1::Operations::default_instance());
  permit.on = Permit::On::kQueue;
  permit.queue = queue;
  return gate.check(caller, permit);
}

}  // namespace

Withheld Withheld::from(v1::Command& command, const Ledger& ledger, Gate& gate) {
  Withheld withheld;
  if (!command.act_on().user().empty()) withheld.take_from(*command.mutable_act_on(), ledger, gate);
  if (!command.operations().user().empty())
    withheld.take_from(*command.mutable_operations(), ledger, gate);
  if (!command.heartbeat().user().empty())
    withheld.take_from(*command.mutable_heartbeat(), ledger, gate);
  return withheld;
}

// An unknown task may be reported before the act is applied. A forgotten one can only lose its key.
void Withheld::take_from(v1::ActOn& act, const Ledger& ledger, Gate& gate) {
  const Caller caller = gate.named(act.user());
  const Permit permit = permit_for(act.action());
  if (caller.has_everywhere(permit)) return;
  const std::vector<TaskId> tasks = from_wire<std::vector<TaskId>>(act.task());
  act.clear_task();
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    QueueId id = ledger.queue_of(tasks[i]);
    if (!id && act.task_message().starts()) id = ledger.queue_of_key(tasks[i]);
    const std::string_view queue = ledger.queue_name(id);
    Status status = queue.empty() ? ledger.find(tasks[i]).status()
                                  : gate.check(caller, permit, tasks[i], queue);
    if (status.ok()) {
      act.add_task(tasks[i].value());
    } else {
      acts_.emplace(i, std::move(status));
    }
  }
  all_ = act.task().empty();
}

// A task that has no queue in the ledger has no claim either, and may have been acked by this user.
void Withheld::take_from(v1::SessionOperations& wire, const Ledger& ledger, Gate& gate) {
  const Caller caller = gate.named(wire.user());
  const Permit permit = permit_for(v1::Operations::default_instance());
  if (caller.has_everywhere(permit)) return;
  SessionOperations batch = operations_from_wire(wire);
  std::string_view allowed;
  std::erase_if(batch.operations, [&](const Operation& operation) {
    const QueueId id = ledger.queue_of(operation.task);
    const std::string_view queue = ledger.queue_name(id);
    if (queue.empty() || queue == allowed) return false;
    const Status status = ledger.queue_of(caller.user, batch.session, operation.token) == id
                              ? check_holder(caller, queue, gate)
                              : gate.check(caller, permit, operation.task, queue);
    if (status.ok()) allowed = queue;
    if (!status.ok()) operations_.push_back(refused_operation(operation.seq, status));
    return !status.ok();
  });
  if (operations_.empty()) return;
  all_ = batch.operations.empty();
  wire.Clear();
  baton::to_wire(batch, &wire);
}

void Withheld::take_from(v1::SessionHeartbeat& wire, const Ledger& ledger, Gate& gate) {
  const Caller caller = gate.named(wire.user());
  if (caller.has_everywhere(permit_for(v1::Operations::default_instance()))) return;
  const SessionHeartbeat heartbeat = from_wire<SessionHeartbeat>(wire);
  wire.clear_token();
  for (const Token token : heartbeat.tokens) {
    const std::string_view queue =
        ledger.queue_name(ledger.queue_of(caller.user, heartbeat.session, token));
    if (queue.empty() || check_holder(caller, queue, gate).ok()) {
      wire.add_token(token.value());
    } else {
      tokens_.push_back(token);
    }
  }
}

Outcome Withheld::outcome(const Outcome& of_the_rest) const {
  if (!tokens_.empty()) {
    HeartbeatOutcome all = std::get<HeartbeatOutcome>(of_the_rest);
    all.lost.insert(all.lost.end(), tokens_.begin(), tokens_.end());
    return all;
  }
  if (!acts_.empty()) {
    ActOutcome all = all_ ? ActOutcome() : std::get<ActOutcome>(of_the_rest);
    for (const auto& [place, status] : acts_)
      all.items.insert(all.items.begin() + static_cast<std::ptrdiff_t>(place), {status});
    return all;
  }
  OperationsOutcome all = all_ ? OperationsOutcome() : std::get<OperationsOutcome>(of_the_rest);
  all.outcomes.insert(all.outcomes.end(), operations_.begin(), operations_.end());
  std::ranges::sort(all.outcomes, {}, &OperationOutcome::seq);
  return all;
}

}  // namespace baton::center
