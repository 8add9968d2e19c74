// Handlers for an operator's actions on tasks that are named by id.

#include <functional>
#include <memory>
#include <utility>

#include "client/admin/foresight.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

using Outcomes = std::vector<client::ActOutcome>;
using OnOutcomes = std::function<void(const Result<Outcomes>&)>;

constexpr int kLooksAtOnce = 32;

void write_outcomes(JsonWriter& json, const Outcomes& outcomes) {
  json.list("tasks");
  for (const client::ActOutcome& outcome : outcomes) {
    write_state(json.object(), outcome.task, outcome.state);
    if (!outcome.status.ok()) Problem{outcome.status}.write(json.object("error")).end();
    json.end();
  }
}

// Reports for each task whether the action would be refused. Queries a few tasks at a time to leave
// room for other callers.
class DryRun : public std::enable_shared_from_this<DryRun> {
 public:
  DryRun(const Reply& reply, TaskAction action, const std::vector<TaskId>& tasks, OnOutcomes done)
      : reply_(reply),
        done_(std::move(done)),
        foresight_(reply.cluster.loop, reply.cluster.admin(), kAskTimeout, action) {
    for (const TaskId task : tasks) outcomes_.push_back({task, {}});
  }

  void start() {
    foresight_.begin([self = shared_from_this()] {
      for (int i = 0; i < kLooksAtOnce; ++i) self->look_at_next();
    });
  }

 private:
  void look_at_next() {
    if (reply_.exchange->over() || asked_ == outcomes_.size()) return;
    client::ActOutcome& outcome = outcomes_[asked_++];
    foresight_.look(outcome.task,
                    [this, self = shared_from_this(), &outcome](const client::Foreseen& seen) {
                      if (is_retriable(seen.status.code()))
                        return reply_.exchange->refuse({seen.status});
                      outcome.status = seen.status;
                      outcome.state = seen.state;
                      if (++answered_ < outcomes_.size()) return look_at_next();
                      done_(outcomes_);
                    });
  }

  const Reply reply_;
  const OnOutcomes done_;
  client::Foresight foresight_;
  Outcomes outcomes_;
  std::size_t asked_ = 0;
  std::size_t answered_ = 0;
};

// Refuses the suspended tasks of a list, acts on the others, and answers in the list's order.
class SparingWorkflows : public std::enable_shared_from_this<SparingWorkflows> {
 public:
  using Act = std::function<void(const std::vector<TaskId>&, OnOutcomes)>;

  SparingWorkflows(Reply reply, const std::vector<TaskId>& tasks, Act act)
      : reply_(std::move(reply)), act_(std::move(act)) {
    for (const TaskId task : tasks) outcomes_.push_back({task, {}});
  }

  void start() {
    for (int i = 0; i < kLooksAtOnce; ++i) look_at_next();
  }

 private:
  void look_at_next() {
    if (reply_.exchange->over() || asked_ == outcomes_.size()) return;
    client::ActOutcome& outcome = outcomes_[asked_++];
    reply_.cluster.admin().task(
        outcome.task, kAskTimeout,
        [self = shared_from_this(), &outcome](const Result<client::TaskInfo>& task) {
          self->on_task(outcome, task);
        });
  }

  void on_task(client::ActOutcome& outcome, const Result<client::TaskInfo>& task) {
    if (reply_.exchange->over()) return;
    // The action itself reports an unknown or forbidden task.
    const ErrorCode code = task.status().code();
    if (is_retriable(code) || code == ErrorCode::kDeadlineExceeded)
      return reply_.exchange->refuse({task.status()});
    if (task.ok() && task.value().suspended) {
      outcome.state = task.value().state;
      outcome.status = {ErrorCode::kConflict,
                        "it is a workflow that sleeps or waits, so run-now must name it alone"};
    }
    if (++answered_ < outcomes_.size()) return look_at_next();
    std::vector<TaskId> others;
    for (const client::ActOutcome& each : outcomes_) {
      if (each.status.ok()) others.push_back(each.task);
    }
    if (others.empty()) return answer(Outcomes());
    act_(others, std::bind_front(&SparingWorkflows::answer, shared_from_this()));
  }

  void answer(const Result<Outcomes>& acted) {
    if (!reply_.passes(acted.status())) return;
    std::size_t next = 0;
    for (client::ActOutcome& outcome : outcomes_) {
      if (outcome.status.ok()) outcome = acted.value().at(next++);
    }
    reply_.with(write_outcomes)(Result(outcomes_));
  }

  const Reply reply_;
  const Act act_;
  Outcomes outcomes_;
  std::size_t asked_ = 0;
  std::size_t answered_ = 0;
};

Status act_on_one(Call& call, TaskAction action, Response (*answer)(const client::ActOutcome&)) {
  const std::string reason = call.fields.text("reason").value_or("");
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().act(action, {call.task}, reason, kAskTimeout,
                   [reply = call.reply, answer](const Result<Outcomes>& acted) {
                     if (reply.passes(acted.status()) && reply.passes(acted.value().front().status))
                       reply.exchange->respond(answer(acted.value().front()));
                   });
  return {};
}

}  // namespace

// Answers 202, because a worker that runs the task stops only after it is notified.
Status delete_task(Call& call) {
  return act_on_one(call, TaskAction::kCancel, [](const client::ActOutcome&) {
    return JsonWriter().text("message", "Cancel request accepted.").response(202);
  });
}

Status act_on_task(Call& call, TaskAction action) {
  if (action == TaskAction::kRedrive)
    action = forced_if(call.fields.flag("force").value_or(false), action);
  return act_on_one(call, action, [](const client::ActOutcome& outcome) {
    JsonWriter json;
    return write_state(json, outcome.task, outcome.state).response();
  });
}

Status act_on_tasks(Call& call) {
  using enum TaskAction;
  constexpr std::string_view kNames[] = {"cancel",   "redrive", "discard", "resume",
                                         "complete", "kill",    "run-now", "request-cancel"};
  constexpr TaskAction kActions[] = {kCancel,   kRedrive, kDiscard, kResume,
                                     kComplete, kKill,    kRunNow,  kRequestCancel};
  const auto chosen = call.fields.choice("action", kNames);
  const std::vector<TaskId> tasks = call.fields.tasks("taskIds", kBatchItemsMax);
  const std::string reason = call.fields.text("reason").value_or("");
  const bool dry_run = call.fields.flag("dryRun").value_or(false);
  const bool force = call.fields.flag("force").value_or(false);
  BATON_RETURN_IF_ERROR(call.fields.check());
  if (!chosen || tasks.empty())
    return wrong("an action and at least one id in taskIds are required");
  const TaskAction action = forced_if(force, kActions[*chosen]);
  const auto act = [reply = call.reply, action, reason, dry_run](const std::vector<TaskId>& ids,
                                                                 OnOutcomes done) {
    if (dry_run) return std::make_shared<DryRun>(reply, action, ids, std::move(done))->start();
    reply.cluster.admin().act(action, ids, reason, kAskTimeout, std::move(done));
  };
  if (action == kRunNow && tasks.size() > 1) {
    std::make_shared<SparingWorkflows>(call.reply, tasks, act)->start();
  } else {
    act(tasks, call.reply.with(write_outcomes));
  }
  return {};
}

}  // namespace baton::http
