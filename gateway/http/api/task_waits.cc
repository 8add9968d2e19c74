// Waiting for the end of a task, which the header `Prefer: wait` asks for.

#include <algorithm>

#include "common/base/text/plain_text.h"
#include "gateway/http/api/call.h"

namespace baton::http {

Millis preferred_wait_of(const Request& request) {
  for (std::string_view rest = request.header("prefer"); !rest.empty();) {
    std::string_view preference = take_until(rest, ',');
    if (lower_case(trimmed(take_until(preference, '='))) != "wait") continue;
    const auto wait = parse_typed_duration(unquoted(trimmed(take_until(preference, ';'))));
    return wait.ok() ? std::min(wait.value(), kWaitMax) : Millis(0);
  }
  return Millis(0);
}

// Waits in short steps, because a wait cannot be cancelled when the caller hangs up.
void await_end(const Reply& reply, TaskId task, bool with_logs, MonoTime deadline,
               const Closure& give_up) {
  const Duration left = deadline - reply.cluster.loop.now();
  if (left <= Duration(0)) return give_up();
  reply.cluster.admin().wait_task(
      task, std::min(left, kAskTimeout), [=](const Result<client::TaskInfo>& ended) {
        if (reply.exchange->over()) return;
        if (ended.status().code() == ErrorCode::kDeadlineExceeded)
          return await_end(reply, task, with_logs, deadline, give_up);
        if (!ended.ok()) return give_up();
        add_header(reply.exchange->headers, "Preference-Applied", "wait");
        reply_with_task(reply, ended.value(), with_logs);
      });
}

}  // namespace baton::http
