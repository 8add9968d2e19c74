// The flags and help of `baton consume`. ConsumeCommand does the work.

#include <chrono>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/base/messages.h"
#include "common/base/strategies.h"
#include "common/base/text/duration_text.h"
#include "common/daemon/flags.h"
#include "common/daemon/process.h"
#include "common/daemon/stderr_logger.h"
#include "programs/baton/consume/consume_command.h"
#include "programs/baton/consume/exec_flags.h"
#include "programs/baton/kit/count_check.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {
namespace {

struct ConsumeFlags : ConsumeOptions {
  Millis wait_value{0};
  const CLI::Option* wait_flag = nullptr;      // If the flag is not given, wait forever.
  std::vector<const CLI::Option*> work_flags;  // These require --exec or --post.
};

int consume(ConsumeFlags& options, CommonOptions common) {
  for (const CLI::Option* flag : options.work_flags) {
    if (flag->count() > 0 && options.only_prints())
      return usage_error("consume", flag->get_name() + " requires --exec or --post");
  }
  if (options.wait_flag->count() > 0) options.wait = options.wait_value;
  // Commands get the environment that the guardian starts with.
  if (!common.tls_dir.empty()) ::setenv(kTlsDirEnvironment, common.tls_dir.c_str(), 1);
  if (!common.secret_file.empty()) ::setenv(kSecretFileEnvironment, common.secret_file.c_str(), 1);
  if (!options.exec.empty() && common.has_piped_secret())
    print_message("--secret-file is a pipe, so the commands cannot log in with it");
  std::optional<exec::CommandSupport> support;
  if (!options.exec.empty()) {
    auto made = exec::CommandSupport::make(options.exec);
    if (!made.ok()) {
      print_error(made.status().to_string());
      return exit_code(made.status().code());
    }
    support = std::move(made).value();
  }
  leave_no_zombies();
  if (!options.only_prints()) never_wait_for_stderr();
  Runtime runtime(std::move(common));
  ConsumeCommand command(runtime, options, std::move(support));
  return runtime.run([&] { command.start(); });
}

// Adds the flags that choose which tasks to claim, and how.
void add_claim_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  command
      .add_option("-q,--queue", options->queues,
                  "the queue, which need not exist yet; may be given up to 64 times")
      ->required()
      ->allow_extra_args(false)
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command
      .add_option("-n", options->tasks_max,
                  "exit after receiving this many tasks, whatever their outcome")
      ->check(at_least_one());
  options->wait_flag =
      add_duration_flag(
          command, "--wait", options->wait_value,
          "exit when no task has arrived for this long; 0s: take only what is ready now\n"
          "(default: wait forever)")
          ->default_str("");
  add_duration_flag(command, "--lease", options->lease,
                    "how long a claim lasts without a heartbeat: 3s to 12h\n"
                    "(default: the queue's lease setting)")
      ->default_str("")
      ->check([](const std::string& text) {
        const auto lease = parse_duration(text);
        return lease.ok() ? validate_lease(lease.value()).message() : lease.status().message();
      });
  command.add_option("-j", options->concurrency, "number of tasks to work on at once")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  command
      .add_option_function<std::string>(
          "--pick",
          [options](const std::string& text) {
            options->pick = text == "random" ? client::Pick::kRandom : client::Pick::kRoundRobin;
          },
          "which manager to claim each task through: the next in turn, or a random one\n"
          "(default: keep using the same manager)")
      ->transform(CLI::IsMember({"round-robin", "random"},
                                [](const std::string& text) { return plain_strategy_name(text); }));
  command.add_option("--task", options->task, "claim only the task with this id");
}

// Adds --exec and the flags that require it.
void add_exec_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  CLI::Option* exec =
      command.add_option("--exec", options->exec, "run `sh -c CMD` on each task")->type_name("CMD");
  add_dead_on_flag(command, options->dead_on)->needs(exec);
  add_kill_grace_flag(command, options->kill_grace)->needs(exec);
}

// Adds --post and the flags that require it.
void add_post_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  CLI::Option* post = command
                          .add_option("--post", options->post.url,
                                      "send each task to this URL as a signed POST request")
                          ->type_name("URL")
                          ->excludes("--exec");
  CLI::Option* keys =
      command
          .add_option("--signing-key-file", options->signing_key_file,
                      "sign the requests with each key in this file: whsec_ and base64, one a line")
          ->type_name("FILE")
          ->needs(post);
  post->needs(keys);
  add_duration_flag(command, "--post-timeout", options->post.timeout,
                    "a request fails if it takes longer than this; at most 12h")
      ->check([](const std::string& text) -> std::string {
        const auto given = parse_duration(text);
        if (!given.ok()) return given.status().message();
        return given.value() > Millis(0) && given.value() <= std::chrono::hours(12)
                   ? ""
                   : "must be from 1ms to 12h";
      })
      ->needs(post);
  command
      .add_option("--post-ca-file", options->post.ca_file,
                  "trust only the certificate authorities in this PEM file for the URL\n"
                  "(default: those of the system)")
      ->type_name("FILE")
      ->needs(post);
  command
      .add_option("--post-header-file", options->header_file,
                  "add the headers in this file to each request, one a line, such as\n"
                  "\"Authorization: Bearer TOKEN\"; a change takes effect without a restart")
      ->type_name("FILE")
      ->needs(post);
}

