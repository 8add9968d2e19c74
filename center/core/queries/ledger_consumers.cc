// Lists and counts consumers and agents. The cursor is the next session id or agent name.
#include <algorithm>

#include "center/core/decisions/migrations.h"
#include "center/core/ledger.h"
#include "center/core/tables/tables.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/task_view.h"

namespace baton::center {
namespace {

constexpr std::size_t kHeldShownMax = 16;
// A page ends early at either limit, so that it is quick to build and fits in a frame.
constexpr std::size_t kSessionsLookedAtMax = 32'768;
constexpr std::size_t kPageTextsMax = 2048;  // each has at most 200 bytes

bool is_listed(const Tables& tables, const Session& session) {
  if (session.of_agent) return session.agent != kNoSlot;  // each name once
  return session.present || !session.claims.empty() ||
         session.listed_until_ms > tables.counters.lease_ms;
}

bool is_seen(const Tables& tables, const Session& session, const Ledger::Sees& sees) {
  if (!sees) return true;
  bool seen = std::ranges::any_of(session.lines, [&](std::uint32_t line) {
    return sees(tables.queues.name(tables.lines[line].queue));
  });
  session.claims.for_each([&](Token, std::uint32_t slot) {
    seen = seen || sees(tables.queues.name(facts_of(tables, tables.rows[slot].task).queue));
  });
  return seen;
}

AgentState shown_state(const Tables& tables, const Agent& agent) {
  const bool busy = agent.takes_tasks() && !tables.sessions[agent.session].claims.empty();
  return busy ? AgentState::kBusy : agent.standing();
}

ConsumerInfo consumer_view(const Tables& tables, const Session& session, RoomSurvey& survey) {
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
    const TaskView task = task_view(tables, row.task);
    view.held.push_back({row.task, task.queue, Millis(now.real_ms - row.claimed_real_ms),
                         task.lease_left, task.name, task.type, task.priority, task.percent,
                         task.progress, task.migrating, task.migrating_to});
  });
  const Agent* agent = tables.agents.of(session);
  view.has_left = agent != nullptr ? agent->has_left : session.has_left;
  if (agent == nullptr) return view;
  view.agent = AgentInfo{shown_state(tables, *agent), agent->profile,
                         agent->online ? agent->load : AgentLoad(), survey.without_room(*agent)};
  // The heartbeats of an idle agent do not reach its session.
  view.silent = std::min(view.silent, Millis(now.lease_ms - agent->heard_ms));
  return view;
}

std::size_t texts_in(const ConsumerInfo& view) {
  std::size_t texts = view.queues.size();
  for (const client::HeldTask& held : view.held) {
    const std::size_t more =
        held.name.size() + held.type.size() + held.progress.size() + held.migrating_to.size();
    texts += 1 + (more + kTaskTextBytesMax - 1) / kTaskTextBytesMax;
  }
  if (view.agent) texts += view.agent->profile.types.size() + view.agent->profile.labels.size();
  return texts;
}

}  // namespace

Result<ConsumerPage> Ledger::list_consumers(std::string_view cursor, std::size_t limit,
                                            const Sees& sees) const {
  const Tables& tables = *tables_;
  const Result<Uuid> from = cursor.empty() ? Result<Uuid>(Uuid()) : parse_uuid(cursor);
  if (!from.ok())
    return Status(ErrorCode::kInvalidArgument, "the cursor is not valid for this list");
  ConsumerPage page;
  RoomSurvey survey(tables);
  std::size_t looked_at = 0;
  std::size_t texts = 0;
  for (auto at = tables.sessions.by_id().lower_bound(SessionId(from.value())); !at.done(); ++at) {
    const Session& session = tables.sessions[at->second];
    const bool listed = is_listed(tables, session) && is_seen(tables, session, sees);
    const bool full = page.consumers.size() >= limit || texts >= kPageTextsMax;
    if ((listed && full) || ++looked_at > kSessionsLookedAtMax) {
      page.next = to_string(session.id);
      break;
    }
    if (!listed) continue;
    texts += texts_in(page.consumers.emplace_back(consumer_view(tables, session, survey)));
  }
  return page;
}

ConsumerPage Ledger::list_agents(std::string_view name, std::string_view cursor, std::size_t limit,
                                 const Sees& sees) const {
  const AgentTable& agents = tables_->agents;
  ConsumerPage page;
  std::size_t texts = 0;
  RoomSurvey survey(*tables_);
  auto at = agents.by_name().lower_bound(std::string(std::max(name, cursor)));
  for (; !at.done() && (name.empty() || at->first == name); ++at) {
    const Session& session = tables_->sessions[agents[at->second].session];
    if (!is_seen(*tables_, session, sees)) continue;
    if (page.consumers.size() >= limit || texts >= kPageTextsMax) {
      page.next = at->first;
      break;
    }
    texts += texts_in(page.consumers.emplace_back(consumer_view(*tables_, session, survey)));
  }
  return page;
}

void Ledger::visit_served(const VisitServed& visit) const {
  for (auto at = tables_->sessions.by_id().begin(); !at.done(); ++at) {
    const Session& session = tables_->sessions[at->second];
    if (session.of_agent || !is_listed(*tables_, session)) continue;
    const auto open = [&](QueueId queue) { visit(session.id, queue_name(queue), true); };
    for (const std::uint32_t line : session.lines) open(tables_->lines[line].queue);
    session.claims.for_each([&](Token, std::uint32_t slot) { open(tables_->rows[slot].queue); });
    for (const SessionDemand& demand : session.poll) visit(session.id, demand.queue, false);
    if (session.bearer && rules() < Rules::k8) visit(session.id, /*unknown*/ "", false);
  }
}

std::string_view Ledger::user_of(const SessionId& session) const {
  return tables_->sessions[tables_->sessions.find(session)].user;
}

std::uint64_t Ledger::count_agents(AgentState state) const {
  std::uint64_t count = 0;
  for (auto at = tables_->agents.by_name().begin(); !at.done(); ++at)
    count += shown_state(*tables_, tables_->agents[at->second]) == state ? 1 : 0;
  return count;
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
