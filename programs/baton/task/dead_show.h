// baton dead show: prints a dead task with the consumer and outcome of each attempt.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "client/admin.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {

// One claim of a task, reconstructed from its history.
struct Attempt {
  std::uint32_t number = 0;
  Token token;
  std::string consumer;
  std::string manager;
  WallTime began;  // 0 if it is older than the retained history.
  WallTime ended;  // 0 if unknown.
  std::string cause;
  std::string reason;  // Of a nack or a timeout.
};

// Maps the cause that ended an attempt to "acked", "failed", "expired", "released" and so on.
std::string attempt_outcome(const std::string& cause);

// Collects a task's latest attempts and its cause of death. Add history events oldest first.
class AttemptList {
 public:
  static constexpr std::size_t kKept = 20;

  void add(const client::HistoryEvent& event);

  [[nodiscard]] const std::deque<Attempt>& attempts() const { return attempts_; }  // Oldest first.
  [[nodiscard]] std::uint64_t left_out() const { return left_out_; }
  // Returns the reason of the last attempt that had one.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }
  [[nodiscard]] const std::string& death_cause() const { return death_cause_; }
  [[nodiscard]] WallTime died() const { return died_; }

 private:
  void begin(const client::HistoryEvent& event);
  void end(const client::HistoryEvent& event);

  std::deque<Attempt> attempts_;
  std::uint64_t left_out_ = 0;
  std::string last_error_;
  std::string death_cause_;
  WallTime died_;
};

void add_dead_show(Program& program, CLI::App& noun);

}  // namespace baton::commands
