// The oracle's matching of tasks and lines.
#include <algorithm>
#include <tuple>

#include "tests/model/ledger/oracle.h"

namespace baton::center::model {

bool Oracle::wants_more(const SessionId& id) const {
  const OracleSession& session = sessions.at(id);
  const auto claims = std::count_if(claimed_.begin(), claimed_.end(),
                                    [&](TaskId task) { return tasks.at(task).session == id; });
  return session.grants < session.credit && claims < 1024 && !agent_is_full(id);
}

void Oracle::update_waiting(const SessionId& id) {
  const bool waits = wants_more(id);
  for (auto& [line_id, line] : sessions[id].lines) {
    if (!waits) line.turn = 0;
    if (waits && line.turn == 0) line.turn = ++turn_;
  }
}

// Returns the lines that wait for any task of the queue, or just for `only`, in order of turn.
Oracle::Ring Oracle::ring(const std::string& queue, TaskId only) const {
  std::map<std::uint64_t, std::pair<SessionId, LineId>> by_turn;
  for (const auto& [id, session] : sessions) {
    for (const auto& [line_id, line] : session.lines) {
      if (line.turn > 0 && line.queue == queue && line.task == only)
        by_turn[line.turn] = {id, line_id};
    }
  }
  Ring ring;
  for (const auto& [turn, line] : by_turn) ring.push_back(line);
  return ring;
}

bool Oracle::may_have(const std::string& manager, TaskId task) const {
  const auto bar = bars_.find({manager, task.shard()});
  return available(shards.at(task.shard())) && (bar == bars_.end() || bar->second.over);
}

void Oracle::offer(TaskId id) {
  wanted_.push_back(id);
  offered_.push_back(tasks[id].queue);
}

void Oracle::settle() {
  for (const TaskId task : wanted_) match_task(task);
  for (const std::string& queue : offered_) match_queue(queue);
  for (const SessionId& session : std::vector<SessionId>(eager_)) match_session(session);
  wanted_.clear();
  offered_.clear();
  eager_.clear();
}

void Oracle::grant(TaskId id, const SessionId& session_id, LineId line_id) {
  OracleSession& session = sessions[session_id];
  OracleLine& line = session.lines[line_id];
  OracleTask& task = tasks[id];
  std::int64_t lease = line.lease == 0 ? queue_of(task).settings.lease.count() : line.lease;
  if (line.lease == 0 && session.agent) lease = 6000;
  const std::int64_t attempt = task.options.attempt_timeout.count();
  if (attempt != 0) lease = std::min(lease, std::max<std::int64_t>(3000, attempt));
  if (task.total_at != 0 && !task.soft_total)
    lease = std::min(lease, std::max<std::int64_t>(3000, task.total_at - now));
  if (attempt != 0 && session.bearer) lease = std::min(lease, attempt);
  had_turn(task);
  task.started = false;
  task.save_number = 0;
  for (const TaskId child : children_of(id)) tasks[child].parent_can_know = tasks[child].finished();
  task.token = Token((std::uint64_t{generation} << 52) | ++counter_);
  task.session = session_id;
  task.number = GrantNumber(++session.grants);
  task.line = line_id;
  task.lease = lease;
  task.claimed_at = now;
  task.claimed_real = real;
  task.deadline = 0;
  task.granted_attempt = ++task.attempt;
  extend(task, now + lease);
  move(id, TaskState::kClaimed, Cause::kGranted, task.token, session_id);
  pass_levels(task);
  Grant grant;
  grant.session = session_id;
  grant.manager = session.incarnation;
  grant.conn_epoch = session.conn_epoch;
  grant.number = task.number;
  grant.line = line_id;
  grant.task = id;
  grant.token = task.token;
  grant.attempt = task.attempt;
  grant.lease = Millis(lease);
  grant.expiries = task.expiries;
  if (since(Rules::k7)) grant.failures = task.failures;
  if (since(Rules::k8) && session.bearer) {
    grant.attempt_limit = of_queue.at(task.queue).settings.max_attempts;
    for (const std::uint32_t own : {task.options.max_total_attempts, task.options.max_attempts})
      if (own != 0) grant.attempt_limit = own;
  }
  grant.time_limit = Millis(time_limit(task));
  grant.signals = task.signal_list();
  grant.has_steps = task.has_steps;
  grant.checkpoint_pieces = static_cast<std::uint32_t>(task.pieces.size());
  grant.percent = task.percent;
  grant.progress = task.progress;
  if (task.checkpoint) {
    grant.checkpoint = task.checkpoint;
    grant.checkpoint_token = task.checkpoint_token;
  }
  effects_.grants.push_back(grant);
  session.served_in_a_row = session.served == line_id ? session.served_in_a_row + 1 : 1;
  session.served = line_id;
  if (session.bearer && since(Rules::k7)) session.served_queue = intern(task.queue);
  if (!wants_more(session_id)) {
    update_waiting(session_id);
  } else if (!line.task && !has(Mistake::kNoTurns)) {
    line.turn = ++turn_;
  }
}

// ---- tasks look for lines ----

void Oracle::match_task(TaskId id) {
  const OracleTask& task = tasks[id];
  if (task.state != TaskState::kReady) return;
  if ((!is_open(task.queue) && !has(Mistake::kPauseLeaks)) || key_is_full(task)) return;
  for (const auto& [session, line] : ring(task.queue, id)) {
    if (!may_have(sessions[session].manager, id) || !can_serve(session, id)) continue;
    grant(id, session, line);
    return;
  }
}

bool Oracle::is_in_short_backlog(TaskId id) const {
  return since(Rules::k7) && of_queue.at(tasks.at(id).queue).ready() < 10'000;
}

std::vector<TaskId> Oracle::oldest_first(const std::set<TaskId>& ready) const {
  std::map<std::tuple<std::uint64_t, TaskId>, TaskId> sorted;
  const bool exact = !ready.empty() && is_in_short_backlog(*ready.begin());
  for (const TaskId id : ready)
    sorted[{exact ? tasks.at(id).exact_order : tasks.at(id).order, id}] = id;
  std::vector<TaskId> order;
  for (const auto& [place, id] : sorted) order.push_back(id);
  return order;
}

void Oracle::match_queue(const std::string& queue) {
  std::vector<SessionId> takers;
  for (const auto& [session, line] : ring(queue)) takers.push_back(session);
  Round round;
  const auto match_one = [&] {
    if (!is_open(queue) || ring(queue).empty()) return false;
    for (OracleLevel* level : levels_in_order(queue, takers)) {
      for (const OracleLane* lane : lanes_in_order(queue, *level)) {
        if (match_lane(queue, *lane, round)) return true;
      }
    }
    return false;
  };
  while (match_one()) {
  }
}

std::vector<std::size_t> Oracle::shares_from(TaskId first) {
  const OracleTask& task = tasks[first];
  const QueueSettings& settings = queue_of(task).settings;
  OracleLevel& level = queue_of(task).levels[task.priority];
  const Ring lines = ring(task.queue);
  bool plain = settings.strategy == Strategy::kRoundRobin && settings.max_in_flight == 0 &&
               settings.max_rate == 0 && !level.is_shared() && since(Rules::k5) &&
               !has(Mistake::kNoRuns);
  std::size_t local = 0;
  for (const auto& [session, line] : lines) {
    if (sessions[session].agent) plain = false;
    if (sessions[session].manager == shards[first.shard()].server() && !since(Rules::k7)) ++local;
  }
  std::size_t alike = 0;
  for (const TaskId id : level.lanes[""].tasks) {
    if (plain && id.shard() == first.shard() && tasks[id].options.labels.empty()) ++alike;
  }
  const std::size_t turns = alike >= 4 && local > 0 && lines.size() <= 16 ? local : lines.size();
  return std::vector<std::size_t>(turns, alike / turns >= 4 ? alike / turns : 1);
}

// Grants the lane's oldest task that some line may take.
bool Oracle::match_lane(const std::string& queue, const OracleLane& lane, Round& round) {
  for (const TaskId id : oldest_first(lane.tasks)) {
    Ring may;
    for (const auto& line : ring(queue)) {
      if (may_have(sessions[line.first].manager, id) && can_serve(line.first, id))
        may.push_back(line);
    }
    if (may.empty()) continue;
    if (id.shard() != round.shard) round = {id.shard()};
    if (round.owed == 0 || std::ranges::count(may, round.line) == 0) {
      if (round.shares.empty()) round.shares = shares_from(id);
      round.line = by_strategy(id, may);
      round.owed = round.shares.back();
      round.shares.pop_back();
    }
    --round.owed;
    grant(id, round.line.first, round.line.second);
    return true;
  }
  return false;
}

// ---- lines look for tasks ----

std::optional<TaskId> Oracle::pick(const SessionId& session, const OracleLine& line) {
  const std::string& manager = sessions[session].manager;
  if (line.task) {
    const auto task = tasks.find(line.task);
    const bool ready = task != tasks.end() && task->second.state == TaskState::kReady &&
                       task->second.queue == line.queue && !key_is_full(task->second) &&
                       can_serve(session, line.task);
    const bool open = is_open(line.queue) || has(Mistake::kPauseLeaks);
    return ready && open && may_have(manager, line.task) ? std::optional(line.task) : std::nullopt;
  }
  if (!is_open(line.queue)) return std::nullopt;
  for (OracleLevel* level : levels_in_order(line.queue, {session})) {
    for (OracleLane* lane : lanes_in_order(line.queue, *level)) {
      if (const auto task = pick_from(*lane, session)) return task;
    }
  }
  return std::nullopt;
}

// Picks the oldest task that the session may take, or its oldest local one if that may overtake.
std::optional<TaskId> Oracle::pick_from(OracleLane& lane, const SessionId& session) {
  const std::string& manager = sessions[session].manager;
  std::vector<TaskId> waiting = oldest_first(lane.tasks);
  std::erase_if(waiting,
                [&](TaskId id) { return !may_have(manager, id) || !can_serve(session, id); });
  if (waiting.empty()) return std::nullopt;
  const TaskId oldest = waiting.front();
  const auto own = std::find_if(waiting.begin(), waiting.end(),
                                [&](TaskId id) { return shards[id.shard()].server() == manager; });
  const bool overtakes =
      own != waiting.end() && own->shard() != oldest.shard() && !is_in_short_backlog(oldest);
  if (lane.overtaken == 0 || has(Mistake::kNoPayback)) lane.repaying = false;
  if (lane.overtaken == 1024 && since(Rules::k5)) lane.repaying = true;
  if (overtakes && lane.overtaken < 1024 && !lane.repaying && !has(Mistake::kNoLocality)) {
    ++lane.overtaken;
    return *own;
  }
  if (lane.overtaken > 0) --lane.overtaken;
  return oldest;
}

// Returns the session's lines in order of turn.
std::vector<LineId> Oracle::turns_of(const OracleSession& session) const {
  std::vector<LineId> before;
  std::vector<LineId> after;
  for (const auto& [id, line] : session.lines) {
    const auto queue = of_queue.find(line.queue);
    const std::uint32_t weight = queue == of_queue.end() || has(Mistake::kNoShareOfLines)
                                     ? 1
                                     : queue->second.settings.weight;
    const bool again = id == session.served && session.served_in_a_row < weight;
    (id > session.served || again ? after : before).push_back(id);
  }
  after.insert(after.end(), before.begin(), before.end());
  return after;
}

void Oracle::match_session(const SessionId& id) {
  if (!sessions.contains(id)) return;
  update_waiting(id);
  while (wants_more(id)) {
    OracleSession& session = sessions[id];
    bool granted = false;
    for (const LineId line : turns_of(session)) {
      const auto task = pick(id, session.lines[line]);
      if (!task) continue;
      grant(*task, id, line);
      granted = true;
      break;
    }
    if (!granted) return;
  }
}

}  // namespace baton::center::model
