#include "manager/core/session_relay.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/usual_errors.h"

namespace baton::manager {
namespace {

Status stopping() { return Status(ErrorCode::kUnavailable, "the manager is stopping"); }
Status not_attached() {
  return Status(ErrorCode::kInvalidArgument, "this connection has not attached a session");
}

std::size_t count_ends(const std::vector<Operation>& operations) {
  return static_cast<std::size_t>(std::ranges::count_if(operations, &Operation::ends_claim));
}

}  // namespace

// ---- clients ------------------------------------------------------------------------------------

void SessionRelay::attach(ConnectionId connection, std::uint64_t request, AttachSession attach) {
  const auto refuse = [&](Status status, ConnEpoch current = {}) {
    tell(TellAttached{connection, request, {std::move(status), current}});
  };
  if (connections_.contains(connection)) {
    return refuse({ErrorCode::kInvalidArgument, "this connection has a session already"});
  }
  const auto existing = sessions_.find(attach.session);
  // The ledger would refuse too, but only after the owner's connection was closed here.
  if (existing != sessions_.end() && existing->second.user != attach.user) {
    return refuse(existing->second.attached
                      ? Status(ErrorCode::kDenied, "the session belongs to another user")
                      : Status(ErrorCode::kRetryLater, "another user is attaching this session"));
  }
  if (existing != sessions_.end() && existing->second.conn_epoch >= attach.conn_epoch) {
    return refuse({ErrorCode::kConflict, "a later connection has this session"},
                  existing->second.conn_epoch);
  }
  if (draining_) return refuse(stopping());
  if (!up_) return refuse(center_unreachable());
  std::optional<SessionClosed> replaced;
  if (existing != sessions_.end()) {
    const ConnectionId old = existing->second.connection;
    replaced = {attach.session, existing->second.conn_epoch};
    end_session(attach.session);
    tell(TellClose{old, Status(ErrorCode::kConflict, "a later connection attached this session")});
  }
  Session& session = sessions_[attach.session];
  session.connection = connection;
  session.conn_epoch = attach.conn_epoch;
  session.user = attach.user;
  session.bearer = attach.bearer;
  session.agent = attach.agent.has_value();
  count_claims(session, {.at_work = attach.held.size()});
  connections_[connection] = attach.session;
  commands_.add({std::move(attach), connection, request});
  // If the attach is refused or lost, the ledger would go on granting to the old connection. After
  // an accepted attach, the ledger ignores this command.
  if (replaced) commands_.add({*replaced});
}

void SessionRelay::leave(ConnectionId connection, std::uint64_t request, AttachSession attach) {
  const Session* session = find(connection);
  if (session == nullptr || session_of(connection) != attach.session ||
      attach.conn_epoch <= session->conn_epoch) {
    Status status(ErrorCode::kInvalidArgument, "only the session of this connection can leave it");
    return tell(TellAttached{connection, request, {std::move(status)}});
  }
  attach.agent_leaves = session->agent;
  end_session(attach.session);
  const SessionClosed closed{attach.session, attach.conn_epoch};
  commands_.add({.command = std::move(attach),
                 .connection = connection,
                 .request = request,
                 .leaving = true});
  commands_.add({closed});
}

SessionId SessionRelay::session_of(ConnectionId connection) const {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? SessionId() : found->second;
}

std::size_t SessionRelay::operations_open(ConnectionId connection) const {
  const auto found = sessions_.find(session_of(connection));
  return found == sessions_.end() ? 0 : found->second.operations_open;
}

void SessionRelay::demand(ConnectionId connection, std::uint64_t request, SessionDemand demand) {
  Session* session = find(connection);
  if (session == nullptr) return tell(TellError{connection, request, not_attached()});
  const auto found = session->lines.find(demand.line);
  if (found != session->lines.end()) {
    Line& line = found->second;
    // Only the highest total counts, but a refused one must be forwarded again.
    if (demand.total <= line.demand.total && !line.refused) return;
    line.demand.total = std::max(line.demand.total, demand.total);
    line.refused = false;
    line.request = request;
    line.dirty = true;
  } else {
    if (demand.line <= session->highest_line) return;  // The line has ended.
    if (draining_) return tell(TellError{connection, request, stopping()});
    if (!up_) return tell(TellError{connection, request, center_unreachable()});
    if (session->lines.size() >= kSessionLinesMax) {
      return tell(TellError{
          connection, request,
          Status(ErrorCode::kInvalidArgument,
                 "a session may have at most " + std::to_string(kSessionLinesMax) + " lines")});
    }
    session->highest_line = demand.line;
    // A new line of a bearer session replaces the credit, and may lower it.
    if (session->bearer) session->credit_total = demand.total;
    demand.session = session_of(connection);
    demand.conn_epoch = session->conn_epoch;
    session->lines.emplace(demand.line, Line{.demand = demand, .request = request});
  }
  session->credit_total = std::max(session->credit_total, demand.total);
  mark_lines(session_of(connection), *session);
}

void SessionRelay::end_wait(ConnectionId connection, std::uint64_t request, LineId line,
                            bool after_demand) {
  Session* session = find(connection);
  if (session == nullptr) return tell(TellError{connection, request, not_attached()});
  const auto found = session->lines.find(line);
  if (found == session->lines.end()) {
    if (session->ending.contains(line)) return;  // The answer follows when the line has ended.
    // The line was never opened or has ended, so it gets no more grants.
    session->highest_line = std::max(session->highest_line, line);
    return tell(TellWaitEnded{connection, request, line});
  }
  // A bearer ends a line to learn that no task is ready, so the ledger must see the demand first.
  if ((session->bearer || after_demand) && up_ && found->second.dirty) flush_lines();
  const Line ended = std::move(found->second);
  session->lines.erase(found);
  // The total belongs to the session, so another line can carry this line's unsent total.
  if (!session->lines.empty()) session->lines.begin()->second.dirty |= ended.dirty;
  mark_lines(session_of(connection), *session);
  // The ledger never saw this line, so it gets no grants.
  if (!ended.known) return tell(TellWaitEnded{connection, request, line});
  session->ending[line] = {.request = request, .undelivered = ended.undelivered};
}

void SessionRelay::operations(ConnectionId connection, std::uint64_t request,
                              OpSeq answered_through, std::vector<Operation> operations) {
  Session* session = find(connection);
  if (session == nullptr) {
    tell(TellError{connection, request, not_attached()});
    return tell(Forgotten{std::move(operations)});
  }
  if (session->operations_open + operations.size() > kSessionOutcomesMax) {
    TellOperationsDone refused{connection, request, {}};
    for (const Operation& operation : operations) {
      refused.outcomes.push_back(
          {operation.seq, ErrorCode::kRetryLater, "too many operations are unanswered", false});
    }
    tell(std::move(refused));
    return tell(Forgotten{std::move(operations)});
  }
  session->operations_open += operations.size();
  const auto [at_work, ending] = session->claims;
  const std::size_t ends = count_ends(operations);  // Some may be repeated.
  count_claims(*session, {at_work - std::min(ends, at_work), ending + ends});
  // Keep the client's order. These operations add to the total stated before them. If the total
  // came after them, the ledger would take the maximum and credit would be lost.
  if (up_ && session->lines_dirty) flush_lines();
  commands_.add({SessionOperations{session_of(connection), answered_through, std::move(operations),
                                   session->user},
                 connection, request});
}

void SessionRelay::heartbeat(ConnectionId connection, std::uint64_t request,
                             std::vector<Token> tokens, std::optional<AgentLoad> load) {
  const Session* session = find(connection);
  if (session == nullptr) return tell(TellError{connection, request, not_attached()});
  if (!up_) return tell(TellHeartbeatDone{connection, request, {center_unreachable()}});
  if (!session->agent) load.reset();
  // Keep the client's order, so that the answer also confirms the demand that came before.
  if (session->lines_dirty) flush_lines();
  commands_.add({SessionHeartbeat{session_of(connection), std::move(tokens), load, session->user},
                 connection, request});
}

void SessionRelay::drain() {
  draining_ = true;
  for (auto& [id, session] : sessions_) {
    session.lines.clear();
    commands_.add({SessionClosed{id, session.conn_epoch}});
  }
}

void SessionRelay::closed(ConnectionId connection) {
  Session* session = find(connection);
  if (session == nullptr) return;
  const SessionClosed closed{session_of(connection), session->conn_epoch};
  if (session->grants.resyncing() && session->credit_total > 0) {
    orphan(*session);
  } else {
    end_session(closed.session);
  }
  commands_.add({closed});
}

// The client is gone, but the ledger may have made grants that never arrived here. Keep the session
// until the resync reveals them, so that they can be given back.
void SessionRelay::orphan(Session& session) {
  const ConnectionId connection = std::exchange(session.connection, 0);
  connections_.erase(connection);
  session.lines.clear();
  session.ending.clear();
  forget_requests(connection);
}

// ---- the channel --------------------------------------------------------------------------------

void SessionRelay::channel_up() {
  up_ = true;
  commands_.begin_channel();
  for (auto& [id, session] : sessions_) {
    if (session.attached) session.grants.begin_resync();
    // Resend answered demand too: the ledger voids the credit of an offline manager's sessions.
    for (auto& [line_id, line] : session.lines) line.dirty = true;
    for (auto& [line_id, ending] : session.ending) ending.forwarded = ending.answered;
    mark_lines(id, session);
  }
}

void SessionRelay::channel_down() {
  up_ = false;
  // Begin holding grants back here, because the next channel's can arrive before channel_up().
  for (auto& [id, session] : sessions_) {
    if (session.attached) session.grants.begin_resync();
  }
  std::vector<SessionId> attaching;
  commands_.remove_if([&](const UnansweredCommands::Entry& pending) {
    if (std::holds_alternative<SessionHeartbeat>(pending.command)) {
      tell(TellHeartbeatDone{pending.connection, pending.request, {center_unreachable()}});
      return true;
    }
    const auto* attach = std::get_if<AttachSession>(&pending.command);
    if (attach != nullptr && !pending.leaving) {
      tell(TellAttached{pending.connection, pending.request, {center_unreachable()}});
      attaching.push_back(attach->session);
      return true;
    }
    // channel_up() creates these again from the session's lines.
    return std::holds_alternative<SessionDemand>(pending.command) ||
           std::holds_alternative<SessionEndWait>(pending.command);
  });
  for (const SessionId session : attaching) end_session(session);
}

std::vector<ResyncItem> SessionRelay::resync_items() const {
  std::vector<ResyncItem> items;
  for (const auto& [id, session] : sessions_) {
    if (!session.grants.resyncing()) continue;
    items.push_back({id, session.conn_epoch, session.credit_total, session.grants.last_number()});
  }
  return items;
}

void SessionRelay::resynced(std::vector<ResyncResult> results) {
  for (ResyncResult& result : results) {
    const auto found = sessions_.find(result.session);
    if (found == sessions_.end() || !found->second.grants.resyncing()) continue;
    Session& session = found->second;
    if (result.status.code() == ErrorCode::kRetryLater && result.conn_epoch == session.conn_epoch) {
      resync_in_part(session, result.claims);
      continue;
    }
    if (result.status.ok() && !session.grants.is_plausible(result.grants)) {
      result.status = Status(ErrorCode::kInternal, "the center sent an implausible grant number");
    }
    if (!result.status.ok() || result.conn_epoch != session.conn_epoch) {
      const ConnectionId connection = session.connection;
      Status status = result.status.ok()
                          ? Status(ErrorCode::kConflict, "a later connection has this session")
                          : result.status;
      end_session(result.session);
      tell(TellClose{connection, std::move(status)});
      continue;
    }
    resync_session(session, result);
    if (session.connection == 0) end_session(result.session);
  }
}

// Delivers the first claims, and goes on holding back the grants that came meanwhile.
void SessionRelay::resync_in_part(Session& session, const std::vector<Grant>& claims) {
  const std::vector<Grant> held_back = session.grants.end_resync();
  for (const Grant& claim : claims) receive(session, claim);
  session.grants.begin_resync();
  for (const Grant& grant : held_back) receive(session, grant);
}

// The ledger's answer decides about numbers up to result.grants: one without a claim has died, even
// if its grant is held back. Higher numbers come from the held-back grants.
void SessionRelay::resync_session(Session& session, ResyncResult& result) {
  const std::vector<Grant> held_back = session.grants.end_resync();
  std::sort(result.claims.begin(), result.claims.end(),
            [](const Grant& a, const Grant& b) { return a.number < b.number; });
  for (const Grant& claim : result.claims) receive(session, claim);
  announce_died(session, session.grants.skip_through(result.grants));
  for (const Grant& grant : held_back) receive(session, grant);
  std::vector<LineId> ending;
  for (const auto& [line, state] : session.ending) ending.push_back(line);
  for (const LineId line : ending) settle_line(session, line);
}

void SessionRelay::granted(std::span<const Grant> grants) {
  effects_.reserve(grants.size());
  for (const Grant& grant : grants) {
    Session* session = find(grant.session, grant.conn_epoch);
    if (session == nullptr) {
      give_back(grant, GiveBackReason::kUndelivered);
    } else {
      receive(*session, grant);
    }
  }
}

void SessionRelay::lost(std::span<const LostClaim> claims) {
  std::map<ConnectionId, std::vector<LostClaim>> by_connection;
  for (const LostClaim& claim : claims) {
    Session* session = find(claim.session, claim.conn_epoch);
    if (session == nullptr) continue;
    by_connection[session->connection].push_back(claim);
    session->grants.mark_lost(claim.token);
  }
  for (auto& [connection, lost] : by_connection) tell(TellLost{connection, std::move(lost)});
}

void SessionRelay::wake(SessionId session) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end() || !found->second.agent || found->second.connection == 0) return;
  tell(TellWake{found->second.connection});
}

