// Ledger::explain: describes for people why a task is in its state.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "center/core/commands/apply_act.h"
#include "center/core/commands/apply_queues.h"
#include "center/core/commands/apply_time.h"
#include "center/core/ledger.h"
#include "center/core/queries/explain_routing.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_view.h"
#include "common/base/text/duration_text.h"

namespace baton::center {
namespace {

// Shows tenths of a second for spans under a minute.
std::string in_time(Millis span) {
  if (span >= std::chrono::minutes(1)) return to_text(Millis(span.count() / 1000 * 1000));
  const std::int64_t tenths = (span.count() + 99) / 100;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string count_of(std::uint64_t n, const char* one, const char* many) {
  return std::to_string(n) + " " + (n == 1 ? one : many);
}

std::string limited_to(std::uint32_t count, Millis period) {
  const std::string limit = " is limited to " + count_of(count, "claim", "claims");
  if (period == std::chrono::seconds(1)) return limit + " a second";
  if (period == std::chrono::minutes(1)) return limit + " a minute";
  return limit + (period == std::chrono::hours(1) ? " an hour" : " in " + to_text(period));
}

bool is_seen(const Tables& tables, TaskId known, const Ledger::Sees& sees) {
  if (!sees) return true;
  const QueueId queue = facts_of(tables, known).queue;
  return queue && sees(tables.queues.name(queue));
}

class Explainer {
 public:
  Explainer(const Tables& tables, TaskId task, Millis later, Ledger::Sees sees = {})
      : tables_(tables),
        task_(task),
        facts_(facts_of(tables, task)),
        view_(task_view(tables, task).after(later)),
        later_(later),
        sees_(std::move(sees)) {}

  Explanation explain() const {
    switch (view_.state) {
      case TaskState::kDone:
        if (!facts_.queue)
          return {ExplainCode::kFinished, "it has finished, and nothing of it is kept"};
        return {ExplainCode::kFinished, "it is done"};
      case TaskState::kCancelled:
        if (view_.replaced_by)
          return {ExplainCode::kFinished,
                  "task " + to_string(view_.replaced_by) + " has replaced it"};
        return {ExplainCode::kFinished, "it was cancelled" + because()};
      case TaskState::kClaimed:
        return {ExplainCode::kRunning,
                "consumer '" + view_.consumer + "' works on it: attempt " +
                    std::to_string(view_.attempt) + ", and its lease lasts another " +
                    in_time(view_.lease_left) + " unless it is renewed" + migration()};
      case TaskState::kDead:
        return {ExplainCode::kDead, "it is dead after " +
                                        count_of(view_.failures, "failure", "failures") + " and " +
                                        count_of(view_.expiries, "lost attempt", "lost attempts") +
                                        because() + way_out_of_death()};
      case TaskState::kQuarantined:
        return {ExplainCode::kQuarantined, "its payload cannot be served" + because()};
      case TaskState::kHeld:
        return {ExplainCode::kDecision,
                "an attempt was cut off, and its queue holds such tasks until a person decides: "
                "resume, complete, kill or cancel it"};
      case TaskState::kPending:
        return {ExplainCode::kPending,
                "it begins when task " + to_string(view_.parent) + ", which spawned it, is acked",
                view_.parent};
      case TaskState::kDelayed:
        return view_.suspended ? suspended() : delayed();
      case TaskState::kBlocked:
        return blocked();
      case TaskState::kReady:
        return ready();
      default:
        return {ExplainCode::kFinished, "the ledger has forgotten it"};
    }
  }

  // Returns a clause that names the job for which the task waits, if any. It may wait for `other`.
  std::string job_ahead(TaskId other) const {
    const JobTable& jobs = tables_.jobs;
    if (!facts_.waits()) return "";
    if (jobs.purges.contains(facts_.queue)) {
      const bool goes = awaits_purge(tables_, task_, facts_);
      if (facts_.state == TaskState::kReady)
        return goes ? "" : "; this task stays, and waits for the end of the purge";
      if (goes) return "; a purge of its queue is running, and will cancel it";
    }
    if (view_.state == TaskState::kDelayed && view_.ready_in.count() <= 0 && has_work_left(tables_))
      return "; its time has come, but the center is still releasing tasks that were due before it";
    if (!tables_.members.knows(other) || !is_seen(tables_, other, sees_)) return "";
    if (std::ranges::count(jobs.births, other, &JobTable::Birth::parent) > 0)
      return "; the center is still going through the children of task " + to_string(other);
    if (std::ranges::count(jobs.tellings, other, &JobTable::Telling::task) > 0)
      return "; the center is still notifying the tasks that run after task " + to_string(other);
    if (facts_.order_key != kNoSlot && jobs.dead_keys.contains(facts_.queue))
      return "; its queue is still releasing the ordering keys of dead tasks";
    return "";
  }

 private:
  std::string way_out_of_death() const {
    if (!view_.payload_kept) return "; its payload is gone, so it can only be discarded";
    const Status may = may_redrive(tables_, task_, facts_);
    if (!may.ok()) return "; " + may.message();
    const bool expires = tables_.queues[facts_.queue].settings.discard_dead_after > Millis(0);
    return expires ? "; it stays until it is redriven, is discarded or expires"
                   : "; it stays until it is redriven or discarded";
  }

  std::string because() const { return view_.reason.empty() ? "" : " (" + view_.reason + ")"; }

  std::string migration() const {
    if (!view_.migrating) return "";
    const std::string& target = view_.migrating_to;
    return "; at its next checkpoint it migrates to " +
           (target.empty() ? "another agent" : "agent '" + target + "'");
  }

  Explanation delayed() const {
    std::string hint = tables_.counters.rules >= Rules::k6 ? "; run-now ends the wait" : "";
    if (facts_.row != kNoSlot) {
      std::string why = view_.failures > 0 ? "it failed" + because() + " and" : "it";
      const Shard* absent = absent_checkpoint_shard(tables_, task_);
      if (absent != nullptr && !absent->removed) {
        why = "manager '" + tables_.members.manager(absent->manager).name +
              "', which keeps its checkpoint, is away: it";
        hint.clear();
      } else if (tables_.rows[facts_.row].last_end == LastEnd::kPostponed) {
        if (view_.checkpoint_pieces != 0)
          hint = ", or because a worker of 0.4.0 asked for it" + hint;
        return {ExplainCode::kDelayed, "it is postponed for another " + in_time(view_.ready_in) +
                                           " by its consumer, whose log may say why" + hint};
      }
      return {ExplainCode::kBackoff, why + " will be retried in " + in_time(view_.ready_in) + hint};
    }
    return {ExplainCode::kDelayed, "it is delayed for another " + in_time(view_.ready_in) + hint};
  }

  Explanation blocked() const {
    if (facts_.row != kNoSlot && tables_.rows[facts_.row].acked) return waits_for_children();
    if (facts_.order_key != kNoSlot) {
      const TaskId holder = tables_.order_keys[facts_.order_key].holder;
      if (!holder)
        return {ExplainCode::kOrderKey, "its ordering key is being passed to the next task"};
      if (holder != task_) {
        const std::string how = view_.order_key.empty()
                                    ? "is before it in the ordered queue"
                                    : "has the ordering key '" + view_.order_key + "' before it";
        return {ExplainCode::kOrderKey,
                "task " + to_string(holder) + ", which is " +
                    std::string(to_string(state_of(tables_, holder))) + ", " + how,
                holder};
      }
    }
    return view_.suspended ? suspended() : runs_after();
  }

  Explanation suspended() const {
    if (view_.waits_for_children) {
      return {ExplainCode::kChildren, "it goes on when its children have ended; it waits for " +
                                          count_of(view_.children_open, "child", "children")};
    }
    const std::string rest = "another " + in_time(view_.ready_in) + "; run-now ";
    if (tables_.suspensions.find(task_)->for_news) {
      const std::string what =
          "the workflow waits" + (view_.waits_at.empty() ? "" : " at '" + view_.waits_at + "'");
      if (view_.state != TaskState::kDelayed)
        return {ExplainCode::kSignal, what + " for a signal or a message, without a timeout"};
      return {ExplainCode::kDelayed, what + " for up to " + rest + "skips that time"};
    }
    if (view_.waits_for_signal.empty())
      return {ExplainCode::kDelayed, "it sleeps for " + rest + "ends the wait"};
    const std::string what = "it waits for the signal '" + view_.waits_for_signal + "'";
    if (view_.state != TaskState::kDelayed)
      return {ExplainCode::kSignal, what + ", without a timeout"};
    return {ExplainCode::kSignal, what + " for up to " + rest + "makes the wait time out"};
  }

  Explanation waits_for_children() const {
    const Family* family = tables_.families.families.find(task_);
    if (family != nullptr && family->failed > 0) {
      return {ExplainCode::kDecision,
              "its own work is done, but " + count_of(family->failed, "child", "children") +
                  " failed: redrive those that are dead, or resume, complete or kill it"};
    }
    return {ExplainCode::kChildren, "its own work is done; it waits for " +
                                        count_of(view_.children_open, "child", "children")};
  }

  Explanation runs_after() const {
    const OptionsRow* options = options_of(tables_, facts_);
    const TaskId other = first_dependency();
    if (options != nullptr && options->after_failed > 0 &&
        options->after_failed == options->after_open) {
      const bool may = tables_.members.knows(other) && is_seen(tables_, other, sees_) &&
                       state_of(tables_, other) == TaskState::kDead &&
                       may_redrive(tables_, other, facts_of(tables_, other)).ok();
      return {ExplainCode::kDecision,
              std::string("a task that it runs after failed: ") +
                  (may ? "redrive that task, or " : "") + "resume or kill this one",
              other};
    }
    std::string sentence =
        "it runs after " + count_of(view_.blocked_on, "unfinished task", "unfinished tasks");
    if (other) sentence += ", one of them " + to_string(other) + standing(other);
    return {ExplainCode::kAfter, std::move(sentence), other};
  }

  std::string standing(TaskId other) const {
    const Shard* shard = tables_.members.find_shard(other.shard());
    if (shard == nullptr) {
      return ", whose shard no manager has brought back since a restore; if none will, kill this "
             "task, and redrive it if it should run";
    }
    if (!tables_.members.knows(other)) {
      return shard->removed || shard->all_reported() ? ", which was lost"
                                                     : ", which the ledger does not know yet";
    }
    if (!is_seen(tables_, other, sees_)) return "";
    return ", which is " + std::string(to_string(state_of(tables_, other)));
  }

  // Returns a failed dependency if there is one, and otherwise the first dependency.
  TaskId first_dependency() const {
    const FamilyTable& families = tables_.families;
    TaskId first;
    for (TaskId at = FamilyTable::next(families.dependencies, task_, TaskId(1)); at;
         at = FamilyTable::next(families.dependencies, task_, TaskId(at.value() + 1))) {
      if (families.dependents.find({at, task_})->failed) return at;
      if (!first) first = at;
    }
    return first;
  }

  Explanation ready() const {
    const Shard& shard = tables_.members.shard(task_.shard());
    const Queue& queue = tables_.queues[facts_.queue];
    const std::string name = "queue '" + queue.name + "'";
    if (queue.purging) return {ExplainCode::kPurging, name + " is being purged"};
    if (queue.settings.paused) return {ExplainCode::kPaused, name + " is paused" + until(queue)};
    if (shard.sealing) {
      return {ExplainCode::kManagerAway,
              "its shard was sealed, and waits until the tasks that it has lost are quarantined"};
    }
    if (!tables_.members.is_available(shard)) {
      return {ExplainCode::kManagerAway,
              "manager '" + tables_.members.manager(shard.server()).name +
                  "', which keeps its payload, is away" +
                  (shard.group.has_rivals() ? ", and no other copy leads its shard" : "")};
    }
    if (auto unserved = explain_routing(tables_, queue, task_, /*names_others=*/!sees_))
      return *std::move(unserved);
    if (queue.waiting == 0) {
      std::string why = queue.claimed == 0 ? "none of its tasks is claimed"
                                           : count_of(queue.claimed, "claim is", "claims are") +
                                                 " being worked on";
      if (const std::uint32_t lines = tables_.lines.count(queue.id);
          queue.claimed == 0 && lines > 0)
        why += "; " + count_of(lines, "consumer is", "consumers are") +
               " connected, but busy or paused";
      return {ExplainCode::kNoConsumer, "no consumer waits for a task of " + name + ": " + why};
    }
    return limited(queue, name);
  }

  // Describes the remaining time of a timed pause.
  std::string until(const Queue& queue) const {
    const WallTime end = paused_until(tables_, queue);
    if (end.ms == 0) return "";
    const WallTime now = tables_.counters.calendar_at(tables_.counters.real_ms + later_.count());
    return " for another " + in_time(Millis(std::max<std::int64_t>(0, end.ms - now.ms)));
  }

  Explanation limited(const Queue& queue, const std::string& name) const {
    const QueueSettings& settings = queue.settings;
    if (settings.max_in_flight > 0 && queue.claimed >= settings.max_in_flight) {
      return {ExplainCode::kInFlightLimit,
              name + " has reached its limit of claims: " + std::to_string(settings.max_in_flight)};
    }
    if (queue.is_at_rate())
      return {ExplainCode::kRateLimit,
              name + limited_to(settings.max_rate_count, settings.max_rate_period)};
    if (facts_.fair_key != kNoSlot && tables_.fair_keys[facts_.fair_key].throttled) {
      return {ExplainCode::kRateLimit, "fairness key '" + view_.fair_key + "'" +
                                           limited_to(settings.max_rate_per_fair_key,
                                                      settings.max_rate_per_fair_key_period)};
    }
    if (queue.changing_turns) {
      return {ExplainCode::kFairKeyLimit, name + " is still applying a new max_per_fair_key"};
    }
    if (settings.max_per_fair_key > 0 && facts_.fair_key != kNoSlot &&
        tables_.fair_keys[facts_.fair_key].claimed >= settings.max_per_fair_key) {
      return {ExplainCode::kFairKeyLimit, "fairness key '" + view_.fair_key +
                                              "' has reached its limit of claims: " +
                                              std::to_string(settings.max_per_fair_key)};
    }
    if (queue.ring_size == 0) {
      return {ExplainCode::kNoConsumer,
              "all consumers of " + name + " are waiting for other, specific tasks"};
    }
    if (is_barred_from_all(queue)) {
      return {
          ExplainCode::kBarred,
          "the managers of the waiting consumers could not fetch its payload and will try again"};
    }
    return {ExplainCode::kTurn, count_of(queue.ready, "task", "tasks") + " of " + name +
                                    (queue.ready == 1 ? " is" : " are") +
                                    " ready: its turn will come"};
  }

  // Returns true if the waiting lines are all barred from the task's shard. Checks a limited
  // number.
  [[nodiscard]] bool is_barred_from_all(const Queue& queue) const {
    constexpr int kLookedAt = 1024;
    if (tables_.bars.empty()) return false;
    std::uint32_t line = queue.ring_first;
    for (int i = 0; i < kLookedAt && line != kNoSlot; ++i, line = tables_.lines[line].after) {
      const Session& session = tables_.sessions[tables_.lines[line].session];
      if (!can_serve(tables_, session, task_)) continue;
      if (!tables_.bars.is_barred(session.manager, task_.shard())) return false;
    }
    return true;
  }

  const Tables& tables_;
  const TaskId task_;
  const TaskFacts facts_;
  const TaskView view_;
  const Millis later_;
  const Ledger::Sees sees_;
};

// The longest chain of waiting tasks that is followed.
constexpr std::size_t kStepsMax = 64;

bool descends_from(const Tables& tables, TaskId task, TaskId ancestor) {
  for (std::size_t i = 0; i < kStepsMax; ++i) {
    const OptionsRow* options = options_of(tables, facts_of(tables, task));
    if (options == nullptr || !options->parent) return false;
    if (options->parent == ancestor) return true;
    task = options->parent;
  }
  return false;
}

// Returns a blocked child of the parent. The search is bounded, so it may miss one.
TaskId find_blocked_child(const Tables& tables, TaskId parent) {
  constexpr std::uint32_t kLookedAt = 1U << 16;
  auto at = tables.families.children.lower_bound({parent, TaskId()});
  for (std::uint32_t i = 0; i < kLookedAt && !at.done() && at->first.first == parent; ++i, ++at) {
    if (state_of(tables, at->first.second) == TaskState::kBlocked) return at->first.second;
  }
  return {};
}

// Detects a deadlock by following what each task waits for. A parent that waits for its children
// closes a circle if one of its descendants is earlier in the chain.
// Returns the tasks of the circle in order, or an empty vector. `said` explains `task`.
std::vector<TaskId> find_circle(const Tables& tables, TaskId task, Explanation said) {
  std::vector<TaskId> chain{task};  // each waits for the next
  while (chain.size() < kStepsMax) {
    const bool for_children = said.because == ExplainCode::kChildren;
    const auto begin = std::find_if(chain.begin(), chain.end() - 1, [&](TaskId earlier) {
      return for_children ? descends_from(tables, earlier, chain.back()) : earlier == said.other;
    });
    if (begin != chain.end() - 1) return {begin, chain.end()};
    const TaskId next = for_children ? find_blocked_child(tables, chain.back()) : said.other;
    if (!tables.members.knows(next)) return {};
    chain.push_back(next);
    said = Explainer(tables, next, Millis(0)).explain();
  }
  return {};
}

}  // namespace

Result<Explanation> Ledger::explain(TaskId task, Millis later, const Sees& sees) const {
  const Result<TaskView> found = find(task);
  if (!found.ok()) return found.status();
  const Tables& tables = *tables_;
  const Explainer explainer(tables, task, later, sees);
  Explanation said = explainer.explain();
  said.sentence += explainer.job_ahead(said.other);
  const std::vector<TaskId> circle = find_circle(tables, task, said);
  const auto is_hidden = [&](TaskId one) { return !is_seen(tables, one, sees); };
  if (circle.empty() || std::ranges::any_of(circle, is_hidden)) return said;
  std::string names;
  for (const TaskId one : circle) names += (names.empty() ? "" : ", ") + to_string(one);
  return Explanation{
      ExplainCode::kDeadlock,
      said.sentence + "; these wait for each other: " + names + ": cancel or kill one of them",
      said.other};
}

}  // namespace baton::center
