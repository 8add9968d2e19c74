#include "manager/service/act_service.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/agent_rules.h"
#include "common/base/limits.h"
#include "common/base/usual_errors.h"
#include "common/net/frame.h"
#include "manager/service/signal_check.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kActTimeoutDefault = std::chrono::seconds(5);
constexpr Duration kActTimeoutMax = std::chrono::seconds(60);
constexpr Duration kActPauseMin = std::chrono::milliseconds(10);
constexpr Duration kActPauseMax = std::chrono::milliseconds(250);

Status bad_act(const char* why) { return Status(ErrorCode::kInvalidArgument, why); }

v1::ActedItem outcome(const Status& status) {
  v1::ActedItem item;
  set_status(status, &item);
  return item;
}

bool same(const v1::ActedRun& run, const v1::ActedItem& item) {
  return run.code() == item.code() && run.message() == item.message() &&
         run.state() == item.state() && run.ignored() == item.ignored();
}

}  // namespace

Status ActService::on_act(const v1::Act& request, Reply<v1::Acted> reply) {
  BATON_RETURN_IF_ERROR(check_items("task", request.task_size(), kBatchItemsMax));
  if (const Status status = check(request); !status.ok()) {
    reply.fail(status);
    return {};
  }
  auto acting = std::make_shared<Acting>();
  acting->reply = reply;
  acting->act = from_wire<ActOn>(request);
  acting->act.user = context_.caller_of(reply.connection()).user;
  acting->stamp = request.stamp();
  const std::uint32_t asked = request.timeout_ms();
  const Duration timeout =
      asked == 0 ? kActTimeoutDefault : std::min<Duration>(Millis(asked), kActTimeoutMax);
  acting->deadline = context_.loop.now() + timeout;
  acting->pause = kActPauseMin;
  acting->items.resize(acting->act.tasks.size());
  for (std::size_t i = 0; i < acting->act.tasks.size(); ++i) {
    if (acting->act.tasks[i].valid()) {
      acting->open.push_back(i);
    } else {
      acting->items[i] = outcome({ErrorCode::kNotFound, "no task has that id"});
    }
  }
  act(acting);
  return {};
}

Status ActService::check(const v1::Act& act) {
  if (act.task_size() == 0) return bad_act("an act names at least one task");
  if (act.action() == v1::ACTION_NONE || !v1::TaskAction_IsValid(act.action())) {
    return bad_act("no such action");
  }
  if (act.reason().size() > kReasonBytesMax) return bad_act("the reason is over 1,024 bytes");
  if (act.action() == v1::SIGNAL)
    BATON_RETURN_IF_ERROR(check_signal({act.signal().name(), act.signal().value()}));
  if (act.action() == v1::MESSAGE)
    BATON_RETURN_IF_ERROR(check_message(from_wire<TaskMessage>(act.task_message())));
  if (act.target().empty() && act.token() == 0) return {};
  if (!is_migration(static_cast<TaskAction>(act.action())))
    return bad_act("only a migration has a target or a token");
  if (act.token() != 0 && act.task_size() > 1) return bad_act("a token belongs to one task");
  return act.target().empty() ? Status() : validate_agent_name(act.target());
}

void ActService::act(const ActingPtr& acting) {
  if (draining_) fail_open(*acting, {ErrorCode::kUnavailable, "the manager is stopping"});
  if (!registered_()) fail_open(*acting, center_unreachable());
  if (const Status possible = link_.require(need_of(acting->act.action)); !possible.ok())
    fail_open(*acting, possible);
  if (acting->open.empty()) return answer(*acting);
  acting->judged = acting->missing;
  ActOn remaining = acting->act;
  remaining.tasks.clear();
  for (const std::size_t i : acting->open) remaining.tasks.push_back(acting->act.tasks[i]);
  v1::ChannelCommands commands;
  *commands.mutable_stamp() = acting->stamp;
  to_wire(remaining, commands.add_command()->mutable_act_on());
  link_.send(commands, context_.guarded([this, acting](const Status& status,
                                                       const v1::ChannelOutcomes& outcomes) {
    on_outcome(acting, status, outcomes);
  }));
}