void SessionRelay::receive(Session& session, const Grant& grant) {
  auto [action, died] = session.grants.receive(grant);
  announce_died(session, std::move(died));
  if (action == GrantSequence::Action::kGiveBack) give_back(grant, GiveBackReason::kUndelivered);
  if (action != GrantSequence::Action::kDeliver) return;
  if (const auto line = session.lines.find(grant.line); line != session.lines.end()) {
    ++line->second.undelivered;
  } else if (const auto ending = session.ending.find(grant.line); ending != session.ending.end()) {
    ++ending->second.undelivered;
  }
  effects_.emplace_back(std::in_place_type<Deliver>, session.connection, grant);
}

void SessionRelay::announce_died(const Session& session, std::vector<GrantNumber> numbers) {
  if (!numbers.empty()) tell(TellDied{session.connection, session.conn_epoch, std::move(numbers)});
}

// ---- commands -----------------------------------------------------------------------------------

std::vector<CommandId> SessionRelay::take_unsent() {
  if (!up_) return {};
  flush_lines();
  return commands_.take_unsent();
}

void SessionRelay::mark_lines(SessionId id, Session& session) {
  if (!std::exchange(session.lines_dirty, true)) dirty_.push_back(id);
}

// Queues one command per changed line, with the newest total. Ends go last, because after the end
// of an unknown line the ledger ignores demand for all lower unknown lines.
void SessionRelay::flush_lines() {
  for (const SessionId id : std::exchange(dirty_, {})) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) continue;
    Session& session = found->second;
    session.lines_dirty = false;
    if (!session.attached) continue;  // attach_answered() marks it again.
    for (auto& [line_id, line] : session.lines) {
      if (!std::exchange(line.dirty, false)) continue;
      // Of a bearer's new lines only the last brings credit, or the first queue would use it all.
      const bool comes_early =
          session.bearer && !line.known && line_id != session.lines.rbegin()->first;
      line.known = true;
      SessionDemand demand = line.demand;
      demand.total = comes_early ? 0 : session.credit_total;
      commands_.add({std::move(demand), session.connection, line.request});
    }
    for (auto& [line_id, ending] : session.ending) {
      if (std::exchange(ending.forwarded, true)) continue;
      commands_.add(
          {SessionEndWait{id, session.conn_epoch, line_id}, session.connection, ending.request});
    }
  }
}

