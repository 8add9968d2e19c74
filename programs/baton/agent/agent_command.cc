#include "programs/baton/agent/agent_command.h"

#include <cstdlib>
#include <memory>
#include <utility>
#include <vector>

#include <unistd.h>

#include "agent/agent.h"
#include "agent/exec/claim_words.h"
#include "common/base/text/plain_text.h"
#include "common/daemon/service_manager.h"
#include "common/daemon/stderr_logger.h"
#include "programs/baton/consume/consume_command.h"
#include "programs/baton/kit/announcer.h"

namespace baton::commands {
namespace {

// How long to wait for a stuck reader of our output at the end.
constexpr Duration kLastRowsPatience = std::chrono::seconds(1);
constexpr Duration kSecretLookedAtEvery = std::chrono::seconds(1);
// With a stuck reader, rows beyond this are dropped.
constexpr std::size_t kUnprintedBytesMax = std::size_t{64} << 20;

std::string outcome_word(const client::Claim& claim, agent::Ending ending, const Status& answer) {
  if (!answer.ok()) return exec::failed_word(claim, answer);
  if (ending == agent::Ending::kAck) return "done";
  if (ending == agent::Ending::kNack) return "nacked";
  if (ending == agent::Ending::kTimeOut) return "timed_out";
  if (ending == agent::Ending::kSuspend) return "suspended";
  return ending == agent::Ending::kHandOver ? "migrated" : "released";
}

class AgentCommand {
 public:
  AgentCommand(Runtime& runtime, const AgentSetup& setup, Logger& logger,
               std::unique_ptr<agent::Host> host)
      : runtime_(runtime), setup_(setup), logger_(logger), host_(std::move(host)) {}

  void start() {
    client_ = runtime_.make_client(runtime_.options().managers, setup_.name);
    if (!client_) return;
    agent::AgentEvents events;
    events.on_ready = [this] { on_ready(); };
    events.on_ending = [this](const client::Claim& claim, agent::Ending ending,
                              const std::string& text, const exec::RunResult& result) {
      const std::string reason = ending == agent::Ending::kAck ? "" : text;
      ++unreported_;
      return [=, this](const client::OperationResult& answer) {
        --unreported_;
        report(claim, ending, reason, result, answer.status);
        finish_if_over();
      };
    };
    events.on_end = [this](const Status& status) { on_end(status); };
    agent_ = std::make_unique<agent::Agent>(
        agent::AgentContext{runtime_.loop(), *client_, *host_, logger_}, setup_.agent,
        std::move(events));
    if (const Status started = agent_->start(); !started.ok()) return runtime_.fail(started);
    // The ledger knows an agent's queues and types already.
    announcer_.start(setup_.name, setup_.agent.profile.slots, {});
    host_->attach(runtime_.loop(), [this] { on_broken(); });
    service_.started(runtime_.loop(), [this] {
      return is_ready_ ? "ready: agent " + setup_.name
                       : "not ready: it has not reached the cluster";
    });
    watch_secret_file(/*was_readable=*/true);
    runtime_.set_on_interrupt([this](int) { drain(); });
    runtime_.set_on_second_interrupt([this](int signal) {
      if (std::exchange(exit_code_, 128 + signal) != 0) std::_Exit(exit_code_);
      end();
    });
  }

 private:
  // The client keeps the last secret that it could read, and is locked out when that is removed.
  void watch_secret_file(bool was_readable) {
    const std::string& file = runtime_.options().secret_file;
    if (file.empty()) return;
    const bool is_readable = ::access(file.c_str(), R_OK) == 0;
    if (was_readable && !is_readable)
      logger_.warn("the secret file cannot be read, the earlier secret stays", {kv("file", file)});
    runtime_.loop().call_after(kSecretLookedAtEvery, [=, this] { watch_secret_file(is_readable); });
  }

