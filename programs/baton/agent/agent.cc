// The flags and help of `baton agent`. agent_command.h does the work.

#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <unistd.h>

#include "common/base/agent_rules.h"
#include "common/base/status_macros.h"
#include "common/daemon/flags.h"
#include "programs/baton/agent/agent_command.h"
#include "programs/baton/agent/agent_operator.h"
#include "programs/baton/consume/exec_flags.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {
namespace {

struct AgentFlags : AgentSetup {
  AgentFlags() {
    log.component = "baton-agent";
    host.slots = 4;
    host.limits.processes = 1024;
    agent.output_limit = std::uint64_t{1} << 30;
  }

  std::vector<std::string> queues;
  std::vector<std::string> allowed;
  std::vector<std::string> variables;
  agent::ExecutorSettings executors;
  Millis drain_value{0};
  bool share_secret = false;
  const CLI::App* verb = nullptr;
};

Status of_flag(const std::string& flag, const Status& status) {
  return status.with_prefix(flag + ": ");
}

// The same in every run, so that the agent finds what it left behind.
std::string default_work_directory(const std::string& name) {
  const char* set = std::getenv("TMPDIR");
  const std::string parent = set != nullptr && *set != 0 ? set : "/tmp";
  return parent + "/baton-agent-" + std::to_string(::geteuid()) + "-" + name;
}

// Fills in what the parser cannot.
Status complete_setup(AgentFlags& flags, const CommonOptions& common) {
  if (flags.name.empty())
    return {ErrorCode::kInvalidArgument, "give --name to run an agent, or a verb such as `ls`"};
  if (!flags.queues.empty()) flags.agent.queues = flags.queues;
  if (flags.verb->count("--drain") > 0) flags.drain = flags.drain_value;
  agent::HostOptions& host = flags.host;
  if (flags.verb->count("--memory-limit") == 0)
    host.limits.memory_bytes = agent::LoadMeter().task_bytes_default() >> 20 << 20;  // Whole MiB.
  if (host.limits.memory_bytes > 0 && host.limits.memory_bytes < (1U << 20))
    return {ErrorCode::kInvalidArgument, "--memory-limit: at least 1MiB; is the unit missing?"};
  if (host.work_directory.empty()) host.work_directory = default_work_directory(flags.name);
  host.kill_grace = flags.agent.kill_grace;
  host.cgroup = agent::delegated_cgroup();

  const auto environment = agent::task_environment(flags.variables);
  if (!environment.ok()) return of_flag("--env", environment.status());
  host.environment = environment.value();
  if (!common.tls_dir.empty() &&
      (flags.share_secret || ::access((common.tls_dir + "/tls.key").c_str(), F_OK) != 0))
    host.environment[kTlsDirEnvironment] = common.tls_dir;
  if (flags.share_secret && common.has_piped_secret())
    return {ErrorCode::kInvalidArgument,
            "--share-secret: --secret-file must name a file, not a pipe"};
  if (flags.share_secret && !common.secret_file.empty())
    host.environment[kSecretFileEnvironment] = common.secret_file;
  if (flags.verb->count("--allow") > 0 && flags.allowed.empty())
    return {ErrorCode::kInvalidArgument, "--allow: the list is empty"};
  if (flags.executors.compute_time > std::chrono::hours(24))
    return {ErrorCode::kInvalidArgument, "--compute-time: at most 24h"};
  flags.executors.search_path = host.environment.at("PATH");
  const auto executors = agent::ExecutorTable::make(flags.allowed, flags.executors);
  if (!executors.ok())
    return of_flag(flags.executors.command_types.empty() ? "--allow" : "--allow or --exec-type",
                   executors.status());
  host.executors = executors.value();
  flags.agent.profile.slots = host.slots;
  flags.agent.profile.types = host.executors.types();
  return validate_agent_profile(flags.agent.profile);
}

void add_profile_flags(CLI::App& verb, AgentFlags& flags) {
  verb.add_option("--name", flags.name,
                  "the agent's name, unique in the cluster; required to run an agent")
      ->check([](const std::string& name) { return validate_agent_name(name).message(); });
  verb.add_option("-q,--queue", flags.queues,
                  "a queue to take tasks from; may be repeated (default: the queue `default`)")
      ->check([](const std::string& name) { return validate_queue_name(name).message(); });
  verb.add_option("--slots", flags.host.slots, "number of tasks to run at once")
      ->check(CLI::Range(1, 256))
      ->capture_default_str();
  add_list_flag(verb, "--label", flags.agent.profile.labels,
                "a label that tasks can ask for, such as gpu or zone=eu; may be repeated")
      ->type_name("LABEL");
  add_list_flag(verb, "--allow", flags.allowed,
                "the executors to enable, out of " + agent::ExecutorTable::names() +
                    "\n"
                    "(default: all that are available on this machine)")
      ->type_name("NAME[,NAME...]");
  verb.add_option("--exec", flags.executors.command,
                  "run `sh -c CMD` on tasks of type EXEC or without a type")
      ->type_name("CMD");
  add_list_flag(verb, "--exec-type", flags.executors.command_types,
                "also run the --exec command on tasks of these types")
      ->type_name("TYPE[,TYPE...]");
  add_duration_flag(
      verb, "--compute-time", flags.executors.compute_time,
      "how long a COMPUTE task takes if its payload has no \"seconds\"; for demonstrations");
  add_result_type_flag(verb, flags.agent.result_type);
  add_dead_on_flag(verb, flags.host.dead_on);
  verb.add_option("--env", flags.variables,
                  "pass an environment variable to the tasks; may be repeated")
      ->allow_extra_args(false)
      ->type_name("NAME[=VALUE]");
  verb.add_flag(
      "--share-secret", flags.share_secret,
      "let tasks log in with this agent's credentials, by passing them BATON_SECRET_FILE\n"
      "and BATON_TLS_DIR, including any private key there");
  verb.add_option("--work-dir", flags.host.work_directory,
                  "directory for the tasks' files; each agent needs its own\n"
                  "(default: $TMPDIR/baton-agent-UID-NAME)")
      ->take_last()  // The systemd unit gives one before the operator's flags.
      ->type_name("DIR");
}

void add_limit_flags(CLI::App& verb, AgentFlags& flags) {
  add_duration_flag(
      verb, "--time-limit", flags.agent.time_limit,
      "time limit of one attempt on this agent; the task's attempt timeout also applies")
      ->default_str("");
  add_kill_grace_flag(verb, flags.agent.kill_grace);
  add_bytes_flag(
      verb, "--memory-limit", flags.host.limits.memory_bytes,
      "memory limit of one task; 0: no limit\n"
      "(default: half of the machine's memory, and at most 90 % of the container's limit)")
      ->default_str("");
  verb.add_option("--process-limit", flags.host.limits.processes,
                  "maximum number of processes and threads of one task; 0: no limit")
      ->check(CLI::Range(0, 4'000'000))
      ->capture_default_str();
  add_bytes_flag(verb, "--output-limit", flags.agent.output_limit,
                 "how much one attempt may print before it fails; 0: no limit");
  verb.add_option(
          "--overload-cpu", flags.agent.overload_at.cpu_percent,
          "report the agent as overloaded when CPU use reaches this percentage (default: 0, never)")
      ->check(CLI::Range(0, 100));
  verb.add_option("--overload-memory", flags.agent.overload_at.memory_percent,
                  "report the agent as overloaded when memory use reaches this percentage "
                  "(default: 0, never)")
      ->check(CLI::Range(0, 100));
  add_duration_flag(verb, "--drain", flags.drain_value,
                    "on Ctrl-C or SIGTERM, stop and release the tasks that still run after this "
                    "long\n(default: wait for them)")
      ->take_last()  // As for --work-dir.
      ->default_str("");
}

}  // namespace

