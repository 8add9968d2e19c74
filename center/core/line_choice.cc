#include "center/core/line_choice.h"

#include <algorithm>

#include "center/core/routing.h"
#include "common/base/hash64.h"
#include "common/base/strategies.h"

namespace baton::center {
namespace {

constexpr std::uint32_t kContendersMax = 1024;  // the rest move up as these are served
constexpr std::uint32_t kLinesLookedAt = 16;    // how far a task searches for a local line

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
  const std::uint32_t home = tables.members.shard(task.shard()).manager;
  std::uint32_t local = kNoSlot;
  each_taker(tables, queue, task, kLinesLookedAt, [&](std::uint32_t slot, const Session& session) {
    if (tables.agents.of(session) != nullptr) return true;
    if (session.manager == home) local = slot;
    return local != kNoSlot;
  });
  return local;
}

}  // namespace

std::uint32_t choose_line(const Tables& tables, const Queue& queue, TaskId task) {
  const Strategy strategy = queue.settings.strategy;
  if (strategy == Strategy::kRoundRobin) {
    if (const std::uint32_t local = local_line(tables, queue, task); local != kNoSlot) return local;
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

}  // namespace baton::center
