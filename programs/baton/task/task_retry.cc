// baton task retry: copies finished or dead tasks as new tasks with the same payload.

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/admin/foresight.h"
#include "common/base/hashes/crc32c.h"
#include "common/base/messages.h"
#include "common/base/options/task_option_table.h"
#include "programs/baton/kit/confirm.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/kit/task_ids.h"
#include "programs/baton/produce/known_key.h"
#include "programs/baton/produce/task_flags.h"
#include "programs/baton/produce/task_option_text.h"
#include "programs/baton/task/bulk.h"
#include "programs/baton/task/task_actions.h"

namespace baton::commands {
namespace {

constexpr std::size_t kRetriesAtOnce = 256;
constexpr const char* kStepsRepeat =
    "A copy of a workflow repeats all steps under new idempotency keys; "
    "`baton dead redrive` continues a dead one.";

struct RetryOptions {
  std::vector<std::string> ids;
  std::string queue;
  TaskOptions task;
  BulkFlags flags;
  bool again = false;
  bool force = false;
  std::string key_prefix;
};

// Returns how the idempotency keys of the copies begin. It depends on the flags as they were typed,
// so only a repetition of the same command finds the earlier copies.
std::string key_prefix_of(const CLI::App& command) {
  std::string flags;
  for (const TaskOption& option : kTaskOptions) {
    if (option.key.empty()) continue;
    for (const std::string& value : command.get_option(flag_of(option))->results())
      flags += flag_of(option) + "=" + value + "\n";
  }
  return "baton-retry:" + std::to_string(crc32c(flags)) + ":";
}

// Checks that the task has ended and that its payload is still kept.
Status check_copyable(const client::TaskInfo& task) {
  using client::TaskState;
  if (task.queue.empty()) return {ErrorCode::kNotFound, "this task is no longer kept"};
  const bool ended = task.state == TaskState::kDone || task.state == TaskState::kDead ||
                     task.state == TaskState::kCancelled;
  if (ended && !task.payload_kept) {
    return {ErrorCode::kNotFound,
            "its payload is not kept: it is gone, or queue " + task.queue +
                " keeps it only up to keep_payload_bytes, unless it is set to keep all"};
  }
  if (ended) return {};
  return {ErrorCode::kConflict, "only a task that has ended can be copied; this one is " +
                                    std::string(client::to_string(task.state))};
}

// For one piece of ids at a time, looks up each task's queue, produces the copy, and prints the
// outcomes in input order. A dry run only checks whether each task could be copied.
class RetryCommand {
 public:
  RetryCommand(Query& query, const RetryOptions& options)
      : query_(query),
        options_(options),
        ids_(make_named_ids(query.loop(), options.ids)),
        rows_(query.out(), query.format(),
              {{"retry_of", "RETRY OF"},
               {"outcome", "OUTCOME"},
               {"id", "ID"},
               {"queue", "QUEUE"},
               {"error", "ERROR"}}) {
    client::ProducerOptions producer;
    producer.timeout = query.timeout();
    producer.backpressure = client::Backpressure::kRefuse;
    producer_ = query.client().make_producer(producer);
  }

  void start() {
    query_.on_interrupt([this](int signal) { interrupt(signal); });
    next();
  }

 private:
  struct Copy {
    TaskId from;
    std::string queue;
    TaskId made;
    Status status;
    bool ended = false;
    bool existed = false;  // An earlier command has made the copy.
  };

  void next() {
    ids_->next(kRetriesAtOnce, [this](Result<std::vector<TaskId>> ids) {
      if (!ids.ok()) broken_ = ids.status();
      if (!ids.ok() || ids.value().empty()) return finish();
      copies_.clear();
      for (const TaskId task : ids.value())
        copies_.push_back({task, options_.queue, {}, {}, false, false});
      open_ = copies_.size();
      for (Copy& copy : copies_) look_up(copy);
    });
  }

  [[nodiscard]] bool dry_run() const { return options_.flags.dry_run; }