void SessionRelay::attach_answered(CommandId id, AttachOutcome outcome) {
  const auto* pending = commands_.find(id);
  if (pending == nullptr) return;
  const auto& attach = std::get<AttachSession>(pending->command);
  if (pending->connection != 0) {
    const bool accepted = outcome.status.ok();
    tell(TellAttached{pending->connection, pending->request, std::move(outcome)});
    if (Session* session = find(attach.session, attach.conn_epoch); session != nullptr) {
      if (accepted) {
        session->attached = true;
        mark_lines(attach.session, *session);
      } else {
        end_session(attach.session);
      }
    }
  }
  commands_.remove(id);
}

void SessionRelay::operations_answered(CommandId id, std::vector<OperationOutcome> outcomes) {
  const auto* pending = commands_.find(id);
  if (pending == nullptr) return;
  if (pending->connection != 0) {
    const auto& command = std::get<SessionOperations>(pending->command);
    if (Session* session = find(pending->connection); session != nullptr) {
      session->operations_open -= command.operations.size();
      const auto [at_work, ending] = session->claims;
      count_claims(*session, {at_work, ending - count_ends(command.operations)});
      const bool raised = note_anticipated(*session, command, outcomes);
      // The operations may have been applied on an earlier channel, whose credit is void.
      if (raised && commands_.predates_channel(id) && !session->lines.empty()) {
        session->lines.begin()->second.dirty = true;
        mark_lines(command.session, *session);
      }
    }
    tell(TellOperationsDone{pending->connection, pending->request, std::move(outcomes)});
  }
  commands_.remove(id);
}

