// Lists and counts consumers. The cursor is the id of the next session.
#include <algorithm>

#include "center/core/ledger.h"
#include "center/core/tables.h"

namespace baton::center {
namespace {

constexpr std::size_t kHeldShownMax = 16;
// A page ends early at either limit, so that it is quick to build and fits in a frame.
constexpr std::size_t kSessionsLookedAtMax = 32'768;
constexpr std::size_t kQueueNamesMax = 2048;

bool is_listed(const Tables& tables, const Session& session) {
  return session.present || !session.claims.empty() ||
         session.listed_until_ms > tables.counters.lease_ms;
}

ConsumerInfo consumer_view(const Tables& tables, const Session& session) {
  const Counters& now = tables.counters;
  ConsumerInfo view;
  view.session = session.id;
  view.name = session.consumer;
  view.manager = tables.members.manager(session.manager).name;
  view.connected = session.present;
  view.bearer = session.bearer;
  view.silent = Millis(now.lease_ms - session.seen_ms);
  for (const std::uint32_t line : session.lines) {
    const std::string& queue = tables.queues.name(tables.lines[line].queue);
    if (std::ranges::count(view.queues, queue) == 0) view.queues.push_back(queue);
  }
  view.claims = static_cast<std::uint32_t>(session.claims.size());
  session.claims.for_each([&](Token, std::uint32_t slot) {
    if (view.held.size() == kHeldShownMax) return;
    const TaskRow& row = tables.rows[slot];
    view.held.push_back({row.task, tables.queues.name(row.queue),
                         Millis(now.real_ms - row.claimed_real_ms),
                         Millis(std::max<std::int64_t>(0, row.deadline_ms - now.lease_ms))});
  });
  return view;
}

}  // namespace

Result<ConsumerPage> Ledger::list_consumers(std::string_view cursor, std::size_t limit) const {
  const Tables& tables = *tables_;
  const Result<Uuid> from = cursor.empty() ? Result<Uuid>(Uuid()) : parse_uuid(cursor);
  if (!from.ok())
    return Status(ErrorCode::kInvalidArgument, "the cursor is not valid for this list");
  ConsumerPage page;
  std::size_t looked_at = 0;
  std::size_t names = 0;
  for (auto at = tables.sessions.by_id().lower_bound(SessionId(from.value())); !at.done(); ++at) {
    const Session& session = tables.sessions[at->second];
    const bool listed = is_listed(tables, session);
    const bool full = page.consumers.size() >= limit || names >= kQueueNamesMax;
    if ((listed && full) || ++looked_at > kSessionsLookedAtMax) {
      page.next = to_string(session.id);
      break;
    }
    if (!listed) continue;
    const ConsumerInfo& view = page.consumers.emplace_back(consumer_view(tables, session));
    names += view.queues.size() + view.held.size();
  }
  return page;
}

ConsumerTotals Ledger::consumer_totals() const {
  const Tables& tables = *tables_;
  ConsumerTotals totals;
  for (auto at = tables.sessions.by_id().begin(); !at.done(); ++at) {
    const Session& session = tables.sessions[at->second];
    if (!session.claims.empty() && (session.present || session.bearer)) {
      ++totals.busy;
    } else if (session.present) {
      ++totals.idle;
    } else if (is_listed(tables, session)) {
      ++totals.away;
    }
  }
  return totals;
}

}  // namespace baton::center
