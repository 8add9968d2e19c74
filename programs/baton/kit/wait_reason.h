// Finds out what a task waits for, so that a command that waits for the task can say so.
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <utility>

#include "client/admin.h"

namespace baton::commands {

// On a terminal, a command says what it waits for once it has waited this long.
inline constexpr Duration kWaitNoteAfter = std::chrono::seconds(3);

// Calls `tell` with "waiting for task ID: " and the sentence of `baton task explain`, or with the
// reason why there is no such sentence within `patience`.
inline void ask_wait_reason(client::Admin& admin, TaskId task, Duration patience,
                            std::function<void(const std::string&)> tell) {
  admin.explain_task(
      task, patience, [task, tell = std::move(tell)](const Result<client::Explanation>& why) {
        std::string line = "waiting for task " + to_string(task);
        if (why.ok()) {
          line += ": " + why.value().sentence;
        } else if (why.status().code() !=
                   ErrorCode::kDenied) {  // A producer may wait, but not look.
          line += ": the center cannot be asked about it (" + why.status().message() + ")";
        }
        tell(line);
      });
}

}  // namespace baton::commands