  // Several tasks were confirmed before the command started.
  [[nodiscard]] bool confirmed() const { return options_.flags.yes || names_many(options_.ids); }

  // Whether the copies get idempotency keys, which let an interrupted command be repeated. An awaited
  // child cannot have one.
  [[nodiscard]] bool copies_once() const {
    return names_many(options_.ids) && !options_.again && !options_.task.awaited;
  }

  [[nodiscard]] std::string key_of(const Copy& copy) const {
    return options_.key_prefix + to_string(copy.from);
  }

  void look_up(Copy& copy) {
    query_.admin().task(
        copy.from, query_.timeout(), [this, &copy](const Result<client::TaskInfo>& info) {
          if (info.ok()) return on_original(copy, info.value());
          // With a queue given, the manager decides on the copy, also for a user who may not look.
          const ErrorCode code = info.status().code();
          const bool is_hidden =
              code == ErrorCode::kNotFound || (code == ErrorCode::kDenied && confirmed());
          if (is_hidden && !copy.queue.empty() && !dry_run()) return produce(copy);
          end(copy, info.status());
        });
  }

  void on_original(Copy& copy, const client::TaskInfo& original) {
    if (copy.queue.empty()) copy.queue = original.queue;
    const Status copyable = check_copyable(original);
    const Status current = client::check_not_overtaken(original, copy.queue);
    if (copyable.ok() && !current.ok() && !options_.force) return end(copy, current);
    if (dry_run() && copyable.ok() && copies_once()) return find_earlier(copy);
    if (dry_run() || copy.queue.empty()) return end(copy, copyable);
    if (!original.has_steps || confirmed()) return produce(copy);
    if (!copyable.ok()) return end(copy, copyable);
    ask_and_produce(copy);
  }

  void ask_and_produce(Copy& copy) {
    const std::string question = std::string("this task has steps. ") + kStepsRepeat + " Copy it?";
    if (const auto code = refuse_unconfirmed(false, question)) return query_.finish(*code);
    produce(copy);
  }

  void find_earlier(Copy& copy) {
    query_.admin().find_key(copy.queue, key_of(copy), query_.timeout(),
                            [this, &copy](const Result<TaskId>& earlier) {
                              if (earlier.ok()) copy.made = earlier.value();
                              copy.existed = static_cast<bool>(copy.made);
                              end(copy, {});
                            });
  }

  void produce(Copy& copy) {
    TaskOptions task = options_.task;
    task.retry_of = copy.from;
    if (copies_once()) task.key = key_of(copy);
    producer_->produce(
        copy.queue, "", std::move(task), [this, &copy](const client::ProduceOutcome& outcome) {
          copy.made = outcome.task;
          copy.existed = copies_once() && outcome.duplicate;
          if (copies_once() || !outcome.duplicate || !will_not_run(outcome.task_state))
            return end(copy, outcome.status);
          warn_nothing_runs(query_.loop(), query_.admin(), outcome,
                            [this, &copy] { end(copy, {}); });
        });
  }

  void end(Copy& copy, Status status) {
    copy.status = std::move(status);
    copy.ended = true;
    if (--open_ > 0) return;
    for (const Copy& done : copies_) add_row(done);
    next();
  }

  void add_row(const Copy& copy) {
    const bool ok = copy.status.ok();
    (ok ? counts_.done : counts_.refused) += 1;
    existed_ += copy.existed ? 1 : 0;
    if (!ok && first_refusal_.ok()) first_refusal_ = copy.status;
    rows_.add(Json{{"retry_of", to_string(copy.from)},
                   {"outcome", copy.existed ? "already copied" : outcome_of(copy.status)},
                   {"id", copy.made ? Json(to_string(copy.made)) : Json()},
                   {"queue", text_or_null(copy.queue)},
                   {"error", ok ? Json() : Json(copy.status.to_string())}});
  }

  [[nodiscard]] std::string outcome_of(const Status& status) const {
    if (dry_run()) return status.ok() ? "would be copied" : "would be refused";
    return status.ok() ? "copied" : std::string(to_string(status.code()));
  }