// Mirrors the credit that the ledger added for these operations, and returns true if there was any.
// The ledger forgets that credit when it declares this manager offline, and the client does not
// restate a total that it believes is known.
bool SessionRelay::note_anticipated(Session& session, const SessionOperations& command,
                                    const std::vector<OperationOutcome>& outcomes) {
  const std::uint64_t before = session.credit_total;
  OpSeq& through = session.raised_through;
  std::set<OpSeq>& beyond = session.raised_beyond;
  through = std::max(through, command.answered_through);
  for (std::size_t i = 0; i < outcomes.size() && i < command.operations.size(); ++i) {
    for (; !beyond.empty() && *beyond.begin() <= through.next(); beyond.erase(beyond.begin()))
      through = std::max(through, *beyond.begin());
    const Operation& operation = command.operations[i];
    const bool done = outcomes[i].seq == operation.seq && outcomes[i].code == ErrorCode::kOk;
    if (!done || operation.seq <= through) continue;
    if (operation.seq == through.next()) {
      through = operation.seq;
    } else if (beyond.size() >= kSessionOutcomesMax || !beyond.insert(operation.seq).second) {
      continue;
    }
    if (operation.wants_next && operation.ends_claim()) ++session.credit_total;
  }
  return session.credit_total > before;
}

void SessionRelay::heartbeat_answered(CommandId id, HeartbeatOutcome outcome) {
  const auto* pending = commands_.find(id);
  if (pending == nullptr) return;
  if (pending->connection != 0) {
    tell(TellHeartbeatDone{pending->connection, pending->request, std::move(outcome)});
  }
  commands_.remove(id);
}

