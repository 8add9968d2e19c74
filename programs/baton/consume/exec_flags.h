// The flags that `consume --exec` and `agent` share.
#pragma once

#include <chrono>
#include <string>

#include <CLI/CLI.hpp>

#include "agent/exec/nack_wish.h"
#include "common/base/limits.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/utf8.h"
#include "common/daemon/flags.h"

namespace baton::commands {

inline CLI::Option* add_result_type_flag(CLI::App& command, std::string& result_type) {
  return command
      .add_option("--result-type", result_type,
                  "content type of the results, such as application/json")
      ->check([](const std::string& text) {
        return text.size() <= kTaskTextBytesMax && is_utf8(text) ? ""
                                                                 : "at most 200 bytes of UTF-8";
      });
}

inline CLI::Option* add_dead_on_flag(CLI::App& command, exec::ExitCodes& dead_on) {
  return command
      .add_option_function<std::string>(
          "--dead-on",
          [&dead_on](const std::string& text) {
            const auto codes = exec::parse_exit_codes(text);
            if (!codes.ok()) throw CLI::ValidationError("--dead-on", codes.status().message());
            dead_on = codes.value();
          },
          "exit codes (1 to 255) that make the task dead at once, without a retry")
      ->type_name("CODE[,CODE...]");
}

inline CLI::Option* add_kill_grace_flag(CLI::App& command, Millis& grace) {
  return add_duration_flag(command, "--kill-grace", grace,
                           "time from SIGTERM to SIGKILL when a task is stopped; at most 1h")
      ->check([](const std::string& text) -> std::string {
        const auto given = parse_duration(text);
        if (!given.ok()) return given.status().message();
        return given.value() <= std::chrono::hours(1) ? "" : "at most 1h";
      });
}

}  // namespace baton::commands
