// Attempt: one claim of an agent, from the start of its program to the operation that ends it.
//
// A hand-over has four steps, each after the one before: the program writes a checkpoint, the
// cluster confirms it, the program is stopped and gone, and the claim is handed over.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "agent/agent_options.h"
#include "agent/exec/kept_output.h"
#include "agent/exec/output_limits.h"
#include "agent/exec/time_limit.h"
#include "agent/machine.h"
#include "common/base/logger.h"
#include "common/base/loop.h"

namespace baton::agent {

class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  // The referenced objects must outlive the attempt.
  struct Context {
    Loop& loop;
    Logger& logger;
    const AgentOptions& options;
    const AgentEvents& events;
    exec::OutputLimits& result_limits;
    client::Admin& admin;
  };
  // Calls `on_over` when it has ended the claim, possibly inside start().
  Attempt(Context context, client::Claim claim, Closure on_over);
  ~Attempt();
  Attempt(const Attempt&) = delete;
  Attempt& operator=(const Attempt&) = delete;

  void start(Machine& machine);
  // Says whether the ledger wants the task to be handed over.
  void want_hand_over(bool wanted);
  // Stops the program and releases the task.
  void abandon();

 private:
  // Returns a callback that does nothing once this attempt is destroyed.
  template <class Call>
  auto guarded(Call call) {
    return [weak = weak_from_this(), call](auto&&... arguments) {
      if (const auto self = weak.lock()) call(std::forward<decltype(arguments)>(arguments)...);
    };
  }

  void on_output(LogStream stream, std::string_view bytes, Closure ready);
  void remark(const std::string& text);
  void on_progress(client::Progress progress);
  void save();
  void on_saved(const client::Progress& saved, bool answers_request, const Status& status);
  void stop(Ending ending, std::string reason = {});
  void on_end(const ProgramEnd& end);
  void acknowledge(exec::LateWriter late);
  void finish(Ending ending, std::string text = {}, client::NackOptions nack = {});
  [[nodiscard]] bool too_much_output() const;
  [[nodiscard]] std::string output_reason() const;
  [[nodiscard]] LogField task() const { return kv("task", claim_.delivery().task); }

  const Context context_;
  const client::Claim claim_;
  const Closure on_over_;
  std::unique_ptr<Program> program_;  // Null once it has ended.
  Loop::TimerId start_report_ = 0;
  Loop::TimerId time_over_ = 0;
  std::optional<exec::TimeLimit> time_limit_;  // The task's own, unlike `time_over_`.
  exec::KeptOutput stdout_;
  std::uint64_t output_bytes_ = 0;
  bool mid_line_ = false;           // The log does not end with a line feed.
  exec::RunResult result_;          // Set just before the ack.
  client::SuspendOptions suspend_;  // Set just before the suspend.

  // One save is under way at a time, so that an outage does not pile them up.
  bool saving_ = false;
  std::optional<client::Progress> unsaved_;
  bool asked_ = false;     // The program was asked for a checkpoint.
  bool answered_ = false;  // Its latest checkpoint was written after that.

  std::optional<Ending> after_stop_;  // Set once the program was told to stop.
  std::string stop_reason_;
};

}  // namespace baton::agent