// Adds the flags that --exec and --post share.
void add_work_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  const CLI::Option* result_type = add_result_type_flag(command, options->result_type);
  CLI::Option* cut_off = command.add_option_function<std::string>(
      "--cut-off",
      [options](const std::string& text) {
        options->cut_off = text == "finish" ? CutOff::kFinish : CutOff::kStop;
      },
      "if the cluster is unreachable for longer than the lease: stop the work, or let it\n"
      "finish unless another consumer gets its task (default: the queue's cut_off setting)");
  cut_off->check(CLI::IsMember({"stop", "finish"}));
  CLI::Option* drain = add_duration_flag(
      command, "--drain", options->drain,
      "on Ctrl-C or SIGTERM, stop claiming and give running tasks this long to finish\n"
      "(default: terminate them at once)");
  drain->default_str("");
  options->work_flags = {result_type, cut_off, drain};
}

}  // namespace

void add_consume(Program& program) {
  auto options = std::make_shared<ConsumeFlags>();
  CLI::App& command = program.add_command(
      program.app(),
      {.name = "consume",
       .summary =
           "Claim tasks from one or more queues and print them, run a command on each, or "
           "send each to a URL.\n"
           "A task is acked once it is printed, its command exits with 0, or the response is 2xx.",
       .examples =
           "  baton consume -q mail                        print and ack forever\n"
           "  baton consume -q mail -n 10 --wait 5s        ten tasks; exit 6 if they do not arrive "
           "in time\n"
           "  baton consume -q urgent -q bulk              both; `queue set --weight` sets their "
           "shares\n"
           "  baton consume -q images -j 4 --exec 'convert - /tmp/$BATON_TASK_ID.png'\n"
           "  baton consume -q mail -j 16 --post http://localhost:3000/mail --signing-key-file "
           "key\n"
           "  baton consume -q mail -o jsonl | jq .payload\n\n"
           "With --exec, the command reads the payload on standard input, and its standard output "
           "becomes the\n"
           "result. Its environment has BATON_TASK_ID, BATON_TASK_UID, BATON_TOKEN, "
           "BATON_ATTEMPT,\n"
           "BATON_QUEUE, BATON_TASK_TYPE, BATON_TASK_NAME, BATON_ORDER_KEY and BATON_MANAGER. A\n"
           "non-zero exit code nacks the task, which is retried after a backoff until it is dead.\n"
           "A consumer that lost its claim may still be running, so pass BATON_TOKEN to stores "
           "that\n"
           "can reject smaller tokens.\n\n"
           "Data written to BATON_CHECKPOINT_FILE is kept for the next attempt. So is a line\n"
           "\"PERCENT TEXT\" in BATON_PROGRESS_FILE, which appears in `task show`. A failing "
           "command can\n"
           "write these lines to BATON_NACK_FILE: \"reason TEXT\", \"delay DURATION\" (replaces "
           "the\n"
           "backoff) and \"dead\" (do not retry).\n\n"
           "A command that exits with 0 suspends its task if it has written \"delay DURATION\",\n"
           "\"signal NAME\" or \"children\" to BATON_SUSPEND_FILE. It runs again after that wait,\n"
           "and finds the signals that have come in BATON_SIGNALS_FILE.\n\n"
           "With --post, the payload is the body of a request that is signed as Standard Webhooks\n"
           "specifies. The body of a 2xx response becomes the result. 429 and 503 postpone the "
           "task\n"
           "until it is a day old, 410 makes it dead, and anything else nacks it. While the\n"
           "URL cannot be reached, the command pauses, and tasks use no attempts.\n\n"
           "Ctrl-C releases unfinished tasks; --drain 5m lets them finish first. Commands have no\n"
           "terminal and are terminated when `consume` exits, even if it is killed.",
       .formats = {"table", "jsonl"},
       .has_timeout = false},
      [options](CommonOptions common) { return consume(*options, std::move(common)); });
  add_claim_flags(command, options);
  add_exec_flags(command, options);
  add_post_flags(command, options);
  add_work_flags(command, options);
}

}  // namespace baton::commands
