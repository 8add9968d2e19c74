#include "programs/baton/task/task_actions.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/messages.h"
#include "common/daemon/arguments.h"
#include "programs/baton/kit/confirm.h"
#include "programs/baton/task/bulk.h"
#include "programs/baton/task/listed_actions.h"
#include "programs/baton/task/workflow_show.h"

namespace baton::commands {
namespace {

struct ActionSpec {
  TaskAction action;
  std::string verb;
  std::string done;
  std::string summary;
  std::string examples;
};

struct ActionOptions {
  std::vector<std::string> ids;
  std::string reason;
  BulkFlags flags;
};

// Passes on the ids of tasks that are not suspended, and gives the others to `on_suspended`.
class WithoutSuspended final : public TaskIds {
 public:
  WithoutSuspended(Query& query, std::unique_ptr<TaskIds> all)
      : query_(query), all_(std::move(all)) {}

  std::function<void(const client::TaskInfo&)> on_suspended;

  void next(std::size_t max, Done done) override {
    max_ = std::min(max, kLookupsMax);
    done_ = std::move(done);
    all_->next(max_, [this](const Result<std::vector<TaskId>>& ids) {
      if (!ids.ok() || ids.value().empty()) return std::exchange(done_, {})(ids);
      piece_ = ids.value();
      open_ = piece_.size();
      for (const TaskId task : ids.value()) {
        query_.admin().task(
            task, query_.timeout(),
            [this, task](const Result<client::TaskInfo>& info) { on_task(task, info); });
      }
    });
  }

 private:
  static constexpr std::size_t kLookupsMax = 100;

  void on_task(TaskId task, const Result<client::TaskInfo>& info) {
    if (info.ok() && info.value().suspended) {
      print_message("skipped task " + to_string(task) + ": it is a workflow that sleeps or waits");
      std::erase(piece_, task);
      on_suspended(info.value());
    }
    // The action reports an unknown or forbidden task in a row of its own.
    const ErrorCode code = info.ok() ? ErrorCode::kOk : info.status().code();
    if (is_retriable(code) || code == ErrorCode::kDeadlineExceeded) broken_ = info.status();
    if (--open_ > 0) return;
    const Done done = std::exchange(done_, {});
    if (!broken_.ok()) return done(broken_);
    if (piece_.empty()) return next(max_, done);
    done(piece_);
  }

  Query& query_;
  const std::unique_ptr<TaskIds> all_;
  std::size_t max_ = 0;
  Done done_;
  std::vector<TaskId> piece_;
  std::size_t open_ = 0;  // Lookups without an answer.
  Status broken_;
};

int act(CommonOptions common, const ActionSpec& spec, const ActionOptions& options) {
  const bool ask = names_many(options.ids) && !options.flags.dry_run;
  const std::string question = spec.verb + " all of these tasks?";
  if (const auto code = refuse_unconfirmed(options.flags.yes || !ask, question)) return *code;
  return run_query(std::move(common), [&](Query& query) {
    BulkPlan plan;
    plan.action = spec.action;
    plan.done = spec.done;
    plan.reason = options.reason;
    plan.dry_run = options.flags.dry_run;
    std::unique_ptr<TaskIds> ids =
        ids_to_act_on(query, spec.action, options.ids, options.flags.dry_run);
    if (spec.action != TaskAction::kRunNow || !names_many(options.ids))
      return query.own(std::make_unique<BulkAction>(query, plan, std::move(ids))).start();
    auto owned_filter = std::make_unique<WithoutSuspended>(query, std::move(ids));
    WithoutSuspended& filter = *owned_filter;
    BulkAction& bulk =
        query.own(std::make_unique<BulkAction>(query, plan, std::move(owned_filter)));
    filter.on_suspended = [&bulk](const client::TaskInfo& task) {
      bulk.refuse(task, {ErrorCode::kConflict,
                         "it is a workflow that sleeps or waits, so run-now must name it alone"});
    };
    bulk.start();
  });
}

void add_action(Program& program, CLI::App& noun, const ActionSpec& spec) {
  auto options = std::make_shared<ActionOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = spec.verb,
       .summary = spec.summary,
       .examples = spec.examples + "\nPrints a row for each task. Exits with 8 if only some "
                                   "succeeded. Acting on several tasks\n"
                                   "requires confirmation at the terminal, or --yes."},
      [options, spec](CommonOptions common) { return act(std::move(common), spec, *options); });
  command.add_option("ID", options->ids, "the tasks; - reads ids from standard input")
      ->required()
      ->check(check_id_word);
  may_be_empty(command.add_option(
                   "--reason", options->reason,
                   spec.action == TaskAction::kRunNow || spec.action == TaskAction::kRequestCancel
                       ? "the reason, shown by `task history`"
                       : "the reason, shown by `task show`"))
      ->check([](const std::string& text) {
        return text.size() <= kReasonBytesMax ? "" : "at most 1,024 bytes";
      });
  options->flags.add_to(command);
}

}  // namespace

void add_task_actions(Program& program, CLI::App& noun) {
  add_action(program, noun,
             {TaskAction::kCancel, "cancel", "cancelled",
              "Cancel waiting or running tasks. The consumer of a running task is told to stop.",
              "  baton task cancel 17592186044417\n"
              "  baton task ls -q mail --all -o jsonl | jq -r .id | baton task cancel - --yes\n"});
  add_action(program, noun,
             {TaskAction::kRequestCancel, "request-cancel", "asked to cancel",
              "Ask workflows to clean up and then end as cancelled. Steps that have begun finish "
              "first.\n"
              "Only the handler of an `app.workflow` sees the request; other tasks go on.",
              "  baton task request-cancel 17592186044417\n"});
  add_action(
      program, noun,
      {TaskAction::kResume, "resume", "resumed",
       "Run held tasks again, or unblock tasks that wait for a failed task as if it had succeeded.",
       "  baton task resume 17592186044417\n"});
  add_action(program, noun,
             {TaskAction::kComplete, "complete", "completed",
              "Mark tasks as done if they are held or wait only for their children.",
              "  baton task complete 17592186044417 --reason 'paid by hand'\n"});
  add_action(program, noun,
             {TaskAction::kKill, "kill", "killed",
              "Mark held, blocked or waiting tasks as dead. `baton dead redrive` brings them back.",
              "  baton task kill 17592186044417\n"});
  add_action(
      program, noun,
      {TaskAction::kRunNow, "run-now", "made ready",
       "End the delay or backoff of delayed tasks. Their failures still count.\n"
       "It also ends a workflow's sleep, and makes its wait for a signal time out. So with "
       "several\n"
       "ids, or with -, suspended tasks are refused.",
       "  baton task run-now 17592186044417\n"
       "  baton task ls -q mail --state delayed --all -o jsonl | jq -r .id | baton task run-now - "
       "--yes\n"});
  add_listed_action(
      program, noun,
      {.name = "discard",
       .summary = "Permanently drop quarantined tasks, whose payload is damaged or was lost with "
                  "its manager.\n"
                  "Also accepts the ids of dead tasks.",
       .examples = "  baton task discard 17592186044417 --reason obsolete\n"
                   "  baton task discard -q mail --dry-run\n"
                   "  baton task discard -q mail --reason 'manager was removed' --yes"},
      {client::TaskState::kQuarantined, TaskAction::kDiscard, "discard", "dropped", true});
}

}  // namespace baton::commands
