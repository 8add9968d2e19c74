#include "agent/exec/suspend_wish.h"

#include <string>

#include "agent/exec/wish_lines.h"
#include "common/base/task_signal.h"
#include "common/base/text/text_decoder.h"

namespace baton::exec {
namespace {

Status read_wait(client::SuspendOptions& wait, std::string_view line) {
  if (line == "children") {
    wait.children = true;
    return {};
  }
  const std::string_view word = take_until(line, ' ');
  if (word == "delay") return wish_delay(wait.delay, trimmed(line));
  if (word != "signal")
    return {ErrorCode::kInvalidArgument, "expected delay DURATION, signal NAME or children"};
  if (!wait.signal.empty())
    return {ErrorCode::kInvalidArgument, "a task waits for only one signal"};
  wait.signal = trimmed(line);
  return validate_signal_name(wait.signal);
}

Status bad_suspend_file(const std::string& why) {
  return {ErrorCode::kInvalidArgument, "BATON_SUSPEND_FILE: " + why};
}

}  // namespace

SuspendWish parse_suspend_wish(std::string_view text) {
  std::string decoded;
  TextDecoder decoder;
  if (!decoder.add(text, decoded).ok() || !decoder.end(decoded).ok() || !is_utf8(decoded))
    return bad_suspend_file("it is not UTF-8");
  std::optional<client::SuspendOptions> wait;
  for (std::string_view rest = decoded; !rest.empty();) {
    const std::string_view line = trimmed(take_until(rest, '\n'));
    if (line.empty()) continue;
    if (!wait) wait.emplace();
    if (const Status read = read_wait(*wait, line); !read.ok())
      return bad_suspend_file(quoted(line) + ": " + read.message());
  }
  if (wait && wait->children && (wait->delay || !wait->signal.empty()))
    return bad_suspend_file("children excludes delay and signal");
  return wait;
}

}  // namespace baton::exec
