// ConsumeCommand: one run of `baton consume`. Prints and acks each task or passes it to a
// ClaimRunner, handles interrupts, and chooses the exit code.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "agent/exec/claim_runner.h"
#include "agent/exec/command_runner.h"
#include "agent/exec/nack_wish.h"
#include "client/client.h"
#include "client/consumer.h"
#include "programs/baton/kit/announcer.h"
#include "programs/baton/kit/runtime.h"
#include "programs/baton/push/endpoint.h"
#include "programs/baton/push/intake.h"

namespace baton::commands {

struct ConsumeOptions {
  std::vector<std::string> queues;
  std::uint64_t tasks_max = 0;
  std::optional<Millis> wait;  // If unset, wait forever.
  Millis lease{0};             // 0 uses the queue's setting.
  std::size_t concurrency = 1;
  client::Pick pick = client::Pick::kStay;
  std::string task;
  std::string exec;
  push::Endpoint post;  // Its URL is empty without --post.
  std::string signing_key_file;
  std::string header_file;
  std::string result_type;
  exec::ExitCodes dead_on;
  Millis drain{0};
  Millis kill_grace{10'000};
  std::optional<CutOff> cut_off;  // If unset, use the queue's setting.

  [[nodiscard]] bool only_prints() const { return exec.empty() && post.url.empty(); }
};

// Returns the row that `-o jsonl` prints when a command has ended.
Json outcome_json(const client::Delivery& task, const std::string& outcome,
                  const exec::RunResult& result);

class ConsumeCommand {
 public:
  // `runtime` and `options` must outlive this object. `support` is set only with --exec.
  ConsumeCommand(Runtime& runtime, const ConsumeOptions& options,
                 std::optional<exec::CommandSupport> support);

  void start();

 private:
  void start_runner();
  void announce(std::string name);
  Status start_posting(client::ConsumerOptions& consumer);
  void note_paused_queues();
  void on_task(client::Claim claim);
  void print_then_ack(const client::Claim& claim);
  void print(std::string text, std::function<void(bool)> done);
  void report(const client::Claim& claim, const std::string& outcome,
              const exec::RunResult& result);
  void on_superseded(const client::Claim& claim);
  bool check_answer(const client::Claim& claim, const client::OperationResult& result);
  void note_lost(const client::Claim& claim, const std::string& why);
  void on_runner_broken();

  void interrupt(int signal);
  void stop(client::Consumer::StopMode mode);
  void on_end(const client::ConsumerSummary& summary);
  void finish_if_over();
  int code_of_end();
  [[nodiscard]] std::string managers(const char* separator) const;
  [[nodiscard]] bool jsonl() const { return runtime_.options().format != OutputFormat::kTable; }

  Runtime& runtime_;
  const ConsumeOptions& options_;
  std::optional<exec::CommandSupport> support_;  // Moved into the runner by start().
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Consumer> consumer_;
  std::unique_ptr<push::Intake> intake_;       // Null without --post.
  std::unique_ptr<exec::ClaimRunner> runner_;  // Null without --exec or --post.
  Announcer announcer_{runtime_};
  std::set<Token> superseded_;  // Lost claims, except the cancelled ones.
  std::set<Token> cancelled_;
  Status unanswered_;  // The last error of an operation, other than a lost claim.
  std::uint64_t prints_ = 0;
  bool output_closed_ = false;
  bool broken_ = false;  // The guardian was killed.
  int interrupted_ = 0;  // The signal number, or 0.
  bool ended_ = false;
  bool leaving_ = false;
  bool hurrying_ = false;  // Interrupted, and waiting only for the reader of our output.
  client::ConsumerSummary summary_;
};

}  // namespace baton::commands
