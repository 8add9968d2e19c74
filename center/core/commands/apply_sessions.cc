#include "center/core/commands/apply_sessions.h"

#include <algorithm>
#include <utility>

#include "center/core/commands/agents.h"
#include "center/core/commands/presence.h"
#include "center/core/commands/queue_creation.h"
#include "center/core/commands/void_credit.h"
#include "center/core/decisions/grant_matching.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/leases.h"

namespace baton::center {
namespace {

// A demand creates its queue only while there are fewer queues than this. There are 16 million ids.
constexpr std::size_t kQueuesByDemandMax = std::size_t{1} << 20;

// The slot of a session that is attached through the sender with the given conn_epoch, or an error.
Result<std::uint32_t> find_attached(const Tables& tables, Sender sender, const SessionId& id,
                                    ConnEpoch conn_epoch) {
  const std::uint32_t slot = tables.sessions.find(id);
  if (slot == kNoSlot) return Status(ErrorCode::kNotFound, "no such session: attach again");
  const Session& session = tables.sessions[slot];
  const bool same_life = session.manager == sender.manager &&
                         session.incarnation == tables.members.manager(sender.manager).incarnation;
  if (session.conn_epoch == conn_epoch && same_life) return slot;
  return Status(ErrorCode::kConflict, "the session is attached by another connection");
}

Status foreign_session() { return {ErrorCode::kDenied, "the session belongs to another user"}; }

// ---- attach ----

std::uint32_t find_or_add(Work& work, const AttachSession& command) {
  Tables& tables = work.tables;
  std::uint32_t slot = tables.sessions.find(command.session);
  if (slot != kNoSlot || tables.sessions.full()) return slot;
  Session session;
  session.id = command.session;
  session.bearer = command.bearer;
  session.of_agent = command.agent.has_value();
  if (session.of_agent) session.window = 0;  // until it has its name
  session.serial = ++tables.counters.sessions;
  slot = tables.sessions.add(std::move(session));
  tables.sessions.idle().set(slot, work.now_ms() + kSessionIdleMax.count(),
                             tables.counters.sessions);
  return slot;
}

// Requeues the claims that are not in `held`, and clears the grant numbers of the rest. A bearer
// keeps all its claims, because it cannot know which callers still work on them.
void sort_out_claims(Work& work, std::uint32_t slot, std::vector<Token> held) {
  std::sort(held.begin(), held.end());
  std::vector<std::uint32_t> gone;
  const bool bearer = work.tables.sessions[slot].bearer;
  work.tables.sessions[slot].claims.for_each([&](Token token, std::uint32_t row) {
    if (bearer || std::binary_search(held.begin(), held.end(), token)) {
      work.tables.rows.edit(row).number = GrantNumber();
    } else {
      gone.push_back(row);
    }
  });
  for (const std::uint32_t row : gone) requeue(work, row, Cause::kUndelivered, Attempt::kTakenBack);
}

void move_to_manager(Tables& tables, Session& session, std::uint32_t manager) {
  if (session.conn_epoch) --tables.members.manager(session.manager).sessions;
  ++tables.members.manager(manager).sessions;
  session.manager = manager;
  session.incarnation = tables.members.manager(manager).incarnation;
}

Status check_attach(const Tables& tables, Sender sender, const AttachSession& command) {
  if (!command.session || !command.conn_epoch)
    return {ErrorCode::kInvalidArgument, "no session or connection number"};
  if (command.held.size() > kHeldMax)
    return {ErrorCode::kTooLarge, "more tokens than a session can hold"};
  const std::uint32_t slot = tables.sessions.find(command.session);
  if (slot == kNoSlot) return {};
  const Session& session = tables.sessions[slot];
  if (session.is_foreign_to(command.user)) return foreign_session();
  if (command.conn_epoch > session.conn_epoch) return {};
  const bool repeated = command.conn_epoch == session.conn_epoch &&
                        session.manager == sender.manager &&
                        session.incarnation == tables.members.manager(sender.manager).incarnation;
  if (repeated) return {};
  return {ErrorCode::kConflict, "a later connection of the session exists"};
}

// ---- demand ----

Status check_demand(const SessionDemand& command) {
  if (!command.line) return {ErrorCode::kInvalidArgument, "lines count from 1"};
  if (Status valid = validate_queue_name(command.queue); !valid.ok()) return valid;
  if (command.task && !command.task.valid()) return {ErrorCode::kInvalidArgument, "not a task id"};
  return command.lease == Millis(0) ? Status() : validate_lease(command.lease);
}

// Returns the slot of the session's line, or kNoSlot.
std::uint32_t find_line(const Tables& tables, const Session& session, LineId id) {
  const auto id_of = [&](std::uint32_t slot) { return tables.lines[slot].id; };
  const auto at = std::ranges::lower_bound(session.lines, id, {}, id_of);
  return at != session.lines.end() && tables.lines[*at].id == id ? *at : kNoSlot;
}

Status open_line(Work& work, std::uint32_t slot, const SessionDemand& command) {
  Tables& tables = work.tables;
  Session& session = tables.sessions.edit(slot);
  if (command.line <= session.last_line) return {ErrorCode::kNotFound, "the line has ended"};
  if (session.lines.size() >= kSessionLinesMax)
    return {ErrorCode::kRetryLater, "too many lines in this session"};
  if (Status valid = check_queue_name(work, command.queue); !valid.ok()) return valid;
  // A consumer's mistyped names must not use up the ids that producers need.
  const bool room = tables.queues.by_name().size() < kQueuesByDemandMax;
  const QueueId queue =
      room ? find_or_make_queue(work, command.queue) : tables.queues.find(command.queue);
  if (!queue) return {ErrorCode::kRetryLater, "too many queues"};
  Line line;
  line.id = command.line;
  line.session = slot;
  line.queue = queue;
  line.task = command.task;
  if (queue == session.served_queue) session.served_line = command.line;
  session.last_line = command.line;
  if (session.bearer && work.since(Rules::k8)) {
    session.poll.resize(session.lines.size());
    session.poll.push_back(
        {{}, command.conn_epoch, command.line, command.queue, command.lease, command.total, {}});
  }
  session.lines.push_back(tables.lines.add(line));  // stays sorted, because ids increase
  return {};
}

}  // namespace

AttachOutcome apply_attach(Work& work, Sender sender, const AttachSession& command) {
  Tables& tables = work.tables;
  for (const Token token : command.held) work.see_token(token);
  Status status = check_attach(tables, sender, command);
  if (status.ok()) status = check_agent(tables, command);
  if (!status.ok()) {
    const std::uint32_t known = tables.sessions.find(command.session);
    return {status, known == kNoSlot ? ConnEpoch() : tables.sessions[known].conn_epoch, {}};
  }
  const std::uint32_t slot = find_or_add(work, command);
  if (slot == kNoSlot) return {{ErrorCode::kRetryLater, "too many sessions"}, {}, {}};
  see_session(work, slot);
  Session& session = tables.sessions.edit(slot);
  if (session.user.empty()) {
    session.user = command.user;
    work.last_holder = {};
  }
  if (command.conn_epoch > session.conn_epoch) {
    end_lines(tables, slot);
    sort_out_claims(work, slot, command.held);
    if (session.manager != sender.manager) set_connected(work, slot, false);
    move_to_manager(tables, session, sender.manager);
    session.conn_epoch = command.conn_epoch;
    if (!session.of_agent || command.agent)
      session.consumer = command.consumer.substr(0, kConsumerNameBytesMax);
    session.credit = 0;
    session.grants = 0;
    session.last_line = LineId();
    session.served_line = LineId();
    if (!session.served_queue) session.served_count = 0;
    set_connected(work, slot, true);
  }
  if (session.of_agent) attach_agent(work, slot, command);
  std::vector<Token> kept = command.held;
  std::erase_if(kept, [&](Token token) { return session.claims.find(token) == kNoSlot; });
  return {{}, session.conn_epoch, std::move(kept)};
}

SimpleOutcome apply_demand(Work& work, Sender sender, const SessionDemand& command) {
  Tables& tables = work.tables;
  if (Status status = check_demand(command); !status.ok()) return {status};
  const auto attached = find_attached(tables, sender, command.session, command.conn_epoch);
  if (!attached.ok()) return {attached.status()};
  see_session(work, attached.value());
  Session& session = tables.sessions.edit(attached.value());
  std::uint32_t line = find_line(tables, session, command.line);
  if (line == kNoSlot) {
    if (Status status = open_line(work, attached.value(), command); !status.ok()) return {status};
    line = session.lines.back();
    // A bearer's new line resets the credit, because the next caller may want fewer tasks.
    if (session.bearer) session.credit = std::max(session.grants, command.total);
    if (session.bearer && !session.wants_more()) update_waiting(tables, attached.value());
  }
  tables.lines.edit(line).lease_ms = static_cast<std::uint32_t>(command.lease.count());
  session.credit = std::max(session.credit, command.total);
  work.eager_sessions.push_back(attached.value());
  set_consuming(work, attached.value());
  return {};
}

SimpleOutcome apply_end_wait(Work& work, Sender sender, const SessionEndWait& command) {
  Tables& tables = work.tables;
  const auto attached = find_attached(tables, sender, command.session, command.conn_epoch);
  if (!attached.ok()) return {attached.status()};
  see_session(work, attached.value());
  Session& session = tables.sessions.edit(attached.value());
  session.last_line = std::max(session.last_line, command.line);  // refuses a late demand
  if (const std::uint32_t line = find_line(tables, session, command.line); line != kNoSlot) {
    tables.lines.leave(tables.queues, line);
    std::erase(session.lines, line);
    tables.lines.remove(line);
  }
  return {};
}

void apply_poll_step(Work& work, std::uint64_t serial, bool begins) {
  const std::uint32_t* slot = work.tables.sessions.by_serial().find(serial);
  if (slot == nullptr) return;
  const Session& session = work.tables.sessions.edit(*slot);
  const Sender sender{session.manager};
  for (auto poll = session.poll; auto& demand : poll) {
    demand.session = session.id;
    if (!begins) apply_end_wait(work, sender, {session.id, demand.conn_epoch, demand.line});
    demand.line = LineId(demand.line.value() + static_cast<std::uint32_t>(poll.size()));
    if (begins && is_reachable(work.tables, session)) apply_demand(work, sender, demand);
  }
}

SimpleOutcome apply_closed(Work& work, Sender sender, const SessionClosed& command) {
  const auto attached = find_attached(work.tables, sender, command.session, command.conn_epoch);
  if (!attached.ok()) return {attached.status()};
  // A repeated command finds no lines, because the first one has ended them.
  Session& session = work.tables.sessions.edit(attached.value());
  if (work.since(Rules::k6) && session.connected)
    session.has_left = session.lines.empty() && session.claims.empty();
  end_lines(work.tables, attached.value());
  set_connected(work, attached.value(), false);
  return {};
}

HeartbeatOutcome apply_heartbeat(Work& work, const SessionHeartbeat& command) {
  Tables& tables = work.tables;
  for (const Token token : command.tokens) work.see_token(token);
  const std::uint32_t slot = tables.sessions.find(command.session);
  if (slot == kNoSlot)
    return {{ErrorCode::kNotFound, "no such session: attach again"}, command.tokens};
  if (tables.sessions[slot].is_foreign_to(command.user)) return {foreign_session()};
  const bool of_agent = tables.sessions[slot].of_agent;
  if (of_agent && tables.sessions[slot].agent == kNoSlot)
    return {{ErrorCode::kNotFound, "the session has lost its agent's name: attach again"},
            command.tokens};
  if (command.tokens.size() > kBatchItemsMax)
    return {{ErrorCode::kTooLarge, "more than 1,024 tokens"}, {}};
  see_session(work, slot);
  HeartbeatOutcome outcome;
  for (const Token token : command.tokens) {
    const std::uint32_t row = tables.sessions[slot].claims.find(token);
    if (row == kNoSlot) {
      outcome.lost.push_back(token);
    } else {
      renew_claim(work, row);
    }
  }
  if (of_agent) outcome.orders = hear_agent(work, slot, command.load);
  return outcome;
}

void see_session(Work& work, std::uint32_t slot) {
  work.tables.sessions.edit(slot).seen_ms = work.now_ms();
}

bool drop_idle_session(Work& work) {
  Tables& tables = work.tables;
  DeadlineHeap& idle = tables.sessions.idle();
  if (idle.empty() || idle.top().deadline > work.now_ms()) return false;
  const std::uint32_t slot = idle.top().id;
  const Session& session = tables.sessions[slot];
  const std::int64_t at = session.seen_ms + kSessionIdleMax.count();
  // Keep a session with claims until their leases end. Keep one that waits with credit, because its
  // consumer is connected and has nothing to send. Keep a connected bearer, because its operations
  // on valid claims would otherwise be refused. Keep that of a listed agent.
  const bool in_use = !session.claims.empty() || (session.wants_more() && !session.lines.empty()) ||
                      (session.bearer && is_reachable(tables, session)) || session.agent != kNoSlot;
  if (at <= work.now_ms() && !in_use) {
    end_lines(tables, slot);
    set_connected(work, slot, false);
    --tables.members.manager(tables.sessions[slot].manager).sessions;
    tables.sessions.remove(slot);
  } else {
    idle.set(slot, in_use ? work.now_ms() + kSessionIdleMax.count() : at, session.serial);
  }
  return true;
}

}  // namespace baton::center
