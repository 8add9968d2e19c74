#include "manager/service/produce/ledger_waits.h"

#include <string>
#include <utility>

#include "common/base/limits.h"

namespace baton::manager {

std::string LedgerWaits::refusal_text(ErrorCode code, const WaitingItem& item) {
  if (code == ErrorCode::kInvalidArgument && item.latest) {
    return "the option latest cannot be used in an ordered queue, which runs every task in turn";
  }
  if (code == ErrorCode::kInvalidArgument && item.awaited) {
    return "the child could never run, because it would wait in its parent's series while the "
           "parent waits for it: give it another ordering key or queue";
  }
  if (code == ErrorCode::kClaimSuperseded) {
    return "the parent's claim is not current any more: nothing was created";
  }
  if (code == ErrorCode::kConflict && item.keyed) {
    return "another task was produced with this idempotency key (or sequence number)";
  }
  if (code == ErrorCode::kConflict) {
    return "another task was produced with this sequence number";
  }
  if (code == ErrorCode::kTooLarge) {
    return "the parent has " + std::to_string(kChildrenMax) +
           " children that have not ended, which is the most: wait for some to end, or spawn fewer "
           "and let each of them spawn a share";
  }
  return "the ledger refused the task";
}

LedgerWaits::Id LedgerWaits::add(const ProduceRequest& request, ShardId shard,
                                 std::span<const ProduceOutcome> outcomes) {
  const Id id = next_id_++;
  Waiting waiting{.caller = request.caller, .shard = shard, .producer = request.producer};
  for (const ProduceOutcome& run : outcomes) {
    for (std::size_t i = 0; i < run.count; ++i) {
      const std::size_t item = waiting.items.size();
      ProduceOutcome& one = waiting.items.emplace_back(run);
      one.count = 1;
      if (run.code != ErrorCode::kOk) continue;
      const Offset offset(run.first.offset().value() + i);
      one.first = TaskId(shard, offset);
      if (!run.waits) {
        waiting.plain.push_back(item);
        continue;
      }
      const TaskOptions& options = request.options_of(item);
      waiting_items_[offset] = {id, item, !options.key.empty(), options.latest, options.awaited};
      waiting.offsets.push_back(offset);
      ++waiting.open;
      if (request.ordered(item) && !waiting.first_ordered) {
        waiting.first_ordered = request.seq_of(item);
      }
    }
  }
  waiting.timer = context_.call_after(request.timeout, [this, id] {
    answer(id, ErrorCode::kDeadlineExceeded, "the ledger did not confirm the task in time");
  });
  waiting_.emplace(id, std::move(waiting));
  return id;
}

void LedgerWaits::on_durable(Id id) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  found->second.durable = true;
  try_answer(id);
}

void LedgerWaits::on_reported(Offset created_hi, const std::vector<LedgerVerdict>& verdicts) {
  for (const LedgerVerdict& verdict : verdicts) {
    const auto found = waiting_items_.find(verdict.offset);
    if (found == waiting_items_.end()) continue;
    const WaitingItem where = found->second;
    waiting_items_.erase(found);
    const bool named = verdict.code == ErrorCode::kOk && verdict.task;
    const ErrorCode refused = verdict.code == ErrorCode::kOk ? ErrorCode::kInternal : verdict.code;
    decide(where, named ? ProduceOutcome{.count = 1,
                                         .first = verdict.task,
                                         .duplicate = verdict.duplicate,
                                         .state = verdict.state}
                        : ProduceOutcome{1, refused, TaskId(), refusal_text(refused, where)});
  }
  // The ledger has these records, but its verdicts were lost with a channel. The producer retries.
  while (!waiting_items_.empty() && waiting_items_.begin()->first < created_hi) {
    const WaitingItem where = waiting_items_.begin()->second;
    waiting_items_.erase(waiting_items_.begin());
    decide(where, ProduceOutcome{1, ErrorCode::kUnavailable, TaskId(),
                                 "the ledger's answer was lost: repeat the request"});
  }
}

void LedgerWaits::close_gates(OrderGate& gate) const {
  for (const auto& [id, waiting] : waiting_) {
    if (!waiting.first_ordered) continue;
    gate.refused(waiting.caller.reply.connection(), waiting.producer, *waiting.first_ordered);
  }
}

void LedgerWaits::abandon_all(const char* message) {
  while (!waiting_.empty()) answer(waiting_.begin()->first, ErrorCode::kUnavailable, message);
}

void LedgerWaits::decide(WaitingItem where, ProduceOutcome outcome) {
  const auto found = waiting_.find(where.waiting);
  if (found == waiting_.end()) return;
  found->second.items[where.item] = std::move(outcome);
  --found->second.open;
  try_answer(where.waiting);
}

void LedgerWaits::try_answer(Id id) {
  const Waiting& waiting = waiting_.at(id);
  if (waiting.open == 0 && waiting.durable) answer(id, ErrorCode::kInternal, "");
}

void LedgerWaits::answer(Id id, ErrorCode rest, const char* message) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  Waiting waiting = std::move(found->second);
  waiting_.erase(found);
  context_.loop.cancel(waiting.timer);
  for (const Offset offset : waiting.offsets) {
    const auto item = waiting_items_.find(offset);
    if (item == waiting_items_.end() || item->second.waiting != id) continue;
    waiting.items[item->second.item] = {1, rest, TaskId(), message};
    waiting_items_.erase(item);
  }
  if (!waiting.durable) {
    for (const std::size_t item : waiting.plain) waiting.items[item] = {1, rest, TaskId(), message};
  }
  answers_.send(waiting.caller, waiting.items, waiting.shard);
}

}  // namespace baton::manager
