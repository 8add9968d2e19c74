#include "center/core/decisions/grant_matching.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "center/core/decisions/line_choice.h"
#include "center/core/decisions/task_choice.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_facts.h"
#include "center/core/tasks/transition.h"

namespace baton::center {
namespace {

void grant(Work& work, TaskId task, std::uint32_t line) {
  Tables& tables = work.tables;
  const std::uint32_t session = tables.lines[line].session;
  transition(work, task, TaskState::kClaimed, Cause::kGranted, {.line = line});
  if (!tables.sessions[session].wants_more()) {
    update_waiting(tables, session);
  } else if (!tables.lines[line].task) {
    tables.lines.served(tables.queues, line);
  }
}

// ---- tasks pick lines ----

bool can_match(const Queue& queue) {
  return queue.ring_size > 0 && queue.ready > 0 && queue.is_open();
}

// Grants the queue's ready tasks. Returns false if the budget ran out.
bool match_queue(Work& work, QueueId id) {
  Tables& tables = work.tables;
  if (!can_match(tables.queues[id])) return true;
  RingTasks tasks(tables, id);
  RingLines lines(tables, id);
  while (can_match(tables.queues[id])) {
    const std::optional<TaskId> task = tasks.next();
    if (!task) break;
    const std::uint32_t line = lines.choose(*task);
    if (line == kNoSlot) {
      tasks.skip();
      continue;
    }
    if (!work.spend()) return false;
    grant(work, *task, line);
  }
  return true;
}

// ---- lines pick tasks ----

struct Pick {
  TaskId task;
  std::uint32_t line = kNoSlot;
};

// Returns true if the specific task that a line waits for can be granted to it.
bool may_have(const Tables& tables, std::uint32_t line, TaskId task) {
  if (!tables.members.knows(task)) return false;
  if (!tables.members.is_available(tables.members.shard(task.shard()))) return false;
  if (tables.bars.is_barred(tables.sessions[tables.lines[line].session].manager, task.shard()))
    return false;
  const TaskFacts facts = facts_of(tables, task);
  if (facts.state != TaskState::kReady || facts.queue != tables.lines[line].queue) return false;
  if (!can_serve(tables, tables.sessions[tables.lines[line].session], task)) return false;
  const Queue& queue = tables.queues[facts.queue];
  return queue.is_open() &&
         (facts.fair_key == kNoSlot || queue.is_open_to(tables.fair_keys[facts.fair_key]));
}

std::optional<TaskId> pick_for_line(Tables& tables, std::uint32_t slot) {
  const Line& line = tables.lines[slot];
  if (line.task) return may_have(tables, slot, line.task) ? std::optional(line.task) : std::nullopt;
  const Queue& queue = tables.queues[line.queue];
  if (queue.ready == 0 || !queue.is_open()) return std::nullopt;
  return choose_task(tables, line.queue, tables.sessions[line.session]);
}

// Returns the index of the line to serve next. A line keeps the turn for as many grants as its
// queue's weight.
std::size_t turn_of(const Tables& tables, const Session& session) {
  const std::vector<std::uint32_t>& lines = session.lines;
  const auto next = std::find_if(lines.begin(), lines.end(), [&](std::uint32_t slot) {
    if (tables.lines[slot].id != session.served_line)
      return tables.lines[slot].id > session.served_line;
    return session.served_count < tables.queues[tables.lines[slot].queue].settings.weight;
  });
  return static_cast<std::size_t>(next - lines.begin());
}

// Picks the session's next grant, trying its lines in turn.
std::optional<Pick> pick_for_session(Tables& tables, const Session& session) {
  const std::vector<std::uint32_t>& lines = session.lines;
  const std::size_t start = turn_of(tables, session);
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::uint32_t line = lines[(start + i) % lines.size()];
    if (const auto task = pick_for_line(tables, line)) return Pick{*task, line};
  }
  return std::nullopt;
}

void match_task(Work& work, TaskId task) {
  const auto& by_task = work.tables.lines.by_task();
  const auto found = by_task.find(task);
  if (found == by_task.end()) return;
  for (const std::uint32_t line : found->second) {
    if (!may_have(work.tables, line, task)) continue;
    work.spend();  // never deferred, since there is at most one such grant per line
    grant(work, task, line);
    return;
  }
}

// Called when the budget has run out. Queues jobs that will match the session's queues later.
void remember_session(Work& work, const Session& session) {
  const std::vector<std::uint32_t> lines = session.lines;
  for (const std::uint32_t slot : lines) {
    const Line line = work.tables.lines[slot];
    if (line.task) {
      match_task(work, line.task);
    } else {
      work.tables.jobs.match_queues.insert(line.queue);
    }
  }
}

void match_session(Work& work, std::uint32_t slot) {
  Tables& tables = work.tables;
  if (!tables.sessions.used(slot)) return;
  update_waiting(tables, slot);
  while (tables.sessions[slot].wants_more()) {
    if (work.budget == 0) {
      remember_session(work, tables.sessions[slot]);
      return;
    }
    const auto pick = pick_for_session(tables, tables.sessions[slot]);
    if (!pick) return;
    work.spend();
    grant(work, pick->task, pick->line);
  }
}

// Offers the shard's tasks, queue by queue. Returns the queue to continue at, or an unset id.
QueueId offer_from(Work& work, ShardId shard, QueueId from) {
  const Tables& tables = work.tables;
  for (QueueId id = from; tables.queues.exists(id); id = id.next()) {
    if (!work.spend()) return id;
    const Queue& queue = tables.queues[id];
    if (queue.ring_size == 0 || queue.ready == 0) continue;
    const auto has_ready = [shard](const Level& level) { return level.has_ready_in(shard); };
    if (std::ranges::any_of(queue.levels, has_ready)) work.ready_queues.push_back(id);
  }
  return {};
}

}  // namespace

