#include "tests/model/ledger/checks.h"

#include <algorithm>
#include <set>
#include <sstream>
#include <tuple>
#include <utility>

namespace baton::center::model {
namespace {

template <class... Parts>
Complaint complain(const Parts&... parts) {
  std::ostringstream text;
  (text << ... << parts);
  return text.str();
}

#define BATON_SAME(what, a, b)                                                         \
  do {                                                                                 \
    if (!((a) == (b))) return complain(what, " differs: ", text(a), " not ", text(b)); \
  } while (false)

std::string text(std::uint64_t value) { return std::to_string(value); }
std::string text(std::int64_t value) { return std::to_string(value); }
std::string text(std::uint32_t value) { return std::to_string(value); }
std::string text(bool value) { return value ? "true" : "false"; }
std::string text(ErrorCode code) { return std::string(to_string(code)); }
std::string text(TaskState state) { return std::string(to_string(state)); }
std::string text(const std::string& value) { return "'" + value + "'"; }
std::string text(RegisterResult result) { return std::to_string(static_cast<int>(result)); }
std::string text(TaskId id) {
  return std::to_string(id.shard().value()) + "." + std::to_string(id.offset().value());
}
std::string text(const Uuid& id) { return to_string(id); }
std::string text(const Signal& signal) { return signal.name + "=" + signal.value; }
std::string text(Millis value) { return std::to_string(value.count()); }
std::string text(const ResultPlace& place) { return std::to_string(place.lsn.value()); }
std::string text(const Arrival& news) {
  return *complain(news.name, "=", news.value, " #", news.number, " at ", news.clock_ms,
                   news.starts ? " starts" : "");
}
template <class Tag, class Rep>
std::string text(StrongId<Tag, Rep> id) {
  return std::to_string(id.value());
}
std::string text(const std::pair<std::string, QueueId>& name) {
  return name.first + "=" + text(name.second);
}
template <class T>
std::string text(const std::vector<T>& items) {
  std::string out;
  for (const T& item : items) out += text(item) + " ";
  return out;
}

Complaint same(const SimpleOutcome& a, const SimpleOutcome& b) {
  BATON_SAME("status", a.status.code(), b.status.code());
  return {};
}
Complaint same(const EnrollOutcome& a, const EnrollOutcome& b) {
  BATON_SAME("enroll status", a.status.code(), b.status.code());
  BATON_SAME("enrolled shard", a.shard, b.shard);
  BATON_SAME("enrolled created_hi", a.created_hi, b.created_hi);
  BATON_SAME("enrolled epoch", a.epoch, b.epoch);
  BATON_SAME("has rivals", a.has_rivals, b.has_rivals);
  BATON_SAME("awaits copies", a.awaits_copies, b.awaits_copies);
  return {};
}
Complaint same(const RegisterOutcome& a, const RegisterOutcome& b) {
  BATON_SAME("register result", a.result, b.result);
  BATON_SAME("register created_hi", a.created_hi, b.created_hi);
  BATON_SAME("register incarnation", a.incarnation, b.incarnation);
  BATON_SAME("register epoch", a.epoch, b.epoch);
  BATON_SAME("register life", static_cast<const Uuid&>(a.life), static_cast<const Uuid&>(b.life));
  if (a.starts != b.starts) return complain("the starts of the lives differ");
  return {};
}
Complaint same(const CreatedOutcome& a, const CreatedOutcome& b) {
  BATON_SAME("created status", a.status.code(), b.status.code());
  BATON_SAME("created_hi", a.created_hi, b.created_hi);
  BATON_SAME("winners", a.winners.size(), b.winners.size());
  for (std::size_t i = 0; i < a.winners.size(); ++i) {
    BATON_SAME("winner's offset", a.winners[i].offset, b.winners[i].offset);
    BATON_SAME("winner", a.winners[i].task, b.winners[i].task);
    BATON_SAME("winner's code", a.winners[i].code, b.winners[i].code);
    BATON_SAME("winner is a duplicate", a.winners[i].duplicate, b.winners[i].duplicate);
    BATON_SAME("winner's state", a.winners[i].state, b.winners[i].state);
  }
  BATON_SAME("queue ids", a.queues, b.queues);
  return {};
}
Complaint same(const AttachOutcome& a, const AttachOutcome& b) {
  BATON_SAME("attach status", a.status.code(), b.status.code());
  BATON_SAME("attach conn_epoch", a.conn_epoch, b.conn_epoch);
  BATON_SAME("kept", a.kept, b.kept);
  return {};
}
Complaint same(const OperationsOutcome& a, const OperationsOutcome& b) {
  BATON_SAME("operation outcomes", a.outcomes.size(), b.outcomes.size());
  for (std::size_t i = 0; i < a.outcomes.size(); ++i) {
    BATON_SAME("operation seq", a.outcomes[i].seq, b.outcomes[i].seq);
    BATON_SAME("operation code", a.outcomes[i].code, b.outcomes[i].code);
    BATON_SAME("finished_unknown", a.outcomes[i].finished_unknown, b.outcomes[i].finished_unknown);
    BATON_SAME("news after a save", a.outcomes[i].news, b.outcomes[i].news);
  }
  return {};
}
Complaint same(const HeartbeatOutcome& a, const HeartbeatOutcome& b) {
  BATON_SAME("heartbeat status", a.status.code(), b.status.code());
  BATON_SAME("lost", a.lost, b.lost);
  if (a.orders != b.orders) return complain("the orders differ");
  return {};
}
Complaint same(const ActOutcome& a, const ActOutcome& b) {
  BATON_SAME("acted items", a.items.size(), b.items.size());
  for (std::size_t i = 0; i < a.items.size(); ++i) {
    BATON_SAME("acted code", a.items[i].status.code(), b.items[i].status.code());
    BATON_SAME("acted state", a.items[i].state, b.items[i].state);
    BATON_SAME("signal ignored", a.items[i].ignored, b.items[i].ignored);
  }
  return {};
}
Complaint same(const PurgeOutcome& a, const PurgeOutcome& b) {
  BATON_SAME("purge status", a.status.code(), b.status.code());
  BATON_SAME("purged tasks", a.tasks, b.tasks);
  return {};
}
Complaint same(const BorrowOutcome& a, const BorrowOutcome& b) {
  BATON_SAME("borrow status", a.status.code(), b.status.code());
  BATON_SAME("lent tasks", a.tasks, b.tasks);
  BATON_SAME("lent bytes", a.bytes, b.bytes);
  return {};
}
Complaint same(const Outcome& a, const Outcome& b) {
  if (a.index() != b.index()) return complain("outcomes of different kinds");
  return std::visit(
      [&](const auto& outcome) {
        return same(outcome, std::get<std::decay_t<decltype(outcome)>>(b));
      },
      a);
}

Complaint same(const Grant& a, const Grant& b) {
  BATON_SAME("granted task", a.task, b.task);
  BATON_SAME("granted to", static_cast<const Uuid&>(a.session),
             static_cast<const Uuid&>(b.session));
  BATON_SAME("grant's manager", a.manager, b.manager);
  BATON_SAME("grant's conn_epoch", a.conn_epoch, b.conn_epoch);
  BATON_SAME("grant number", a.number, b.number);
  BATON_SAME("grant's line", a.line, b.line);
  BATON_SAME("token", a.token, b.token);
  BATON_SAME("attempt", a.attempt, b.attempt);
  BATON_SAME("lease", a.lease, b.lease);
  BATON_SAME("granted failures", a.failures, b.failures);
  BATON_SAME("attempt limit", a.attempt_limit, b.attempt_limit);
  BATON_SAME("granted expiries", a.expiries, b.expiries);
  BATON_SAME("time limit", a.time_limit, b.time_limit);
  BATON_SAME("checkpoint", a.checkpoint, b.checkpoint);
  BATON_SAME("checkpoint's token", a.checkpoint_token, b.checkpoint_token);
  BATON_SAME("granted signals", a.signals, b.signals);
  BATON_SAME("granted with steps", a.has_steps, b.has_steps);
  BATON_SAME("granted pieces", a.checkpoint_pieces, b.checkpoint_pieces);
  BATON_SAME("percent", a.percent, b.percent);
  BATON_SAME("progress", a.progress, b.progress);
  return {};
}

// The order of the lost claims must match too.
Complaint same_lost(const std::vector<LostClaim>& a, const std::vector<LostClaim>& b) {
  BATON_SAME("lost claims", a.size(), b.size());
  for (std::size_t i = 0; i < a.size(); ++i) {
    BATON_SAME("lost task", a[i].task, b[i].task);
    BATON_SAME("lost token", a[i].token, b[i].token);
    BATON_SAME("who lost", static_cast<const Uuid&>(a[i].session),
               static_cast<const Uuid&>(b[i].session));
    BATON_SAME("loser's manager", a[i].manager, b[i].manager);
    BATON_SAME("loser's conn_epoch", a[i].conn_epoch, b[i].conn_epoch);
    BATON_SAME("why it was lost", static_cast<std::uint32_t>(a[i].cause),
               static_cast<std::uint32_t>(b[i].cause));
  }
  return {};
}

// The oracle tells only the pieces that were dropped, and the ledger's hints may say more.
Complaint has_freed(const std::vector<Freed>& real, const std::vector<Freed>& pieces) {
  for (const Freed& piece : pieces) {
    const auto is_it = [&piece](const Freed& one) {
      return one.payloads == 0 && one.shard == piece.shard && one.at == piece.at &&
             one.bytes == piece.bytes;
    };
    if (std::ranges::none_of(real, is_it)) return complain("piece ", piece.at, " is not freed");
  }
  return {};
}

Complaint same_rules(const std::vector<QueueRule>& a, const std::vector<QueueRule>& b) {
  BATON_SAME("rules", a.size(), b.size());
  for (std::size_t i = 0; i < a.size(); ++i) {
    if (a[i] != b[i]) return complain("the rule of ", a[i].queue, " differs");
  }
  return {};
}

using Change =
    std::tuple<TaskId, TaskState, TaskState, Cause, Token, SessionId, QueueId, std::string>;

// Returns one change per task. Refused operations are compared only by their count. Level 1 joins
// transitions across queues, and so does not tell them.
std::vector<Change> changes_of(const Effects& effects, Rules rules) {
  std::vector<Change> changes;
  for (const Transition& t : effects.transitions) {
    if (t.cause == Cause::kSuperseded) continue;
    for (std::uint32_t i = 0; i < t.count; ++i) {
      changes.emplace_back(TaskId(t.first.value() + i), t.from, t.to, t.cause, t.token, t.session,
                           rules == Rules::k1 ? QueueId() : t.queue, effects.type_of(t));
    }
  }
  std::sort(changes.begin(), changes.end());
  return changes;
}

std::string text(const Change& change) {
  const auto& [task, from, to, cause, token, session, queue, type] = change;
  return text(task) + " " + text(from) + " -> " + text(to) + " (" + std::string(to_string(cause)) +
         ") " + text(token) + " in " + text(queue) + " of type " + text(type);
}

// Reports the first change that only one side has.
Complaint same_changes(const std::vector<Change>& mine, const std::vector<Change>& theirs) {
  for (std::size_t i = 0; i < std::max(mine.size(), theirs.size()); ++i) {
    const bool same = i < mine.size() && i < theirs.size() && mine[i] == theirs[i];
    if (same) continue;
    return complain("transitions differ: ", i < mine.size() ? text(mine[i]) : "none", ", expected ",
                    i < theirs.size() ? text(theirs[i]) : "none");
  }
  return {};
}

std::vector<std::string> presence_of(const Effects& effects) {
  std::vector<std::string> all;
  for (const Presence& one : effects.presence) {
    all.push_back(text(static_cast<std::uint32_t>(one.who)) + " " + std::string(cause_of(one)) +
                  " " + to_string(one.session) + " " + one.manager);
  }
  std::sort(all.begin(), all.end());
  return all;
}

// ---- state ----

// Compares the options and details of a task that an operator can still act on.
Complaint same_wishes(const TaskView& view, const TaskId id, const OracleTask& task,
                      const Oracle& expected) {
  if (task.finished() || task.state == TaskState::kQuarantined) return {};
  BATON_SAME("order key", view.order_key, task.order_key.value_or(""));
  BATON_SAME("fairness key", view.fair_key, task.options.fair_key);
  BATON_SAME("parent", view.parent, task.options.parent);
  BATON_SAME("retry of", view.retry_of, task.options.retry_of);
  BATON_SAME("payload bytes", view.payload_bytes, task.bytes);
  BATON_SAME("blocked on", view.blocked_on, static_cast<std::uint32_t>(task.blocked_on()));
  const auto open = expected.children_with(id, Bond::kOpen) + expected.children_pending(id);
  BATON_SAME("open children", view.children_open, static_cast<std::uint32_t>(open));
  BATON_SAME("failed children", view.children_failed,
             static_cast<std::uint32_t>(expected.children_with(id, Bond::kFailed)));
  BATON_SAME("progress", view.progress, task.progress);
  BATON_SAME("percent", view.percent, task.percent);
  const std::int64_t end = task.state == TaskState::kClaimed ? (task.soft_total ? 0 : task.total_at)
                                                             : expected.waiting_end(task);
  BATON_SAME("expires in", view.expires_in.count(),
             end == 0 ? 0 : std::max<std::int64_t>(1, end - expected.now));
  return {};
}

Complaint same_flow(const TaskView& view, const OracleTask& task, const Oracle& expected) {
  const OracleWait wait = task.wait.value_or(OracleWait());
  BATON_SAME("suspended", view.suspended, task.wait.has_value());
  BATON_SAME("awaited signal", view.waits_for_signal, wait.news ? std::string() : wait.signal);
  BATON_SAME("name of the wait", view.waits_at, wait.news ? wait.signal : std::string());
  BATON_SAME("waits for children", view.waits_for_children, wait.children);
  BATON_SAME("signals", view.signals, task.signal_list());
  BATON_SAME("checkpoint", view.checkpoint_bytes, task.checkpoint_bytes());
  BATON_SAME("has steps", view.has_steps, task.has_steps || !task.pieces.empty());
  BATON_SAME("pieces", view.checkpoint_pieces, task.pieces.size());
  BATON_SAME("unread messages", view.unread_messages, task.inbox.size());
  BATON_SAME("cancel requested", view.cancel_requested, task.cancel_requested);
  TaskId last = task.replaced_by;
  while (last && expected.tasks.at(last).kept && expected.tasks.at(last).replaced_by)
    last = expected.tasks.at(last).replaced_by;
  BATON_SAME("replaced by", view.replaced_by, last);
  return {};
}

Complaint same_task(const TaskView& view, TaskId id, const OracleTask& task,
                    const Oracle& expected) {
  BATON_SAME("state", view.state, expected.seen(id));
  const bool gone = task.finished() && !task.kept;
  BATON_SAME("queue", view.queue, gone ? std::string() : task.queue);
  if (gone) return {};
  BATON_SAME("type", view.type, task.options.type);
  if (!std::ranges::equal(view.labels, in_lower_case(task.options.labels))) return "other labels";
  BATON_SAME("name", view.name, task.options.name);
  BATON_SAME("started", view.started, task.started && task.state == TaskState::kClaimed);
  BATON_SAME("migrating", view.migrating, !task.target.empty());
  if (task.state == TaskState::kReady || task.state == TaskState::kClaimed)
    BATON_SAME("recovering", view.recovering, task.lost_its_agent && task.expiries > 0);
  if (task.kept) BATON_SAME("parent", view.parent, task.kept_parent);
  BATON_SAME("priority", view.priority, task.priority);
  BATON_SAME("attempt", view.attempt, task.attempt);
  BATON_SAME("failures", view.failures, task.failures);
  BATON_SAME("expiries", view.expiries, task.expiries);
  BATON_SAME("uncertain", view.uncertain, task.expiries + task.taken_away);
  BATON_SAME("result cut", view.result_cut, task.result_cut);
  BATON_SAME("writer killed", view.writer_killed, task.writer_killed);
  if (!task.reason && view.reason.empty()) return complain("no reason is told");
  if (task.reason && task.state != TaskState::kQuarantined)
    BATON_SAME("reason", view.reason, *task.reason);
  BATON_SAME("fingerprint", view.fingerprint,
             view.reason == task.fingerprinted_reason ? task.fingerprint : std::string());
  const bool has_stamp = view.state == TaskState::kDead && task.died_since_8;
  BATON_SAME("has a death stamp", view.death_stamp != 0, has_stamp);
  BATON_SAME("dead for", view.dead_for.count(), has_stamp ? expected.led - task.died_at : 0);
  if (task.state == TaskState::kClaimed) {
    BATON_SAME("token", view.token, task.token);
    BATON_SAME("session", static_cast<const Uuid&>(view.session),
               static_cast<const Uuid&>(task.session));
    BATON_SAME("lease left", view.lease_left.count(),
               std::max<std::int64_t>(0, task.deadline - expected.now));
  }
  if (task.state == TaskState::kDelayed) {
    std::int64_t left = task.options.not_before.ms - expected.calendar_at(expected.real);
    if (task.delay_end != 0) left = task.delay_end - expected.real;
    if (task.backs_off) left = task.deadline - expected.real;
    BATON_SAME("ready in", view.ready_in.count(), std::max<std::int64_t>(0, left));
  }
  if (task.kept) BATON_SAME("result", view.result, task.result);
  if (Complaint c = same_flow(view, task, expected)) return c;
  return same_wishes(view, id, task, expected);
}

// Compares what a workflow's worker reads.
Complaint same_inbox(const WorkflowInfo& info, const OracleTask& task, const Oracle& expected) {
  BATON_SAME("clock", info.clock_ms, expected.real + task.ahead);
  BATON_SAME("news", info.news, task.news);
  BATON_SAME("messages", text(info.messages), text(task.inbox));
  std::vector<Arrival> signals;
  for (const auto& [name, value] : task.signals) {
    const auto known = task.signal_arrivals.find(name);
    signals.push_back(known == task.signal_arrivals.end() ? Arrival{name} : known->second);
    signals.back().value = value;
  }
  BATON_SAME("arrivals of signals", text(info.signals), text(signals));
  std::vector<std::uint32_t> sizes;
  sizes.reserve(task.pieces.size());
  for (const Piece& piece : task.pieces) sizes.push_back(piece.place.bytes);
  BATON_SAME("sizes of pieces", info.piece_bytes, sizes);
  BATON_SAME("cancel requested", info.cancel_requested, task.cancel_requested);
  BATON_SAME("redrives", info.redrives, task.redrives);
  BATON_SAME("forced", info.forced, task.forced);
  if (!task.may_run_again()) return {};
  const QueueSettings& queue = expected.of_queue.at(task.queue).settings;
  const TaskOptions& own = task.options;
  const auto first_set = [](auto one, auto other) { return one != decltype(one){} ? one : other; };
  BATON_SAME("attempt limit", info.attempt_limit,
             first_set(own.max_attempts, first_set(own.max_total_attempts, queue.max_attempts)));
  BATON_SAME("least backoff", info.backoff_min, first_set(own.backoff_min, queue.backoff_min));
  BATON_SAME("most backoff", info.backoff_max,
             first_set(own.backoff_max, std::max(queue.backoff_max, own.backoff_min)));
  BATON_SAME("holds", info.holds_uncertain, queue.on_uncertain == OnUncertain::kHold);
  return {};
}

// A manager must keep exactly the current pieces, and those of a claim that may still save them.
Complaint same_verdicts(const Ledger& real, TaskId id, const OracleTask& task) {
  const auto verdict = [&](const Piece& piece) {
    return real.settle(id, piece.token, RecordKind::kCheckpoint, piece.place.shard,
                       piece.place.lsn);
  };
  for (const Piece& piece : task.pieces) {
    if (verdict(piece) != SettleVerdict::kKeep)
      return complain("piece ", text(piece.place), " is not kept");
    BATON_SAME("bytes of a piece",
               real.record_bytes(id, RecordKind::kCheckpoint, piece.place.shard, piece.place.lsn),
               piece.place.bytes);
  }
  for (const Piece& piece : task.dropped_pieces) {
    const bool is_open = task.state == TaskState::kClaimed && task.token == piece.token;
    if (verdict(piece) != (is_open ? SettleVerdict::kOpen : SettleVerdict::kDrop))
      return complain("the dropped piece ", text(piece.place), " has another verdict");
  }
  return {};
}

Complaint same_detail(const QueueDetailView& view, const Oracle& expected) {
  const std::string& name = view.queue.name;
  const OracleQueue& queue = expected.of_queue.at(name);
  QueueSettings settings = queue.settings;
  if (queue.pause_end != 0) settings.paused_until.ms = expected.calendar_at(queue.pause_end);
  if (view.settings != settings) return complain("its settings differ");
  BATON_SAME("fairness keys", view.fair_keys, std::uint64_t{queue.fair_keys.size()});
  const auto is_counted = [&](TaskId id) { return !expected.tasks.at(id).kept_apart; };
  BATON_SAME("finished and kept", view.finished_kept,
             static_cast<std::uint64_t>(std::ranges::count_if(queue.finished, is_counted)));
  std::uint64_t bytes = 0;
  for (const TaskId id : queue.finished) bytes += expected.finished_bytes(expected.tasks.at(id));
  BATON_SAME("bytes finished and kept", view.finished_kept_bytes, bytes);
  const auto [reach, limit] = expected.results_reach(name);
  BATON_SAME("reach of results", view.queue.results_reach.count(), reach.count());
  BATON_SAME("limit of results", std::string(to_string(view.queue.results_limit)),
             std::string(to_string(limit)));
  return {};
}

Complaint same_queue(const QueueView& view, const Oracle& expected) {
  std::map<TaskState, std::uint64_t> counts;
  std::uint64_t created = 0;
  std::uint64_t retrying = 0;
  std::uint64_t suspended = 0;
  for (const auto& [id, task] : expected.tasks) {
    if (task.queue != view.name) continue;
    if (task.state == TaskState::kDelayed && !task.postponed &&
        task.failures + task.expiries + task.taken_away > 0)
      ++retrying;
    if (task.state == TaskState::kBlocked && task.wait) ++suspended;
    ++counts[task.state];
    ++created;
  }
  BATON_SAME("ready count", view.ready, counts[TaskState::kReady]);
  BATON_SAME("delayed count", view.delayed, counts[TaskState::kDelayed]);
  BATON_SAME("retrying count", view.retrying, retrying);
  BATON_SAME("suspended count", view.suspended, suspended);
  BATON_SAME("claimed count", view.claimed, counts[TaskState::kClaimed]);
  BATON_SAME("dead count", view.dead, counts[TaskState::kDead]);
  BATON_SAME("quarantined count", view.quarantined, counts[TaskState::kQuarantined]);
  BATON_SAME("held count", view.held, counts[TaskState::kHeld]);
  BATON_SAME("blocked or pending count", view.blocked,
             counts[TaskState::kBlocked] + counts[TaskState::kPending]);
  BATON_SAME("done count", view.done, counts[TaskState::kDone]);
  BATON_SAME("cancelled count", view.cancelled, counts[TaskState::kCancelled]);
  BATON_SAME("created count", view.created, created);
  BATON_SAME("bytes", view.bytes, expected.bytes_of(view.name));
  BATON_SAME("paused", view.paused, expected.of_queue.at(view.name).settings.paused);
  std::uint32_t waiting = 0;
  for (const auto& [id, session] : expected.sessions) {
    for (const auto& [line_id, line] : session.lines)
      waiting += line.turn > 0 && line.queue == view.name ? 1 : 0;
  }
  BATON_SAME("waiting lines", view.waiting, waiting);
  return {};
}

Complaint same_session(const Ledger& real, const SessionId& id, const OracleSession& session,
                       const Oracle& expected) {
  const SessionView view = real.resync(id, session.conn_epoch, session.incarnation, GrantNumber());
  BATON_SAME("resync status", view.status.code(), ErrorCode::kOk);
  BATON_SAME("grants since attach", view.grants.value(), session.grants);
  BATON_SAME("credit", view.credit_total, session.credit);
  std::uint64_t numbered = 0;
  for (const auto& [task_id, task] : expected.tasks) {
    numbered += task.state == TaskState::kClaimed && task.session == id && task.number ? 1 : 0;
  }
  BATON_SAME("claims to resync", view.claims.size(), numbered);
  return {};
}

Complaint same_agents(const Ledger& real, const Oracle& expected) {
  const ConsumerPage page = real.list_agents("", "", 100);
  BATON_SAME("agents", page.consumers.size(), expected.agents.size());
  for (const ConsumerInfo& view : page.consumers) {
    if (view.session != expected.agents.at(view.name))
      return complain(view.name, " has another session");
    const OracleSession& session = expected.sessions.at(view.session);
    const bool busy =
        session.standing() == AgentState::kIdle && !expected.claims_of(view.session).empty();
    if (view.agent->state != (busy ? AgentState::kBusy : session.standing()))
      return complain(view.name, " has another state");
    if (view.agent->profile != session.agent ||
        (session.online && view.agent->load != session.load))
      return complain(view.name, " has another profile or load");
  }
  return {};
}

bool is_live(const OracleTask& task) {
  return !task.finished() || (task.kept && task.keeps_payload);
}

Complaint same_live(const Ledger& real, ShardId id, const Oracle& expected) {
  const OracleShard& shard = expected.shards.at(id);
  const LiveOffsets live = real.live(id, Offset(1), Offset(shard.created_hi));
  BATON_SAME("created_hi", live.created_hi.value(), shard.created_hi);
  std::vector<std::uint64_t> offsets;
  std::vector<std::uint64_t> wanted;
  for (const auto& run : live.runs) {
    for (std::uint64_t i = 0; i < run.count; ++i) offsets.push_back(run.first.value() + i);
  }
  for (const auto& [task_id, task] : expected.tasks) {
    if (task_id.shard() == id && is_live(task)) wanted.push_back(task_id.offset().value());
  }
  BATON_SAME("live offsets", offsets, wanted);
  return {};
}

Complaint same_copies(const PlacedShard& placed, const Oracle& expected) {
  const OracleShard& shard = expected.shards.at(placed.view.shard);
  const auto described = [](const std::vector<Copy>& copies) {
    std::string out;
    for (const Copy& c : copies)
      out += *complain(c.id, " ", text(c.store), " ", c.wanted, c.member, c.voter, "; ");
    return out;
  };
  BATON_SAME("copies", described(placed.group.copies), described(shard.copies));
  BATON_SAME("server", placed.server, expected.managers.at(shard.server()).store);
  BATON_SAME("epoch", placed.view.epoch, shard.epoch);
  BATON_SAME("closing", placed.group.closing, shard.closing);
  BATON_SAME("missing from", placed.missing_from.value(), shard.missing_from);
  BATON_SAME("removed", placed.view.removed, shard.removed);
  return {};
}

// Checks that paging through the list returns each kept task exactly once.
Complaint same_list(const Ledger& real, const Oracle& expected) {
  std::vector<TaskId> wanted;
  for (const auto& [id, task] : expected.tasks) {
    if ((!task.finished() || task.kept) && task.options.type == "t1") wanted.push_back(id);
  }
  TaskFilter filter;
  filter.type = "t1";
  std::vector<TaskId> listed;
  TaskPage page;
  do {
    page = real.list_newest("", TaskState::kNone, filter, page.next, 7).value();
    for (const TaskView& view : page.tasks) listed.push_back(view.task);
  } while (!page.next.empty());
  std::sort(listed.begin(), listed.end());
  BATON_SAME("tasks of one type", listed, wanted);
  return {};
}

// Checks the lists by queue and state, in both orders, against the state of each single task.
Complaint same_lists_by_state(const Ledger& real, const Oracle& expected) {
  std::map<std::pair<std::string, TaskState>, std::vector<TaskId>> wanted;
  std::vector<TaskId> retrying;
  std::map<TaskId, std::vector<TaskId>> children;
  std::set<QueueId> named;
  for (const QueueView& queue : real.list_queues("", "", SIZE_MAX).queues) named.insert(queue.id);
  for (const auto& [id, task] : expected.tasks) {
    if (task.options.parent) children.try_emplace(task.options.parent);
    if (task.finished() && !task.kept) continue;
    const TaskView view = real.find(id).value();
    if (view.parent) children[view.parent].push_back(id);
    wanted[{"", TaskState::kNone}].push_back(id);
    wanted[{"", view.state}].push_back(id);
    if (view.retrying) retrying.push_back(id);
    // The name of a removed queue may belong to a new one already.
    if (named.contains(real.queue_of(id))) wanted[{view.queue, view.state}].push_back(id);
  }
  const auto listed = [&](const std::string& queue, TaskState state, bool newest, bool retries,
                          TaskId parent = {}) {
    TaskFilter filter;
    filter.retrying = retries;
    filter.parent = parent;
    std::vector<TaskId> ids;
    TaskPage page;
    do {
      page = newest ? real.list_newest(queue, state, filter, page.next, 50).value()
                    : real.list_tasks(queue, state, filter, page.next, 50);
      for (const TaskView& view : page.tasks) ids.push_back(view.task);
    } while (!page.next.empty());
    if (newest) std::sort(ids.begin(), ids.end());
    return ids;
  };
  for (const auto& [key, ids] : wanted) {
    const auto& [queue, state] = key;
    BATON_SAME("tasks of '" + queue + "' in state " + std::string(to_string(state)),
               listed(queue, state, queue.empty(), false), ids);
  }
  BATON_SAME("retrying tasks", listed("", TaskState::kNone, true, true), retrying);
  for (const auto& [parent, ids] : children)
    BATON_SAME("children of " + to_string(parent),
               listed("", TaskState::kNone, true, false, parent), ids);
  return {};
}

Complaint prefixed(const std::string& where, const Complaint& complaint) {
  return complaint ? Complaint(where + ": " + *complaint) : complaint;
}

}  // namespace

Complaint compare_effects(const Effects& real, const Effects& expected, Rules rules) {
  BATON_SAME("batches", real.batches.size(), expected.batches.size());
  for (std::size_t b = 0; b < real.batches.size(); ++b) {
    const BatchEffects& mine = real.batches[b];
    const BatchEffects& theirs = expected.batches[b];
    BATON_SAME("batch status", mine.status.code(), theirs.status.code());
    BATON_SAME("outcomes", mine.outcomes.size(), theirs.outcomes.size());
    for (std::size_t i = 0; i < mine.outcomes.size(); ++i) {
      if (const Complaint c = same(mine.outcomes[i], theirs.outcomes[i])) {
        return complain("batch ", b, " command ", i, ": ", *c);
      }
    }
  }
  for (std::size_t i = 0; i < std::min(real.grants.size(), expected.grants.size()); ++i) {
    if (const Complaint c = same(real.grants[i], expected.grants[i]))
      return complain("grant ", i, ": ", *c);
  }
  BATON_SAME("grants", real.grants.size(), expected.grants.size());
  if (const Complaint c = same_changes(changes_of(real, rules), changes_of(expected, rules)))
    return c;
  if (const Complaint c = same_lost(real.lost, expected.lost)) return c;
  if (const Complaint c = has_freed(real.freed, expected.freed)) return c;
  BATON_SAME("presence", presence_of(real), presence_of(expected));
  if (real.timeouts != expected.timeouts) return complain("the timeouts differ");
  if (real.wakes != expected.wakes) return complain("the wakes differ");
  return same_rules(real.rules, expected.rules);
}

Complaint compare_state(const Ledger& real, const Oracle& expected) {
  for (const auto& [id, task] : expected.tasks) {
    const Result<TaskView> view = real.find(id);
    if (!view.ok())
      return complain("task ", text(id), " is not found: ", view.status().to_string());
    if (const auto c = prefixed("task " + text(id), same_task(view.value(), id, task, expected)))
      return c;
  }
  for (const TaskId id : expected.workflows) {
    const OracleTask& task = expected.tasks.at(id);
    Complaint c = same_inbox(real.workflow(id, Millis(0)), task, expected);
    if (!c) c = same_verdicts(real, id, task);
    if (c) return prefixed("workflow " + text(id), c);
  }
  std::map<std::string, CatalogItem> catalog;
  for (const CatalogItem& item : real.list_catalog("", SIZE_MAX).items) catalog[item.name] = item;
  if (catalog != expected.catalog) return "the catalog differs";
  for (const auto& [name, told] : expected.positions) {
    BATON_SAME("position of " + name, real.position_of(name, "").position, told.position);
    BATON_SAME("lost of " + name, real.position_of(name, "").lost, told.lost);
  }
  for (const auto& [id, task] : expected.tasks) {
    BATON_SAME("death notice of " + text(id), real.has_death_notice(id),
               task.state == TaskState::kDead && task.is_untold);
  }
  const QueuePage page = real.list_queues("", "", 1000);
  for (const QueueView& view : page.queues) {
    if (const auto c = prefixed("queue " + view.name, same_queue(view, expected))) return c;
    const Result<QueueDetailView> detail = real.find_queue(view.name);
    if (!detail.ok()) return complain("queue ", view.name, " is listed, but not found");
    if (const auto c = prefixed("queue " + view.name, same_detail(detail.value(), expected)))
      return c;
  }
  for (const auto& [id, session] : expected.sessions) {
    if (const auto c =
            prefixed("session " + to_string(id), same_session(real, id, session, expected)))
      return c;
  }
  for (const auto& [id, shard] : expected.shards) {
    if (const auto c = prefixed("shard " + text(id), same_live(real, id, expected))) return c;
  }
  for (const PlacedShard& shard : real.placed_shards()) {
    if (const auto c = prefixed("shard " + text(shard.view.shard), same_copies(shard, expected)))
      return c;
  }
  BATON_SAME("replicas", real.replicas(), expected.replicas);
  BATON_SAME("repair after", real.repair_after().count(), expected.repair_after.count());
  BATON_SAME("finished max", real.finished_max(), expected.finished_max);
  BATON_SAME("finished in all queues", real.finished_kept(), expected.finished_kept());
  for (const ManagerView& view : real.managers()) {
    const OracleManager& manager = expected.managers.at(view.name);
    BATON_SAME("online", view.online, expected.is_online(view.name));
    BATON_SAME("draining", view.draining, manager.draining);
    BATON_SAME("drained", view.drained, expected.is_drained(manager));
    BATON_SAME("zone", view.zone, manager.zone);
  }
  if (const Complaint c = same_agents(real, expected)) return c;
  std::size_t signal_bytes = 0;
  for (const auto& [id, task] : expected.tasks) {
    for (const auto& [name, value] : task.signals) signal_bytes += name.size() + value.size() + 100;
  }
  BATON_SAME("bytes of signals", real.shared_use().signal_bytes, signal_bytes);
  std::size_t message_bytes = 0;
  for (const TaskId id : expected.workflows) {
    const OracleTask& task = expected.tasks.at(id);
    if (task.may_run_again()) message_bytes += task.inbox_bytes() + 100 * task.inbox.size();
  }
  BATON_SAME("bytes of messages", real.shared_use().message_bytes, message_bytes);
  const LedgerTotals totals = real.totals();
  BATON_SAME("sessions", totals.sessions, std::uint64_t{expected.sessions.size()});
  BATON_SAME("superseded", totals.superseded, expected.superseded);
  BATON_SAME("lease time", totals.lease_time.count(), expected.now);
  if (const Complaint c = same_lists_by_state(real, expected)) return c;
  return same_list(real, expected);
}

// ---- invariants ----

Complaint InvariantChecker::check(const Entry& entry, const Effects& effects) {
  for (const Transition& transition : effects.transitions) {
    if (const auto c = check_transition(transition)) return c;
  }
  for (std::size_t b = 0; b < entry.batches.size(); ++b) {
    if (!effects.batches[b].status.ok()) continue;
    for (std::size_t i = 0; i < entry.batches[b].commands.size(); ++i) {
      if (const auto c = hear(entry.batches[b].commands[i], effects.batches[b].outcomes[i]))
        return c;
    }
  }
  for (const Grant& grant : effects.grants) {
    if (const auto c = check_grant(grant)) return c;
  }
  return check_completions(entry, effects);
}

// Checks that each completion was requested in this entry by the holder, with the right token.
Complaint InvariantChecker::check_completions(const Entry& entry, const Effects& effects) {
  std::set<std::tuple<SessionId, TaskId, Token>> asked;
  std::set<std::pair<TaskId, Token>> shown;  // claims that bearers presented
  for (const Batch& batch : entry.batches) {
    for (const Command& command : batch.commands) {
      const auto* c = std::get_if<SessionOperations>(&command);
      if (c == nullptr) continue;
      for (const Operation& op : c->operations) {
        if (op.kind != OperationKind::kAck) continue;
        asked.emplace(c->session, op.task, op.token);
        if (sessions_[c->session].bearer) shown.emplace(op.task, op.token);
      }
    }
  }
  for (const Transition& t : effects.transitions) {
    if (t.cause != Cause::kAck || asked.contains({t.session, t.first, t.token})) continue;
    if (sessions_[t.session].bearer && shown.contains({t.first, t.token})) continue;
    return complain("I5: task ", text(t.first),
                    " was completed, but not by the holder of its claim");
  }
  return {};
}

Complaint InvariantChecker::hear(const Command& command, const Outcome& outcome) {
  if (const auto* c = std::get_if<Tick>(&command))
    now_ms_ += std::min<std::int64_t>(1000, c->elapsed.count());
  if (const auto* c = std::get_if<AttachSession>(&command))
    hear(*c, std::get<AttachOutcome>(outcome));
  if (const auto* c = std::get_if<SessionDemand>(&command))
    hear(*c, std::get<SimpleOutcome>(outcome));
  if (const auto* c = std::get_if<SessionOperations>(&command)) {
    return check_operations(*c, std::get<OperationsOutcome>(outcome));
  }
  return {};
}

void InvariantChecker::hear(const AttachSession& asked, const AttachOutcome& answered) {
  Session& session = sessions_[asked.session];
  if (!answered.status.ok()) return;
  session.bearer |= asked.bearer;
  if (std::exchange(session.unsure, false)) session.answers.clear();
  if (asked.conn_epoch == session.conn_epoch) return;
  session.conn_epoch = asked.conn_epoch;
  session.allowed = 0;
}

void InvariantChecker::hear(const SessionDemand& asked, const SimpleOutcome& answered) {
  Session& session = sessions_[asked.session];
  if (answered.status.ok()) session.allowed = std::max(session.allowed, asked.total);
}

Complaint InvariantChecker::check_transition(const Transition& t) {
  if (t.cause == Cause::kSuperseded) return {};
  for (std::uint32_t i = 0; i < t.count; ++i) {
    const TaskId id(t.first.value() + i);
    Task& task = tasks_[id];
    const bool final = task.state == TaskState::kDone || task.state == TaskState::kCancelled ||
                       task.state == TaskState::kVoid;
    if (final)
      return complain("I6: task ", text(id), " was ", text(task.state), " and is ", text(t.to));
    if (t.cause == Cause::kSignal || t.cause == Cause::kMessage ||
        t.cause == Cause::kCancelRequested)
      continue;
    if (task.state != t.from) {
      return complain("I7: task ", text(id), " leaves ", text(t.from), " but is ",
                      text(task.state));
    }
    const bool of_claim = t.from == TaskState::kClaimed;
    if (of_claim && t.cause == Cause::kExpired && t.token != task.token) {
      return complain("I8: the expiry of task ", text(id), " is of an old token");
    }
    if (of_claim && (t.token != task.token || t.session != task.session)) {
      return complain("I5: the claim of task ", text(id),
                      " was changed by another token or session");
    }
    if (t.cause == Cause::kGranted) {
      if (t.from != TaskState::kReady)
        return complain("I7: task ", text(id), " was granted and not ready");
      if (t.token <= highest_)
        return complain("I3: token ", text(t.token), " is not above all before");
      highest_ = task.token = t.token;
      task.session = t.session;
    }
    task.state = t.to;
  }
  return {};
}

Complaint InvariantChecker::check_grant(const Grant& grant) {
  Task& task = tasks_[grant.task];
  if (grant.token <= task.last_token)
    return complain("I3: an old token granted for ", text(grant.task));
  task.last_token = grant.token;
  const Session& session = sessions_[grant.session];
  if (grant.conn_epoch == session.conn_epoch && grant.number.value() > session.allowed) {
    return complain("credit exceeded: grant ", text(grant.number), " where ", text(session.allowed),
                    " were allowed");
  }
  return {};
}

Complaint InvariantChecker::check_operations(const SessionOperations& asked,
                                             const OperationsOutcome& answered) {
  Session& session = sessions_[asked.session];
  // The session may have been removed, so its outcomes may not be stored until it attaches again.
  if (now_ms_ - session.heard_ms >= 600'000) {
    session.answers.clear();
    session.unsure = true;
  }
  session.heard_ms = now_ms_;
  if (!session.conn_epoch) return {};  // nothing is kept for a session that never attached
  for (const OperationOutcome& outcome : answered.outcomes) {
    const bool is_final = outcome.code != ErrorCode::kUnavailable &&
                          outcome.code != ErrorCode::kRetryLater &&
                          outcome.code != ErrorCode::kDenied && !outcome.finished_unknown;
    if (!is_final) continue;
    const auto [at, is_new] = session.answers.emplace(outcome.seq, outcome.code);
    if (!is_new && !session.unsure && at->second != outcome.code) {
      return complain("I11: operation ", text(outcome.seq), " was answered ", text(at->second),
                      ", now ", text(outcome.code));
    }
    const bool wants_next =
        std::any_of(asked.operations.begin(), asked.operations.end(),
                    [&](const Operation& op) { return op.seq == outcome.seq && op.wants_next; });
    if (is_new && outcome.code == ErrorCode::kOk && wants_next) ++session.allowed;
  }
  return {};
}

}  // namespace baton::center::model
