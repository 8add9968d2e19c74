// StderrLogger: the log of real programs. One line per event on stderr, as text or JSON.
//
//   2026-11-22T04:23:03.123Z INFO baton-manager listening address=127.0.0.1:7101
//   {"time":"2026-11-22T04:23:03.123Z","level":"info","component":"baton-manager","event":"listening","address":"127.0.0.1:7101"}
//
// An event that repeats is written at most `burst` times a second; the next line of it carries
// suppressed=N. Callable from any thread.
#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "common/base/logger.h"
#include "common/base/status.h"

namespace baton {

enum class LogFormat : std::uint8_t { kText, kJson };

struct LogOptions {
  LogLevel level = LogLevel::kInfo;
  LogFormat format = LogFormat::kText;
  std::string component;     // The program's name, or the node's under `baton dev`.
  std::uint32_t burst = 20;  // The maximum number of lines per event and second.
};

// Accepts debug, info, warn and error. Returns invalid_argument otherwise.
Result<LogLevel> parse_log_level(std::string_view text);
Result<LogFormat> parse_log_format(std::string_view text);

// Returns what a line begins with to carry its priority if stderr is systemd's journal, else "".
std::string_view journal_prefix(LogLevel level);

// For programs that serve until they are stopped: from now on, log lines and messages do not wait
// for a reader that has stalled (log_output.h). Call it once, before a second thread prints, and
// after any fork whose child prints.
void never_wait_for_stderr();
// Gives the queued lines their last chance, as the end of the process does, and then undoes
// never_wait_for_stderr(). No other thread may print meanwhile.
void wait_for_stderr_again();

class StderrLogger : public Logger {
 public:
  explicit StderrLogger(LogOptions options);
  ~StderrLogger() override;

  void write(LogLevel level, std::string_view event, std::span<const LogField> fields) override;
  [[nodiscard]] bool enabled(LogLevel level) const override { return level >= options_.level; }

 private:
  class Impl;
  LogOptions options_;
  std::unique_ptr<Impl> impl_;
};

}  // namespace baton
