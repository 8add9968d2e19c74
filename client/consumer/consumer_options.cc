#include "client/consumer/consumer_options.h"

#include <set>
#include <string_view>
#include <utility>

#include "common/base/agent_rules.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

Status invalid(std::string why) { return Status(ErrorCode::kInvalidArgument, std::move(why)); }

Status validate_queues(const std::vector<std::string>& queues) {
  if (queues.empty() || queues.size() > kSessionLinesMax)
    return invalid("a consumer waits on 1 to " + std::to_string(kSessionLinesMax) + " queues");
  std::set<std::string_view> names;
  for (const std::string& queue : queues) {
    BATON_RETURN_IF_ERROR(validate_queue_name(queue));
    if (!names.insert(queue).second) return invalid("the queue " + queue + " is named twice");
  }
  return Status();
}

}  // namespace

Status validate(const ConsumerOptions& options) {
  BATON_RETURN_IF_ERROR(validate_queues(options.queues));
  if (options.task && options.queues.size() != 1)
    return invalid("waiting for one task requires exactly one queue");
  if (options.lease != Millis(0)) BATON_RETURN_IF_ERROR(validate_lease(options.lease));
  if (options.concurrency < 1 || options.concurrency + options.prefetch_max > kSessionWindowMax) {
    return invalid("concurrency plus prefetch must be 1 to " + std::to_string(kSessionWindowMax));
  }
  if (options.wait_max && *options.wait_max < Duration(0)) {
    return invalid("the wait must not be negative");
  }
  if (!options.agent) return Status();
  if (options.pick != Pick::kStay) return invalid("an agent uses one manager at a time");
  return validate_agent_profile(*options.agent);
}

}  // namespace baton::client
