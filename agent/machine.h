// Machine: what an Agent needs of the computer that it runs on. agent/host implements it with real
// processes, and the tests with simulated ones. Everything happens on the agent's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "agent/exec/late_writer.h"
#include "client/consumer.h"
#include "common/base/log_values.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::agent {

struct ProgramEnd {
  enum class Kind : std::uint8_t {
    kSucceeded,
    kFailed,
    kStopped,     // The agent interrupted it, so its exit code says nothing about the work.
    kNotStarted,  // This machine is at fault, not the task.
    kSuspended,   // It has finished a step, and wants to run again after a wait.
  };
  Kind kind = Kind::kSucceeded;
  std::string reason = {};                                 // For kFailed and kNotStarted.
  client::NackOptions nack = {};                           // For kFailed.
  exec::LateWriter late_writer = exec::LateWriter::kNone;  // For kSucceeded.
  client::SuspendOptions suspend = {};                     // For kSuspended.
};

// Only `on_remark` is called inside Machine::start(), and none after `on_end` or after the Program
// was destroyed.
struct ProgramEvents {
  // `ready`, which may be empty, is called when there is room for more.
  std::function<void(LogStream, std::string_view, std::function<void()> ready)> on_output;
  // The machine has a line for the task's log.
  std::function<void(const std::string&)> on_remark;
  // The program has written progress, a checkpoint or both. What it wrote earlier may be reported
  // inside a call of Program.
  std::function<void(client::Progress)> on_progress;
  // The program and everything that it started are gone. Never called inside a call of Program.
  // The Program may be destroyed inside this call.
  std::function<void(ProgramEnd)> on_end;
};

// The running program of one task.
class Program {
 public:
  virtual ~Program() = default;
  // Asks for a checkpoint, or withdraws the request. A program need not answer.
  virtual void want_checkpoint(bool wanted) = 0;
  // Tells the program to end, and kills it after `grace`. Called at most once.
  virtual void stop(Duration grace) = 0;
};

struct MachineLoad {
  std::uint32_t cpu_percent = 0;
  std::uint32_t memory_percent = 0;
};

class Machine {
 public:
  virtual ~Machine() = default;
  // Starts the task's program from the task's checkpoint. Returns invalid_argument if no agent
  // could run the payload, and another error if this machine cannot run it now.
  virtual Result<std::unique_ptr<Program>> start(const client::Delivery& task,
                                                 ProgramEvents events) = 0;
  virtual MachineLoad load() = 0;
};

}  // namespace baton::agent