void ActService::on_outcome(const ActingPtr& acting, const Status& status,
                            const v1::ChannelOutcomes& outcomes) {
  if (status.ok() && outcomes.revision() != 0) {
    acting->revision = outcomes.revision();
    fail_open(*acting, {ErrorCode::kRetryLater, "another change may have overtaken this one"});
    return answer(*acting);
  }
  const bool fits = outcomes.outcome_size() == 1 && outcomes.outcome(0).has_act() &&
                    outcomes.outcome(0).act().item_size() == static_cast<int>(acting->open.size());
  if (!status.ok() || !fits) {
    // The act may have been applied, but the client can safely repeat it.
    fail_open(*acting,
              status.ok() ? Status(ErrorCode::kUnavailable, "the center did not report the outcome")
                          : status.with_code(ErrorCode::kUnavailable));
    return answer(*acting);
  }
  std::vector<std::size_t> again;
  for (std::size_t i = 0; i < acting->open.size(); ++i) {
    const v1::ActedItem& item = outcomes.outcome(0).act().item(static_cast<int>(i));
    acting->items[acting->open[i]] = item;
    if (acting->act.action == TaskAction::kDiscard && item.state() == v1::QUARANTINED) {
      const Status possible = link_.require(needs::kDiscardAny);
      if (!possible.ok()) acting->items[acting->open[i]].set_message(possible.message());
    }
    if (item.code() == v1::UNAVAILABLE) again.push_back(acting->open[i]);
  }
  acting->open = std::move(again);
  settle_missing(*acting);
  const bool late = context_.loop.now() + acting->pause >= acting->deadline;
  if (acting->open.empty() || late) return answer(*acting);
  ask_peers(acting);
  context_.call_after(acting->pause, [this, acting] { act(acting); });
  acting->pause = std::min<Duration>(acting->pause * 2, kActPauseMax);
}

// Answers not_found for tasks that neither the ledger nor their shard knows. A peer's answer counts
// only if it came before the ledger was asked; otherwise the task might have been reported,
// finished and collected in between.
void ActService::settle_missing(Acting& acting) const {
  std::erase_if(acting.open, [&](std::size_t i) {
    const TaskId task = acting.act.tasks[i];
    LogStore* log = logs_.find(task.shard());
    const bool none = log == nullptr ? acting.judged.contains(task) : log->never_had(task.offset());
    if (!none) return false;
    acting.items[i] =
        outcome({ErrorCode::kNotFound, "task " + to_string(task) + " does not exist"});
    return true;
  });
}

void ActService::ask_peers(const ActingPtr& acting) {
  if (std::exchange(acting->asked_peers, true)) return;
  std::map<ShardId, std::vector<TaskId>> elsewhere;
  for (const std::size_t i : acting->open) {
    const TaskId task = acting->act.tasks[i];
    if (logs_.find(task.shard()) == nullptr) elsewhere[task.shard()].push_back(task);
  }
  for (const auto& [shard, tasks] : elsewhere) {
    peers_.fetch_tasks(shard, "", tasks, [acting, tasks](const LogStore::Tasks& found) {
      for (std::size_t i = 0; i < tasks.size(); ++i) {
        if (found[i].status().code() == ErrorCode::kNotFound) acting->missing.insert(tasks[i]);
      }
    });
  }
}

void ActService::fail_open(Acting& acting, const Status& why) {
  for (const std::size_t i : std::exchange(acting.open, {})) {
    acting.items[i] = outcome(why);
  }
}

void ActService::answer(const Acting& acting) {
  v1::Acted acted;
  acted.set_revision(acting.revision);
  for (const v1::ActedItem& item : acting.items) {
    if (acted.run_size() > 0 && same(acted.run(acted.run_size() - 1), item)) {
      v1::ActedRun& last = *acted.mutable_run(acted.run_size() - 1);
      last.set_count(last.count() + 1);
      continue;
    }
    v1::ActedRun& run = *acted.add_run();
    run.set_count(1);
    run.set_code(item.code());
    run.set_cause(item.cause());
    run.set_message(item.message());
    run.set_state(item.state());
    run.set_ignored(item.ignored());
  }
  acting.reply(acted);
}

}  // namespace baton::manager