void SessionRelay::answered(CommandId id, const Status& status) {
  const auto* pending = commands_.find(id);
  if (pending == nullptr) return;
  if (const auto* end_wait = std::get_if<SessionEndWait>(&pending->command)) {
    if (Session* session = find(end_wait->session, end_wait->conn_epoch); session != nullptr) {
      // A refusal means that the ledger has no such line, so the line has ended either way.
      if (const auto line = session->ending.find(end_wait->line); line != session->ending.end()) {
        line->second.answered = true;
        settle_line(*session, end_wait->line);
      }
    }
  } else if (const auto* demand = std::get_if<SessionDemand>(&pending->command)) {
    if (!status.ok()) demand_refused(*demand, pending->connection, pending->request, status);
  }
  commands_.remove(id);
}

void SessionRelay::demand_refused(const SessionDemand& demand, ConnectionId connection,
                                  std::uint64_t request, const Status& status) {
  if (Session* session = find(demand.session, demand.conn_epoch); session != nullptr) {
    const auto line = session->lines.find(demand.line);
    if (line != session->lines.end()) line->second.refused = true;
  }
  if (connection != 0) tell(TellError{connection, request, status});
}

// ---- delivery -----------------------------------------------------------------------------------

void SessionRelay::delivered(const Grant& grant) {
  Session* session = find(grant.session, grant.conn_epoch);
  if (session == nullptr) return;
  count_claims(*session, {session->claims.at_work + 1, session->claims.ending});
  delivery_over(*session, grant.line);
}

