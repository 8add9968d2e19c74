#include "programs/baton/consume/consume_command.h"

#include <algorithm>
#include <utility>

#include <unistd.h>

#include "agent/exec/claim_words.h"
#include "common/base/messages.h"
#include "common/base/status_macros.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/visible.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/wait_reason.h"
#include "programs/baton/push/post_runner.h"
#include "programs/baton/push/webhook.h"

namespace baton::commands {
namespace {

constexpr int kSuperseded = 4;
constexpr int kUnavailable = 5;
constexpr int kTimedOutOrEmpty = 6;
// How long to wait for a stuck reader of our output after Ctrl-C.
constexpr Duration kPrintPatience = std::chrono::seconds(1);
constexpr std::size_t kPrefetchMax = 256;
// How long to wait for answers to acks, nacks and releases when stopping.
constexpr Duration kStopPatience = std::chrono::seconds(5);

// Omits fields with default values.
void put_options(Json& object, const client::Delivery& task) {
  const TaskOptions& options = task.options;
  if (options.priority != kPriorityDefault) object["priority"] = options.priority;
  if (!options.type.empty()) object["type"] = options.type;
  if (!options.name.empty()) object["name"] = options.name;
  if (!options.key.empty()) put_bytes(object, "key", options.key);
  if (!options.order_key.empty()) object["order_key"] = options.order_key;
  if (task.is_tombstone()) object["tombstone"] = true;
  if (!options.fair_key.empty()) object["fair_key"] = options.fair_key;
  if (options.parent) object["parent"] = to_string(options.parent);
  if (options.retry_of) object["retry_of"] = to_string(options.retry_of);
  if (task.expiries > 0) object["expiries"] = task.expiries;
  put_signals(object, task.signals);
}

Json task_json(const client::Delivery& task) {
  Json object{{"id", to_string(task.task)},
              {"queue", task.queue},
              {"attempt", task.attempt},
              {"token", std::to_string(task.token.value())}};
  put_bytes(object, "payload", task.payload);
  object["manager"] = task.manager;
  put_options(object, task);
  return object;
}

}  // namespace

Json outcome_json(const client::Delivery& task, const std::string& outcome,
                  const exec::RunResult& result) {
  Json object = task_json(task);
  object["outcome"] = outcome;
  put_bytes(object, "result", result.bytes);
  if (result.left_out > 0) object["result_left_out"] = result.left_out;
  if (result.writer_killed) object["writer_killed"] = true;
  return object;
}

ConsumeCommand::ConsumeCommand(Runtime& runtime, const ConsumeOptions& options,
                               std::optional<exec::CommandSupport> support)
    : runtime_(runtime), options_(options), support_(std::move(support)) {}

void ConsumeCommand::start() {
  client::ConsumerOptions consumer;
  consumer.queues = options_.queues;
  consumer.lease = options_.lease;
  consumer.concurrency = options_.concurrency;
  // Work can take long, so do not prefetch tasks that other consumers could start sooner.
  consumer.prefetch_max = options_.only_prints() ? kPrefetchMax : 0;
  consumer.tasks_max = options_.tasks_max;
  if (options_.wait) consumer.wait_max = *options_.wait;
  consumer.pick = options_.pick;
  // Printing is too quick for the cut-off policy to matter.
  consumer.cut_off = options_.only_prints() ? CutOff::kStop : options_.cut_off;
  if (!options_.task.empty()) {
    auto task = parse_task_id(options_.task);
    if (!task.ok()) return runtime_.fail(task.status());
    consumer.task = task.value();
    consumer.tasks_max = 1;
  }
  // In containers, every worker has the same process id.
  const std::string name = "pid-" + std::to_string(::getpid()) + "@" + host_name();
  client_ = runtime_.make_client(runtime_.options().managers, name);
  if (!client_) return;
  if (support_) start_runner();
  if (!options_.post.url.empty()) {
    if (const Status started = start_posting(consumer); !started.ok())
      return runtime_.fail(started);
  }
  client::ConsumerHandlers handlers;
  handlers.on_task = [this](client::Claim claim) { on_task(std::move(claim)); };
  handlers.on_superseded = [this](const client::Claim& claim) { on_superseded(claim); };
  handlers.on_end = [this](const client::ConsumerSummary& summary) { on_end(summary); };
  // An unreachable cluster must not look like an empty queue.
  handlers.on_cut_off = [this](const Status& why) {
    print_message("no manager can be reached, still trying: " + managers(" ") + " (" +
                  (why.ok() ? "no answer" : why.to_string()) + ")");
  };
  handlers.on_uncertain = [this](const client::Claim& claim) {
    exec::say(claim,
              std::string("the cluster is not answering and the lease may have expired; ") +
                  (options_.exec.empty() ? "the request stays open" : "the command keeps running"));
  };
  handlers.on_retrying = [](const Status& why) { print_message("still trying: " + why.message()); };
  auto made = client_->make_consumer(consumer, std::move(handlers));
  if (!made.ok()) return runtime_.fail(made.status());
  consumer_ = std::move(made).value();
  if (intake_) intake_->control(*consumer_);
  if (options_.task.empty()) announce(name);
  runtime_.set_on_interrupt([this](int signal) { interrupt(signal); });
  if (stderr_is_terminal())
    runtime_.loop().call_after(kWaitNoteAfter, [this] { note_paused_queues(); });
}

void ConsumeCommand::announce(std::string name) {
  std::vector<client::ServedQueue> queues;
  queues.reserve(options_.queues.size());
  for (const std::string& queue : options_.queues)
    queues.push_back({.name = queue, .any_type = true});
  announcer_.start(std::move(name), options_.concurrency, std::move(queues));
}

// A paused queue must not look like an empty one. Errors are left to the consumer's own messages.
void ConsumeCommand::note_paused_queues() {
  for (const std::string& name : options_.queues) {
    client_->admin().show_queue(name, kWaitNoteAfter,
                                [name](const Result<client::QueueDetail>& queue) {
                                  if (queue.ok() && queue.value().info.paused)
                                    print_message("waiting: queue '" + name + "' is paused");
                                });
  }
}

void ConsumeCommand::start_runner() {
  runner_ = std::make_unique<exec::CommandRunner>(
      runtime_.loop(), client_->admin(), *std::exchange(support_, std::nullopt),
      exec::CommandRunner::Options{managers(","), options_.result_type, options_.dead_on,
                                   options_.kill_grace},
      exec::CommandRunner::Events{
          [this](const auto& claim, const auto& answer) { return check_answer(claim, answer); },
          [this](const auto& claim, const auto& outcome, const auto& result) {
            report(claim, outcome, result);
          },
          [this] { on_runner_broken(); },
          [this](const Status& why) {
            print_error(why.to_string());
            finish_if_over();
          }});
}

Status ConsumeCommand::start_posting(client::ConsumerOptions& consumer) {
  BATON_ASSIGN_OR_RETURN(auto keys, push::read_signing_keys(options_.signing_key_file));
  BATON_ASSIGN_OR_RETURN(auto poster,
                         push::Poster::open(runtime_.loop(), options_.post, options_.concurrency));
  BATON_ASSIGN_OR_RETURN(auto header_file, push::HeaderFile::open(options_.header_file,
                                                                  push::secrets_of(options_.post)));
  intake_ = std::make_unique<push::Intake>(runtime_.loop(), consumer);
  runner_ = std::make_unique<push::PostRunner>(
      runtime_.loop(), client_->admin(), *intake_, std::move(poster),
      push::PostRunner::Options{std::move(keys), std::move(header_file), options_.result_type},
      [this](const auto& claim, const auto& answer, const auto& outcome, const auto& result) {
        if (check_answer(claim, answer)) return report(claim, outcome, result);
        report(claim, exec::failed_word(claim, answer.status), {});
      });
  return {};
}

std::string ConsumeCommand::managers(const char* separator) const {
  return joined(runtime_.options().managers, separator);
}

void ConsumeCommand::on_task(client::Claim claim) {
  if (runner_) {
    runner_->run(std::move(claim));
  } else {
    print_then_ack(claim);
  }
}

// ---- printing ----------------------------------------------------------------------------------

void ConsumeCommand::print_then_ack(const client::Claim& claim) {
  std::string text =
      jsonl() ? json_text(task_json(claim.delivery())) + "\n" : claim.delivery().payload + "\n";
  // Ack only after the flush: a task that nobody could read was not consumed.
  print(std::move(text), [this, claim](bool ok) {
    if (!ok) {
      claim.release(false);
      return;
    }
    claim.ack(
        {}, [this, claim](const client::OperationResult& result) { check_answer(claim, result); });
  });
}

void ConsumeCommand::print(std::string text, std::function<void(bool)> done) {
  ++prints_;
  runtime_.async_out().write(std::move(text), [this, done = std::move(done)](bool ok) {
    --prints_;
    if (done) done(ok);
    if (!ok && !output_closed_) {
      output_closed_ = true;
      print_error("standard output was closed: unprinted tasks are released");
      stop(client::Consumer::StopMode::kFinish);
    }
    finish_if_over();
  });
}

void ConsumeCommand::report(const client::Claim& claim, const std::string& outcome,
                            const exec::RunResult& result) {
  const client::Delivery& task = claim.delivery();
  if (!jsonl()) {
    // A response comes from another machine, and these lines often end up in a log.
    const std::string shown = intake_ ? visible(one_line(result.bytes)) : one_line(result.bytes);
    print(to_string(task.task) + "\t" + outcome + "\t" + shown + "\n", {});
    return;
  }
  print(json_text(outcome_json(task, outcome, result)) + "\n", {});
}

// ---- losing a claim ----------------------------------------------------------------------------

void ConsumeCommand::on_superseded(const client::Claim& claim) {
  note_lost(claim, exec::cause_of(claim));
  if (runner_) runner_->lose(claim);
}

// Returns true if the operation was accepted. Otherwise prints why, once per task.
bool ConsumeCommand::check_answer(const client::Claim& claim,
                                  const client::OperationResult& result) {
  if (result.status.ok()) return true;
  if (result.status.code() == ErrorCode::kClaimSuperseded) {
    note_lost(claim, claim.lost_cause() ? exec::cause_of(claim) : result.status.message());
  } else {
    exec::say(claim, result.status.to_string());
    unanswered_ = result.status;
  }
  return false;
}

void ConsumeCommand::note_lost(const client::Claim& claim, const std::string& why) {
  auto& told = exec::cancelled(claim) ? cancelled_ : superseded_;
  if (told.insert(claim.delivery().token).second)
    exec::say(claim, exec::lost_word(claim) + ": " + why);
}

void ConsumeCommand::on_runner_broken() {
  broken_ = true;
  print_error("the process that runs the commands was killed, and so were the commands");
  stop(client::Consumer::StopMode::kFinish);
}

// ---- the end -----------------------------------------------------------------------------------

void ConsumeCommand::interrupt(int signal) {
  interrupted_ = signal;
  const bool draining = runner_ && options_.drain > Millis(0) && runner_->running() > 0;
  // Keep trying to report finished tasks for the whole drain period.
  if (!ended_) {
    consumer_->stop(client::Consumer::StopMode::kFinish,
                    std::max<Duration>(kStopPatience, draining ? options_.drain : Millis(0)));
  }
  if (!runner_) {
    runtime_.loop().call_after(kPrintPatience,
                               [this] { stop(client::Consumer::StopMode::kRelease); });
  } else if (draining) {
    print_message("claiming no more tasks; " + std::to_string(runner_->running()) +
                  " running may take up to " + to_text(options_.drain) +
                  "; a second signal ends them at once");
    runtime_.loop().call_after(options_.drain, [this] {
      runner_->end_all();
      stop(client::Consumer::StopMode::kFinish);
    });
  } else {
    runner_->end_all();
  }
}

void ConsumeCommand::stop(client::Consumer::StopMode mode) {
  if (!ended_) consumer_->stop(mode, kStopPatience);
}

void ConsumeCommand::on_end(const client::ConsumerSummary& summary) {
  ended_ = true;
  summary_ = summary;
  if (intake_ && intake_->has_enough() && summary.end == client::ConsumerEnd::kStopped)
    summary_.end = client::ConsumerEnd::kTasksMax;
  if (summary.end == client::ConsumerEnd::kRefused) {
    print_error(summary.status);
    if (runner_) runner_->end_all();
  }
  finish_if_over();
}

void ConsumeCommand::finish_if_over() {
  if (!ended_ || leaving_ || (runner_ && !runner_->idle())) return;
  leaving_ = prints_ == 0;
  if (leaving_) return announcer_.leave_and_finish(code_of_end());
  if (interrupted_ == 0 || std::exchange(hurrying_, true)) return;
  runtime_.loop().call_after(kPrintPatience, [this] { runtime_.finish(code_of_end()); });
}

int ConsumeCommand::code_of_end() {
  if (interrupted_ != 0) return 128 + interrupted_;
  const ErrorCode code = summary_.status.code();
  const bool shut_out = summary_.end == client::ConsumerEnd::kRefused &&
                        (code == ErrorCode::kDenied || code == ErrorCode::kUnauthenticated);
  if (!superseded_.empty() && !shut_out) return kSuperseded;
  if (output_closed_ || broken_) return kFailed;
  if (summary_.end == client::ConsumerEnd::kRefused) return exit_code(code);
  if (!unanswered_.ok()) return exit_code_of_request(unanswered_);
  if (intake_ && intake_->has_given_up()) return kUnavailable;
  const bool enough = options_.tasks_max > 0 ? summary_.end == client::ConsumerEnd::kTasksMax
                                             : summary_.handled > 0;
  if (enough || summary_.end == client::ConsumerEnd::kTasksMax) return 0;
  if (summary_.status.ok()) return kTimedOutOrEmpty;
  print_error(summary_.status);
  return kUnavailable;
}

}  // namespace baton::commands
