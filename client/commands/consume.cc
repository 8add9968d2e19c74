// The flags and help of `baton consume`. ConsumeCommand does the work.

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "client/commands/consume_command.h"
#include "client/commands/count_check.h"
#include "client/commands/program.h"
#include "common/base/duration_text.h"
#include "common/base/utf8.h"
#include "common/daemon/flags.h"
#include "common/daemon/process.h"

namespace baton::commands {
namespace {

struct ConsumeFlags : ConsumeOptions {
  Millis wait_value{0};
  const CLI::Option* wait_flag = nullptr;  // If the flag is not given, wait forever.
};

int consume(ConsumeFlags& options, CommonOptions common) {
  if (options.wait_flag->count() > 0) options.wait = options.wait_value;
  std::optional<exec::CommandSupport> support;
  if (!options.exec.empty()) {
    auto made = exec::CommandSupport::make(options.exec);
    if (!made.ok()) {
      print_error(made.status());
      return exit_code(made.status().code());
    }
    support = std::move(made).value();
  }
  leave_no_zombies();
  Runtime runtime(std::move(common));
  ConsumeCommand command(runtime, options, std::move(support));
  return runtime.run([&] { command.start(); });
}

// Adds the flags that choose which tasks to claim, and how.
void add_claim_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  command
      .add_option("-q,--queue", options->queues,
                  "a queue, up to 64 of them; waits for it when it does not exist yet")
      ->required()
      ->allow_extra_args(false)
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  command
      .add_option("-n", options->tasks_max,
                  "end after this many tasks were handed out, whatever became of them")
      ->check(at_least_one());
  options->wait_flag =
      add_duration_flag(command, "--wait", options->wait_value,
                        "end when nothing came for this long, 0s: after what is there now\n"
                        "(default: wait for ever)")
          ->default_str("");
  add_duration_flag(command, "--lease", options->lease,
                    "how long a claim outlives a consumer that was cut off: 3s to 12h\n"
                    "(default: the queue's)")
      ->default_str("")
      ->check([](const std::string& text) {
        const auto lease = parse_duration(text);
        return lease.ok() ? validate_lease(lease.value()).message() : lease.status().message();
      });
  command.add_option("-j", options->concurrency, "tasks at once")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  command
      .add_option_function<std::string>(
          "--pick",
          [options](const std::string& text) {
            options->pick = text == "random" ? client::Pick::kRandom : client::Pick::kRoundRobin;
          },
          "pull each task through the next of the managers, or a random one (default: stay with "
          "one)")
      ->check(CLI::IsMember({"round-robin", "random"}));
  command.add_option("--task", options->task, "only the task with this id");
}

// Adds --exec and the flags that require it.
void add_exec_flags(CLI::App& command, const std::shared_ptr<ConsumeFlags>& options) {
  CLI::Option* exec =
      command.add_option("--exec", options->exec, "run `sh -c CMD` on each task")->type_name("CMD");
  command
      .add_option("--result-type", options->result_type,
                  "content type of the results, such as application/json")
      ->needs(exec)
      ->check([](const std::string& text) {
        return text.size() <= kTaskTextBytesMax && is_utf8(text) ? ""
                                                                 : "at most 200 bytes of UTF-8";
      });
  command
      .add_option_function<std::string>(
          "--dead-on",
          [options](const std::string& text) {
            const auto codes = exec::parse_exit_codes(text);
            if (!codes.ok()) throw CLI::ValidationError("--dead-on", codes.status().message());
            options->dead_on = codes.value();
          },
          "exit codes (1 to 255) that make the task dead at once: trying again makes no sense")
      ->type_name("CODE[,CODE...]")
      ->needs(exec);
  command
      .add_option_function<std::string>(
          "--cut-off",
          [options](const std::string& text) {
            options->cut_off = text == "finish" ? CutOff::kFinish : CutOff::kStop;
          },
          "when nobody has answered for longer than the lease: stop the command, or let it\n"
          "finish unless somebody else got its task (default: the queue's)")
      ->check(CLI::IsMember({"stop", "finish"}))
      ->needs(exec);
  add_duration_flag(command, "--drain", options->drain,
                    "when told to stop, claim nothing new and let what runs go on for so long\n"
                    "(default: end it at once)")
      ->default_str("")
      ->needs(exec);
}

}  // namespace

void add_consume(Program& program) {
  auto options = std::make_shared<ConsumeFlags>();
  CLI::App& command = program.add_command(
      program.app(),
      {.name = "consume",
       .summary = "Claim tasks of one or several queues and print them, or run a command on each. "
                  "A task is acked when\n"
                  "it was printed, or when its command has ended with exit code 0.",
       .examples =
           "  baton consume -q mail                        print and ack for ever\n"
           "  baton consume -q mail -n 10 --wait 5s        ten tasks; exit 6 when they did "
           "not come in time\n"
           "  baton consume -q urgent -q bulk               both; `queue set --weight` says in "
           "which shares\n"
           "  baton consume -q images -j 4 --exec 'convert - /tmp/$BATON_TASK_ID.png'\n"
           "  baton consume -q mail -o jsonl | jq .payload\n"
           "\nWith --exec the payload is on standard input, BATON_TASK_ID, BATON_TOKEN, "
           "BATON_ATTEMPT, BATON_QUEUE,\n"
           "BATON_TASK_TYPE, BATON_TASK_NAME and BATON_MANAGER are in the environment, "
           "and standard output "
           "becomes the result. Any\n"
           "other exit code than 0 nacks: the task runs again after a backoff, until it is "
           "dead. Give BATON_TOKEN to\n"
           "stores that can refuse smaller ones: a consumer that was cut off may still act. "
           "What is written to\n"
           "BATON_CHECKPOINT_FILE is there for the next attempt, and so is a line \"PERCENT TEXT\" "
           "in "
           "BATON_PROGRESS_FILE,\n"
           "which `task show` shows. A command that fails may say more in BATON_NACK_FILE, in "
           "lines "
           "\"reason TEXT\",\n"
           "\"delay DURATION\" (instead of the backoff) and \"dead\" (never again). Ctrl-C "
           "releases what is not finished;\n"
           "--drain 5m lets it finish first. Commands have no terminal, and end with `consume`, "
           "however that ends.",
       .formats = {"table", "jsonl"},
       .has_timeout = false},
      [options](CommonOptions common) { return consume(*options, std::move(common)); });
  add_claim_flags(command, options);
  add_exec_flags(command, options);
}

}  // namespace baton::commands
