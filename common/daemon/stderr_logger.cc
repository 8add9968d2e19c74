#include "common/daemon/stderr_logger.h"

#include <array>
#include <chrono>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <utility>

#include <spdlog/logger.h>
#include <spdlog/pattern_formatter.h>
#include <spdlog/sinks/base_sink.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/messages.h"
#include "common/daemon/log_line.h"
#include "common/daemon/log_output.h"
#include "common/daemon/rate_limit.h"

namespace baton {
namespace {

spdlog::level::level_enum to_spdlog(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug:
      return spdlog::level::debug;
    case LogLevel::kInfo:
      return spdlog::level::info;
    case LogLevel::kWarn:
      return spdlog::level::warn;
    case LogLevel::kError:
      return spdlog::level::err;
  }
  return spdlog::level::err;
}

MonoTime steady_now() { return MonoTime(std::chrono::steady_clock::now().time_since_epoch()); }

// A child inherits the variable, even if its stderr goes elsewhere.
bool stderr_is_journal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat file{};
  return stream != nullptr && ::fstat(STDERR_FILENO, &file) == 0 &&
         stream == std::to_string(file.st_dev) + ":" + std::to_string(file.st_ino);
}

class PriorityFlag final : public spdlog::custom_flag_formatter {
 public:
  void format(const spdlog::details::log_msg& message, const std::tm& /*time*/,
              spdlog::memory_buf_t& out) override {
    for (const LogLevel level :
         {LogLevel::kDebug, LogLevel::kInfo, LogLevel::kWarn, LogLevel::kError}) {
      if (to_spdlog(level) == message.level) out.append(journal_prefix(level));
    }
  }
  [[nodiscard]] std::unique_ptr<custom_flag_formatter> clone() const override {
    return std::make_unique<PriorityFlag>();
  }
};

class StderrSink final : public spdlog::sinks::base_sink<std::mutex> {
  void sink_it_(const spdlog::details::log_msg& message) override {
    spdlog::memory_buf_t line;
    formatter_->format(message, line);
    write_to_stderr({line.data(), line.size()});
  }
  void flush_() override {}
};

// Is set by never_wait_for_stderr().
std::optional<LogOutput>& queued_stderr() {
  static std::optional<LogOutput> output;
  return output;
}

std::uint64_t take_dropped_lines() {
  std::optional<LogOutput>& output = queued_stderr();
  return output ? output->take_dropped() : 0;
}

void write_queued(std::string_view text) {
  std::optional<LogOutput>& output = queued_stderr();
  if (!output) return;
  // Before a line of the log, StderrLogger has already said this in the log's own format.
  if (const std::uint64_t dropped = output->take_dropped())
    output->write("note: log lines dropped: " + std::to_string(dropped) + "\n");
  output->write(std::string(text));
}

}  // namespace

void never_wait_for_stderr() {
  queued_stderr().emplace(STDERR_FILENO);
  set_stderr_writer(write_queued);
}

void wait_for_stderr_again() {
  set_stderr_writer(nullptr);
  queued_stderr().reset();
}

std::string_view journal_prefix(LogLevel level) {
  static const bool is_journal = stderr_is_journal();
  if (!is_journal) return "";
  if (level == LogLevel::kError) return "<3>";
  if (level == LogLevel::kWarn) return "<4>";
  return level == LogLevel::kInfo ? "<6>" : "<7>";
}

class StderrLogger::Impl {
 public:
  explicit Impl(const LogOptions& options)
      : log_("stderr", std::make_shared<StderrSink>()), limit_(options.burst) {
    // spdlog adds only the priority and the timestamp; log_line.h formats the rest.
    const char* pattern = options.format == LogFormat::kJson
                              ? R"(%*{"time":"%Y-%m-%dT%H:%M:%S.%eZ",%v})"
                              : "%*%Y-%m-%dT%H:%M:%S.%eZ %v";
    auto formatter =
        std::make_unique<spdlog::pattern_formatter>(spdlog::pattern_time_type::utc, "\n");
    formatter->add_flag<PriorityFlag>('*').set_pattern(pattern);
    log_.set_formatter(std::move(formatter));
    log_.set_level(spdlog::level::trace);
  }

  // Returns nullopt if the line must be dropped.
  std::optional<std::uint64_t> admit(std::string_view event) {
    const std::lock_guard lock(mutex_);
    return limit_.admit(event, steady_now());
  }

  void write(LogLevel level, const std::string& line) {
    log_.log(to_spdlog(level), spdlog::string_view_t(line.data(), line.size()));
  }

 private:
  spdlog::logger log_;
  std::mutex mutex_;
  EventRateLimit limit_;  // Guarded by mutex_.
};

StderrLogger::StderrLogger(LogOptions options)
    : options_(std::move(options)), impl_(std::make_unique<Impl>(options_)) {}
StderrLogger::~StderrLogger() = default;

void StderrLogger::write(LogLevel level, std::string_view event, std::span<const LogField> fields) {
  if (!enabled(level)) return;
  const std::optional<std::uint64_t> suppressed = impl_->admit(event);
  if (!suppressed) return;
  const auto write_line = [this](const LogLine& line) {
    impl_->write(line.level,
                 options_.format == LogFormat::kJson ? json_line(line) : text_line(line));
  };
  if (const std::uint64_t dropped = take_dropped_lines()) {
    const std::array facts{kv("count", dropped),
                           kv("hint", "check the program that reads this standard error")};
    write_line({LogLevel::kWarn, options_.component, "log lines dropped", facts, 0});
  }
  write_line({level, options_.component, event, fields, *suppressed});
}

Result<LogLevel> parse_log_level(std::string_view text) {
  static constexpr std::array kLevels = {LogLevel::kDebug, LogLevel::kInfo, LogLevel::kWarn,
                                         LogLevel::kError};
  for (const LogLevel level : kLevels) {
    if (to_string(level) == text) return level;
  }
  return Status(ErrorCode::kInvalidArgument, "log level must be debug, info, warn or error");
}

Result<LogFormat> parse_log_format(std::string_view text) {
  if (text == "text") return LogFormat::kText;
  if (text == "json") return LogFormat::kJson;
  return Status(ErrorCode::kInvalidArgument, "log format must be text or json");
}

}  // namespace baton