void update_waiting(Tables& tables, std::uint32_t slot) {
  const Session& session = tables.sessions[slot];
  for (const std::uint32_t line : session.lines) {
    if (session.wants_more()) {
      tables.lines.wait(tables.queues, line);
    } else {
      tables.lines.leave(tables.queues, line);
    }
  }
}

bool grant_to(Work& work, TaskId task, std::uint32_t line) {
  if (!work.tables.lines[line].waiting || !may_have(work.tables, line, task)) return false;
  grant(work, task, line);
  return true;
}

void settle_matches(Work& work) {
  if (work.since(Rules::k8)) std::swap(work.budget, work.grant_budget);
  for (std::size_t i = 0; i < work.wanted_tasks.size(); ++i) match_task(work, work.wanted_tasks[i]);
  for (std::size_t i = 0; i < work.ready_queues.size(); ++i) {
    const QueueId queue = work.ready_queues[i];
    if (!match_queue(work, queue)) work.tables.jobs.match_queues.insert(queue);
  }
  for (std::size_t i = 0; i < work.eager_sessions.size(); ++i)
    match_session(work, work.eager_sessions[i]);
  work.wanted_tasks.clear();
  work.ready_queues.clear();
  work.eager_sessions.clear();
  if (work.since(Rules::k8)) std::swap(work.budget, work.grant_budget);
}

void offer_shard(Work& work, ShardId shard) {
  const auto& by_task = work.tables.lines.by_task();
  const TaskId first(shard, Offset(1));
  for (auto at = by_task.lower_bound(first); at != by_task.end() && at->first.shard() == shard;
       ++at) {
    work.wanted_tasks.push_back(at->first);
  }
  const QueueId next = offer_from(work, shard, QueueId(1));
  if (next) work.tables.jobs.offer_shards[shard] = next;
}

void continue_matches(Work& work) {
  JobTable& jobs = work.tables.jobs;
  std::set<QueueId>& queues = jobs.match_queues;
  const bool is_job = work.since(Rules::k8);  // Earlier levels leave them to settle_matches().
  if (is_job) work.share_budget(queues, [&](QueueId id) { return match_queue(work, id); });
  for (std::uint32_t i = 0; !is_job && i < work.budget && !queues.empty(); ++i)
    work.ready_queues.push_back(queues.extract(queues.begin()).value());
  work.reserve_budget();
  while (!jobs.offer_shards.empty() && work.budget > 0) {
    const auto [shard, from] = *jobs.offer_shards.begin();
    jobs.offer_shards.erase(jobs.offer_shards.begin());
    if (const QueueId next = offer_from(work, shard, from)) jobs.offer_shards[shard] = next;
  }
}

}  // namespace baton::center