void SessionRelay::undeliverable(const Grant& grant, GiveBackReason reason) {
  give_back(grant, reason);
  lost_undelivered(grant);
}

void SessionRelay::lost_undelivered(const Grant& grant) {
  // Look up by session, because the connection may have attached another one by now.
  Session* session = find(grant.session, grant.conn_epoch);
  if (session == nullptr) return;
  announce_died(*session, {grant.number});
  delivery_over(*session, grant.line);
}

void SessionRelay::delivery_over(Session& session, LineId line) {
  if (const auto open = session.lines.find(line); open != session.lines.end()) {
    if (open->second.undelivered > 0) --open->second.undelivered;
  } else if (const auto ending = session.ending.find(line); ending != session.ending.end()) {
    if (ending->second.undelivered > 0) --ending->second.undelivered;
    settle_line(session, line);
  }
}

// WAIT_ENDED promises that no more grants of the line follow. Send it only after the ledger has
// confirmed the end and the last grant has been delivered.
void SessionRelay::settle_line(Session& session, LineId line) {
  const auto found = session.ending.find(line);
  const EndingLine& ending = found->second;
  if (!ending.answered || ending.undelivered > 0 || session.grants.resyncing()) return;
  tell(TellWaitEnded{session.connection, ending.request, line});
  session.ending.erase(found);
}

std::vector<RelayEffect> SessionRelay::take_effects() { return std::exchange(effects_, {}); }

// ---- tables -------------------------------------------------------------------------------------

SessionRelay::Session* SessionRelay::find(ConnectionId connection) {
  const auto found = connections_.find(connection);
  return found == connections_.end() ? nullptr : &sessions_.at(found->second);
}

SessionRelay::Session* SessionRelay::find(SessionId session, ConnEpoch conn_epoch) {
  const auto found = sessions_.find(session);
  const bool same = found != sessions_.end() && found->second.conn_epoch == conn_epoch;
  return same ? &found->second : nullptr;
}

void SessionRelay::count_claims(Session& session, ClaimCounts counts) {
  if (session.bearer) return;
  claims_.at_work += counts.at_work - session.claims.at_work;
  claims_.ending += counts.ending - session.claims.ending;
  session.claims = counts;
}

void SessionRelay::give_back(const Grant& grant, GiveBackReason reason) {
  commands_.add({GiveBack{grant.task, grant.token, reason}});
}

// Discards future answers for a closed connection. While the center is away, also drops its
// commands: a client that reconnects resends its operations itself.
void SessionRelay::forget_requests(ConnectionId connection) {
  commands_.remove_if([&](UnansweredCommands::Entry& pending) {
    if (pending.connection != connection) return false;
    pending.connection = 0;
    if (up_) return false;
    if (auto* command = std::get_if<SessionOperations>(&pending.command)) {
      tell(Forgotten{std::move(command->operations)});
    }
    return true;
  });
}

void SessionRelay::end_session(SessionId session) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end()) return;
  // Grants that waited for the resync were never delivered.
  const std::vector<Grant> held_back = found->second.grants.end_resync();
  const ConnectionId connection = found->second.connection;
  connections_.erase(connection);
  count_claims(found->second, {});
  sessions_.erase(found);
  if (connection != 0) forget_requests(connection);
  for (const Grant& grant : held_back) {
    give_back(grant, GiveBackReason::kUndelivered);
  }
}

}  // namespace baton::manager