  void on_ready() {
    is_ready_ = true;
    const AgentProfile& profile = setup_.agent.profile;
    logger_.info("ready", {kv("name", setup_.name), kv("queues", joined(setup_.agent.queues, ",")),
                           kv("slots", profile.slots), kv("types", joined(profile.types, ",")),
                           kv("labels", joined(profile.labels, ",")),
                           kv("work_dir", setup_.host.work_directory)});
  }

  void report(const client::Claim& claim, agent::Ending ending, const std::string& reason,
              const exec::RunResult& result, const Status& answer) {
    const std::string outcome = outcome_word(claim, ending, answer);
    std::vector<LogField> fields{kv("task", claim.delivery().task), kv("outcome", outcome)};
    if (ending == agent::Ending::kNack || ending == agent::Ending::kTimeOut)
      fields.push_back(kv("reason", reason));
    if (!answer.ok()) fields.push_back(kv("error", answer));
    logger_.write(answer.ok() ? LogLevel::kInfo : LogLevel::kWarn, "task ended", fields);
    if (runtime_.options().format == OutputFormat::kTable) return;
    if (unprinted_bytes_ > kUnprintedBytesMax)
      return logger_.warn("row dropped, since nobody reads standard output");
    std::string row = json_text(outcome_json(claim.delivery(), outcome,
                                             outcome == "done" ? result : exec::RunResult())) +
                      "\n";
    const std::size_t bytes = row.size();
    unprinted_bytes_ += bytes;
    runtime_.async_out().write(std::move(row), [this, bytes](bool) {
      unprinted_bytes_ -= bytes;
      finish_if_over();
    });
  }

  void drain() {
    logger_.info("draining, a second signal stops the tasks", {kv("running", agent_->running())});
    agent_->drain();
    if (setup_.drain) runtime_.loop().call_after(*setup_.drain, [this] { end(); });
  }

  void end() {
    logger_.info("stopping the tasks", {kv("running", agent_->running())});
    agent_->end();
  }

  void on_broken() {
    if (std::exchange(exit_code_, kFailed) == kFailed) return;
    logger_.error("a task-guardian was killed, and so were all tasks");
    agent_->drain();
    runtime_.loop().call_after(kLastRowsPatience, [this] { end(); });
  }

  void on_end(const Status& status) {
    if (status.ok()) {
      logger_.info("stopped");
    } else {
      print_error(status, /*reached=*/true);
      exit_code_ = exit_code_of_request(status);
    }
    ended_ = true;
    runtime_.loop().call_after(kLastRowsPatience, [this] { runtime_.finish(exit_code_); });
    finish_if_over();
  }

  void finish_if_over() {
    if (ended_ && unreported_ == 0 && unprinted_bytes_ == 0)
      announcer_.leave_and_finish(exit_code_);
  }

  Runtime& runtime_;
  const AgentSetup& setup_;
  Logger& logger_;
  ServiceManager service_;
  std::unique_ptr<agent::Host> host_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<agent::Agent> agent_;
  Announcer announcer_{runtime_};
  std::size_t unreported_ = 0;  // Tasks that have ended, and wait for the cluster's answer.
  std::size_t unprinted_bytes_ = 0;
  int exit_code_ = 0;
  bool is_ready_ = false;
  bool ended_ = false;
};

}  // namespace

int run_agent(const AgentSetup& setup, CommonOptions common) {
  agent::HostOptions options = setup.host;
  options.managers = joined(common.managers, ",");
  auto host = agent::Host::open(std::move(options));
  if (!host.ok()) {
    print_error(host.status().message());
    return exit_code(host.status().code());
  }
  leave_no_zombies();
  never_wait_for_stderr();
  StderrLogger logger(setup.log);
  if (const char* copies = std::getenv("CREDENTIALS_DIRECTORY");
      copies != nullptr && common.secret_file.starts_with(copies)) {
    logger.warn("a secret from LoadCredential changes only with a restart",
                {kv("hint", "see /etc/baton-agents in docs/guides/users.md")});
  }
  host.value()->describe(logger);
  Runtime runtime(std::move(common));
  AgentCommand command(runtime, setup, logger, std::move(host).value());
  return runtime.run([&] { command.start(); });
}

}  // namespace baton::commands
