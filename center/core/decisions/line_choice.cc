#include "center/core/decisions/line_choice.h"

#include <algorithm>

#include "center/core/tasks/routing.h"
#include "center/core/tasks/task_facts.h"
#include "common/base/hashes/hash64.h"
#include "common/base/strategies.h"

namespace baton::center {
namespace {

constexpr std::uint32_t kContendersMax = 1024;  // the rest move up as these are served
constexpr std::uint32_t kLinesLookedAt = 16;    // how far a task searches for a local line
constexpr std::uint64_t kShareMin = 4;          // smaller shares are dealt task by task

// Visits the first `count` lines that can take the task, in order of turn, until `visit` returns
// true.
template <class Visit>
void each_taker(const Tables& tables, const Queue& queue, TaskId task, std::uint32_t count,
                Visit&& visit) {
  const Needs& needs = needs_of(tables, task);
  for (std::uint32_t slot = queue.ring_first; slot != kNoSlot; slot = tables.lines[slot].after) {
    const Session& session = tables.sessions[tables.lines[slot].session];
    if (tables.bars.is_barred(session.manager, task.shard())) continue;
    if (!can_serve(tables, session, needs)) continue;
    if (visit(slot, session) || --count == 0) return;
  }
}

Contender contender_of(const Tables& tables, const Session& session) {
  Hash64 dice;
  dice.add(session.id.hi);
  dice.add(session.id.lo);
  dice.add(tables.counters.grants);
  const auto claims = static_cast<std::uint32_t>(session.claims.size());
  if (const Agent* agent = tables.agents.of(session))
    return {claims, agent->profile.slots, agent->load, hash64(dice.value())};
  const auto unused =
      std::clamp<std::uint64_t>(session.credit - session.grants, 1, kSessionWindowMax);
  return {claims, claims + static_cast<std::uint32_t>(unused), {}, hash64(dice.value())};
}

// Returns a plain consumer's line at the manager that stores the task, which saves a fetch, or
// kNoSlot. The search ends at an agent: its tasks are long, so an even share matters more.
std::uint32_t local_line(const Tables& tables, const Queue& queue, TaskId task) {
  const std::uint32_t home = tables.members.shard(task.shard()).server();
  std::uint32_t local = kNoSlot;
  each_taker(tables, queue, task, kLinesLookedAt, [&](std::uint32_t slot, const Session& session) {
    if (tables.agents.of(session) != nullptr) return true;
    if (session.manager == home) local = slot;
    return local != kNoSlot;
  });
  return local;
}

// Returns the line of a plain consumer without claims, if possible at the manager that stores the
// task. An agent before that line keeps its turn. Returns kNoSlot if all plain consumers have claims.
std::uint32_t idle_line(const Tables& tables, const Queue& queue, TaskId task) {
  const std::uint32_t home = tables.members.shard(task.shard()).server();
  std::uint32_t agent = kNoSlot;
  std::uint32_t chosen = kNoSlot;
  std::uint32_t seen = 0;
  each_taker(tables, queue, task, kContendersMax, [&](std::uint32_t slot, const Session& session) {
    if (++seen > kLinesLookedAt && chosen != kNoSlot) return true;
    if (tables.agents.of(session) != nullptr) {
      if (agent == kNoSlot) agent = slot;
      return seen == 1 || chosen != kNoSlot;
    }
    if (!session.claims.empty()) return false;
    if (chosen == kNoSlot || session.manager == home) chosen = agent == kNoSlot ? slot : agent;
    return agent != kNoSlot || session.manager == home;
  });
  return chosen;
}

// Counts the ready tasks that any plain consumer could take right after this one, including it.
// Returns 0 if a limit, a fairness key or the strategy has a say in each grant.
std::uint64_t count_alike(const Tables& tables, const Queue& queue, TaskId task) {
  const QueueSettings& settings = queue.settings;
  if (settings.strategy != Strategy::kRoundRobin || settings.max_in_flight > 0 ||
      settings.max_rate > 0)
    return 0;
  const Level& level =
      *std::ranges::find(queue.levels, facts_of(tables, task).priority, &Level::priority);
  if (!level.fair.empty()) return 0;
  std::uint64_t count = 0;
  for (const ReadyShard& ready : level.plain.shards) {
    if (ready.shard == task.shard() && ready.asks != Asks::kLabels) count += ready.offsets.size();
  }
  return count;
}

}  // namespace

std::uint32_t choose_line(const Tables& tables, const Queue& queue, TaskId task) {
  const Strategy strategy = queue.settings.strategy;
  if (strategy == Strategy::kRoundRobin) {
    const std::uint32_t preferred = tables.counters.rules >= Rules::k7
                                        ? idle_line(tables, queue, task)
                                        : local_line(tables, queue, task);
    if (preferred != kNoSlot) return preferred;
  }
  const Ranking& ranking = *strategies()[static_cast<std::size_t>(strategy)].ranking;
  std::uint32_t best = kNoSlot;
  std::uint64_t lowest = 0;
  each_taker(tables, queue, task, kContendersMax, [&](std::uint32_t slot, const Session& session) {
    const std::uint64_t rank = ranking.rank(contender_of(tables, session));
    if (best == kNoSlot || rank < lowest) {
      best = slot;
      lowest = rank;
    }
    return lowest == 0;
  });
  return best;
}

std::uint32_t RingLines::choose(TaskId task) {
  const bool goes_on = tasks_left_ > 0 && task.shard() == shard_ && tables_.lines[line_].waiting &&
                       route_of(tables_, task).asks != Asks::kLabels;
  if (!goes_on) {
    const std::uint32_t line = choose_line(tables_, tables_.queues[queue_], task);
    if (line == kNoSlot || tables_.counters.rules < Rules::k5) return line;
    if (turns_left_ == 0 || task.shard() != shard_) begin_round(task);
    --turns_left_;
    line_ = line;
    tasks_left_ = share_;
  }
  --tasks_left_;
  return line_;
}

void RingLines::begin_round(TaskId task) {
  const Queue& queue = tables_.queues[queue_];
  shard_ = task.shard();
  share_ = 1;
  turns_left_ = queue.ring_size;
  const std::uint64_t tasks = count_alike(tables_, queue, task);
  // Before Rules::k7, every task finds the local lines of a short ring, so only they take turns.
  const bool is_short = tables_.counters.rules < Rules::k7 && queue.ring_size <= kLinesLookedAt;
  if (tasks < kShareMin * (is_short ? 1 : queue.ring_size)) return;
  const std::uint32_t home = tables_.members.shard(shard_).server();
  std::uint32_t local = 0;
  for (std::uint32_t slot = queue.ring_first; slot != kNoSlot; slot = tables_.lines[slot].after) {
    const Session& session = tables_.sessions[tables_.lines[slot].session];
    if (tables_.agents.of(session) != nullptr) return;
    if (session.manager == home) ++local;
  }
  if (is_short && local > 0) turns_left_ = local;
  if (tasks >= kShareMin * turns_left_) share_ = tasks / turns_left_;
}

}  // namespace baton::center