void add_agent(Program& program) {
  auto flags = std::make_shared<AgentFlags>();
  CLI::App& verb = program.add_command(
      program.app(),
      {.name = "agent",
       .summary = "Run tasks on this machine, or manage the agents that do. Anyone who can send "
                  "tasks to an\n"
                  "agent's queues can run any code as the agent's system user.",
       .examples =
           "  baton agent --name worker-1                  serve the queue `default`\n"
           "  baton agent --name gpu-1 -q render --slots 2 --label gpu --allow python\n"
           "  baton agent --name mailer -q mail --allow exec --exec ./send.sh\n\n"
           "A task's type chooses its executor: SHELL, PYTHON_SCRIPT, COMPUTE or EXEC. Programs "
           "get\n"
           "the files and variables of `consume --exec`, and their standard output is the result.\n"
           "Ctrl-C or SIGTERM lets tasks finish or migrate; a second signal stops and releases "
           "them.",
       .formats = {"table", "jsonl"},
       .has_timeout = false},
      [flags](CommonOptions common) {
        const Status completed = complete_setup(*flags, common);
        return completed.ok() ? run_agent(*flags, std::move(common))
                              : usage_error("agent", completed.message());
      });
  flags->verb = &verb;
  add_profile_flags(verb, *flags);
  add_limit_flags(verb, *flags);
  add_log_flags(verb, flags->log);
  add_agent_operator_commands(program, verb);
}

}  // namespace baton::commands
