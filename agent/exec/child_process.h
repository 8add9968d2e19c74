// ChildProcess: one command run by the guardian. Feeds its stdin and reads its output.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "agent/exec/guardian.h"
#include "agent/exec/kept_output.h"
#include "agent/exec/late_writer.h"
#include "common/base/log_values.h"
#include "common/base/status.h"
#include "common/net/asio_loop.h"

namespace baton::exec {

struct ChildExit {
  int code = -1;   // The exit code, or -1 if a signal killed the command.
  int signal = 0;  // The signal that killed it, or 0.
  Status start;    // If not ok, the command never started and the other fields are meaningless.
  KeptOutput output;
  bool interrupted = false;  // terminate() reached the command before it exited.
  LateWriter late_writer = LateWriter::kNone;

  [[nodiscard]] bool ok() const { return code == 0; }
  [[nodiscard]] std::string to_string() const;  // "exit code 3", "killed by signal 15"
};

class ChildProcess : public std::enable_shared_from_this<ChildProcess> {
 public:
  struct Spec {
    std::string input;
    std::vector<std::string> environment;  // NAME=VALUE; see Guardian::begin().
    std::optional<Invocation> program = {};
    // If set, gets stdout and stderr as they come, and ChildExit::output stays empty. While the
    // command runs, a stream is read again only after `ready`. REQUIRES: an exclusive guardian.
    std::function<void(LogStream, std::string_view, Closure ready)> on_output = {};
  };
  using Done = std::function<void(ChildExit)>;

  // Starts the command and calls `done` once, on the loop, when it has ended. Returns unavailable
  // if it cannot be started. `guardian` must outlive the child.
  static Result<std::shared_ptr<ChildProcess>> start(AsioLoop& loop, Guardian& guardian, Spec spec,
                                                     Done done);

  // Sends SIGTERM to the command and its descendants, then SIGKILL after `grace`. Idempotent.
  void terminate(Duration grace);

  ChildProcess(AsioLoop& loop, Guardian& guardian, Spec spec, Done done);
  ~ChildProcess();

 private:
  Status begin();
  void on_exit(const GuardianReport& report);
  void write_input();
  void await_output(LogStream stream);
  // Returns false if there was nothing to read.
  bool read_output(LogStream stream);
  boost::asio::posix::stream_descriptor& pipe_of(LogStream stream) {
    return stream == LogStream::kStdout ? output_ : errors_;
  }
  void finish_if_over();

  AsioLoop& loop_;
  Guardian& guardian_;
  Spec spec_;
  Done done_;
  boost::asio::posix::stream_descriptor input_;
  boost::asio::posix::stream_descriptor output_;
  boost::asio::posix::stream_descriptor errors_;  // Open only with `on_output`.
  std::size_t written_ = 0;
  Guardian::Command command_ = 0;
  bool exited_ = false;
  bool output_ended_ = false;
  bool terminating_ = false;
  Loop::TimerId output_timer_ = 0;
  ChildExit exit_;
};

}  // namespace baton::exec