  void finish() {
    rows_.finish();
    if (existed_ > 0) {
      print_message("the same command has already copied " + std::to_string(existed_) +
                    " of these tasks; --again copies them once more");
    }
    if (!broken_.ok()) query_.complain(broken_);
    if (counts_.refused == 0 && broken_.ok()) return query_.finish(0);
    counts_.print("", "copied", dry_run());
    if (counts_.done > 0) return query_.finish(kPartlyDone);
    query_.finish(exit_code_of_request(broken_.ok() ? first_refusal_ : broken_));
  }

  void interrupt(int signal) {
    for (const Copy& copy : copies_) {
      if (open_ > 0 && copy.ended) add_row(copy);  // The current piece is not printed yet.
    }
    rows_.finish();
    counts_.print("interrupted: ", "copied", dry_run());
    if (open_ > 0 && !dry_run())
      print_message("  " + std::to_string(open_) +
                    " more were requested and may have been copied as well");
    if (copies_once() && !dry_run()) print_message("  repeat the command to copy only the rest");
    query_.finish(128 + signal);
  }

  Query& query_;
  const RetryOptions& options_;
  const std::unique_ptr<TaskIds> ids_;
  RowWriter rows_;
  std::unique_ptr<client::Producer> producer_;
  std::vector<Copy> copies_;  // The current piece.
  std::size_t open_ = 0;      // Copies that have no outcome yet.
  BulkCounts counts_;
  std::uint64_t existed_ = 0;
  Status first_refusal_;
  Status broken_;
};

int retry(CommonOptions common, const RetryOptions& options) {
  const Status status = validate_task_options(options.task);
  if (!status.ok()) return usage_error("task retry", status.message());
  const bool many = names_many(options.ids);
  if (many && !options.task.key.empty())
    return usage_error("task retry", "--key names one task, but several were given");
  const bool ask = many && !options.flags.dry_run;
  if (ask && !options.flags.yes && can_ask()) print_message(kStepsRepeat);
  if (const auto code = refuse_unconfirmed(options.flags.yes || !ask, "retry all of these tasks?"))
    return *code;
  return run_query(std::move(common), [&](Query& query) {
    query.own(std::make_unique<RetryCommand>(query, options)).start();
  });
}

}  // namespace

void add_task_retry(Program& program, CLI::App& noun) {
  auto options = std::make_shared<RetryOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "retry",
       .summary =
           "Copy done, cancelled or dead tasks as new tasks with the same payload and options.\n"
           "Flags override the options. A dead task stays dead, so a later redrive runs it too.\n"
           "A done task has its payload only up to the queue's keep_payload_bytes, or with `--keep "
           "all`.\n"
           "A copy of a workflow repeats all steps, so it requires confirmation or --yes.\n"
           "A command with several ids, or with -, can be repeated after an interruption.\n"
           "It copies a task only once, as long as the queue remembers the copy's idempotency key.",
       .examples =
           "  baton task retry 17592186044417\n"
           "  baton task retry 17592186044417 -q mail/slow --priority 9 --delay 10m\n"
           "  baton dead ls -q mail --all -o jsonl | jq -r .id | baton task retry - --dry-run"},
      [options](CommonOptions common) { return retry(std::move(common), *options); });
  command.add_option("ID", options->ids, "the tasks; - reads ids from standard input")
      ->required()
      ->check(check_id_word);
  command
      .add_option("-q,--queue", options->queue,
                  "the queue for the copies (default: the same queue)")
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command.add_flag("--again", options->again,
                   "also copy tasks that the same command has already copied");
  command.add_flag("--force", options->force,
                   "also copy tasks that a newer task with the same --latest key has overtaken");
  options->flags.add_to(command);
  add_task_flags(command, options->task);
  command.parse_complete_callback(
      [options, &command] { options->key_prefix = key_prefix_of(command); });
}

}  // namespace baton::commands
