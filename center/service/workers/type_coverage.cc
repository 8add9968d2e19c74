#include "center/service/workers/type_coverage.h"

#include <limits>
#include <set>
#include <utility>

#include "common/base/text/plain_text.h"

namespace baton::center {

TypeCoverage::TypeCoverage(const Ledger& ledger, WorkerProfiles& profiles, MonoTime now) {
  profiles.expire(now);
  for (const auto& [group, workers] : profiles.groups()) {
    for (const auto& [name, handlers] : group.second) {
      OfQueue& queue = queues_[name];
      if (handlers.any_type) queue.any_type += workers;
      for (const std::string& type : handlers.types)
        queue.workers[type] += handlers.any_type ? 0 : workers;
    }
  }
  add_agents(ledger);
  add_strangers(ledger, profiles, now);
}

void TypeCoverage::add_agents(const Ledger& ledger) {
  std::string cursor;
  do {  // NOLINT(cppcoreguidelines-avoid-do-while): the first cursor is as empty as the last
    const ConsumerPage page =
        ledger.list_agents("", cursor, std::numeric_limits<std::size_t>::max());
    for (const ConsumerInfo& consumer : page.consumers) {
      if (!consumer.agent || consumer.agent->state == AgentState::kOffline) continue;
      // An agent that is changing its manager has no lines for a moment.
      uncertain_ |= !consumer.connected && consumer.queues.empty();
      std::set<std::string> seen;
      for (const std::string& type : consumer.agent->profile.types) {
        const std::string lower = lower_case(type);
        if (type.empty() || !seen.insert(lower).second) continue;
        for (const std::string& queue : consumer.queues)
          ++queues_[queue].agents.try_emplace(lower, type).first->second.agents;
      }
    }
    cursor = page.next;
  } while (!cursor.empty());
}

void TypeCoverage::add_strangers(const Ledger& ledger, const WorkerProfiles& profiles,
                                 MonoTime now) {
  using Standing = WorkerProfiles::Standing;
  SessionId last;
  Standing standing = Standing::kUnknown;
  ledger.visit_served([&](const SessionId& session, std::string_view queue, bool open) {
    if (std::exchange(last, session) != session)
      standing =
          profiles.standing_of(ledger.user_of(session), ledger.session_name(session).consumer);
    if (standing == Standing::kAnnounced || (standing == Standing::kGone && !open)) return;
    // A worker that this leader has not heard yet may serve more queues than it is polling now.
    uncertain_ |= queue.empty() || !profiles.has_heard_all(now);
    if (!queue.empty()) queues_[std::string(queue)].has_stranger = true;
  });
}

std::uint32_t TypeCoverage::workers_of(std::string_view queue, std::string_view type) const {
  const auto found = queues_.find(queue);
  if (found == queues_.end()) return 0;
  const OfQueue& known = found->second;
  const auto workers = known.workers.find(type);
  const auto agents = known.agents.find(lower_case(type));
  return known.any_type + (workers == known.workers.end() ? 0 : workers->second) +
         (agents == known.agents.end() ? 0 : agents->second.agents);
}

bool TypeCoverage::nobody_knows(std::string_view queue, std::string_view type) const {
  const auto found = queues_.find(queue);
  return !uncertain_ && (found == queues_.end() || !found->second.has_stranger) &&
         workers_of(queue, type) == 0;
}

}  // namespace baton::center
