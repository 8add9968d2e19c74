#include "manager/service/access/link_checks.h"

#include <algorithm>
#include <utility>

#include "common/base/limits.h"
#include "common/base/wire/wire_options.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kLinkTimeout = std::chrono::seconds(5);

// Returns the distinct links that the caller's rights alone do not settle.
std::vector<TaskLink> links_to_ask(const v1::Produce& produce, const Caller& caller) {
  std::vector<TaskLink> links;
  if (caller.user.empty() || produce.options_size() > static_cast<int>(kBatchItemsMax))
    return links;
  for (const v1::TaskOptions& wire : produce.options()) {
    if (wire.after().empty() && wire.parent() == 0 && wire.retry_of() == 0) continue;
    const TaskOptions options = from_wire<TaskOptions>(wire);
    if (!validate_task_options(options).ok()) continue;  // It is refused for that.
    for (const TaskLink& link : links_of(options)) {
      if (!caller.has_everywhere(permit_for(link.first))) links.push_back(link);
    }
  }
  std::ranges::sort(links);
  links.erase(std::unique(links.begin(), links.end()), links.end());
  return links;
}

}  // namespace

Status LinkChecks::on_produce(const v1::Produce& produce, std::string_view payload,
                              Reply<v1::Produced> reply) {
  const ConnectionId connection = reply.connection();
  std::vector<TaskLink> links = links_to_ask(produce, context_.caller_of(connection));
  if (links.empty() && !held_.contains(connection))
    return produce_.on_produce(produce, payload, reply);
  if (bytes_ >= kHeldBytesMax) {
    const Status crowded(ErrorCode::kRetryLater, "too many tasks wait for the center");
    return produce_.on_produce(produce, payload, reply, {.undecided = crowded});
  }
  const std::size_t bytes = sizeof(Held) + produce.SpaceUsedLong() + payload.size();
  bytes_ += bytes;
  held_[connection].push_back(
      std::make_shared<Held>(Held{produce, std::string(payload), reply, bytes, std::move(links)}));
  go_on(connection);
  return {};
}

void LinkChecks::on_closed(ConnectionId connection) {
  const auto line = held_.extract(connection);
  if (line.empty()) return;
  for (const auto& held : line.mapped()) bytes_ -= held->bytes;
}

void LinkChecks::go_on(ConnectionId connection) {
  const auto line = held_.find(connection);
  if (line == held_.end()) return;
  while (!line->second.empty()) {
    const std::shared_ptr<Held> first = line->second.front();
    while (!first->unasked.empty() && first->asked < kAskedAtOnceMax) ask(first);
    // One that was cut off has lost its name, and is forgotten when its connection has closed.
    if (first->asked > 0 || !first->reply.is_open()) return;
    line->second.pop_front();
    bytes_ -= first->bytes;
    const Status malformed =
        produce_.on_produce(first->produce, first->payload, first->reply, first->verdicts);
    if (!malformed.ok()) first->reply.fail(malformed);
  }
  held_.erase(line);
}

void LinkChecks::ask(const std::shared_ptr<Held>& held) {
  const TaskLink link = held->unasked.back();
  held->unasked.pop_back();
  ++held->asked;
  v1::ChannelQuery query;
  query.mutable_query()->mutable_task_show()->set_task(link.second.value());
  query.set_user(context_.caller_of(held->reply.connection()).user);
  query.set_link(link.first);
  link_.query(
      query, kLinkTimeout,
      [this, held, link](const Status& status, const v1::ChannelAnswer& answer) {
        const Status verdict = status.ok() ? status_from_wire(answer) : status;
        if (verdict.code() == ErrorCode::kDenied || verdict.code() == ErrorCode::kNotFound) {
          held->verdicts.refused.emplace(link, verdict);
        } else if (!verdict.ok()) {
          held->verdicts.undecided = verdict.with_code(ErrorCode::kUnavailable);
          held->unasked.clear();
        }
        --held->asked;
        go_on(held->reply.connection());
      });
}

}  // namespace baton::manager
