#include "center/core/tasks/routing.h"

#include <algorithm>

#include "center/core/tasks/task_facts.h"

namespace baton::center {
namespace {

// Adds what an agent, or a plain consumer if that is null, can serve. Returns true if that is news.
bool widen(Reach& reach, const Tables& tables, const Queue& queue, const Agent* agent) {
  if (agent == nullptr) {
    const bool grew = !reach.typed;
    reach.bare = reach.typed = true;
    return grew;
  }
  const NeedsTable& all = tables.titles.needs();
  bool grew = !reach.bare && all[NeedsTable::kNone].are_met_by(agent->profile);
  if (grew) reach.bare = true;
  for (const std::uint32_t needs : all.met_by(agent->profile)) {
    const auto at = std::ranges::lower_bound(reach.needs, needs);
    if (at != reach.needs.end() && *at == needs) continue;
    const auto has = [needs](const Level& level) { return level.by_needs.has(needs); };
    if (std::ranges::none_of(queue.levels, has)) continue;
    reach.needs.insert(at, needs);
    grew = true;
  }
  return grew;
}

// Returns true only if all ready tasks of the level are within reach.
bool covers(const Reach& reach, const Level& level) {
  if (!reach.bare && level.shelf(Asks::kNothing).ready > 0) return false;
  if (reach.typed && level.shelf(Asks::kLabels).ready == 0) return true;
  const NeedsIndex& index = level.by_needs;
  for (auto needs = index.next_needs(0); needs != kNoSlot; needs = index.next_needs(needs + 1)) {
    if (!std::ranges::binary_search(reach.needs, needs)) return false;
  }
  return true;
}

}  // namespace

bool can_serve(const Tables& tables, const Session& session, const Needs& needs) {
  const Agent* agent = tables.agents.of(session);
  return agent == nullptr ? needs.labels.empty() : needs.are_met_by(agent->profile);
}

bool can_serve(const Tables& tables, const Session& session, TaskId task) {
  return can_serve(tables, session, needs_of(tables, task));
}

const Needs& needs_of(const Tables& tables, TaskId task) {
  return tables.titles.needs()[route_of(tables, task).needs];
}

Route route_of(const Tables& tables, TaskId task) {
  if (tables.titles.empty()) return {};
  const std::uint32_t needs = shared_options_of(tables, task).needs;
  if (needs == NeedsTable::kNone) return {};
  return {tables.titles.needs()[needs].labels.empty() ? Asks::kType : Asks::kLabels, needs};
}

bool Reach::has_task_in(const Level& level) const {
  return (bare && level.shelf(Asks::kNothing).ready > 0) ||
         (typed && level.shelf(Asks::kType).ready > 0) ||
         std::ranges::any_of(needs, [&](std::uint32_t one) { return level.by_needs.has(one); });
}

Reach reach_of(const Tables& tables, const Queue& queue, const Session& session) {
  Reach reach;
  widen(reach, tables, queue, tables.agents.of(session));
  return reach;
}

Reach reach_of_ring(const Tables& tables, const Queue& queue, bool whole) {
  if (tables.agents.used() == 0) return {.bare = true, .typed = true};
  Reach reach;
  const auto is_covered = [&reach](const Level& level) { return covers(reach, level); };
  const Agent* last = nullptr;
  for (std::uint32_t slot = queue.ring_first; slot != kNoSlot; slot = tables.lines[slot].after) {
    const Agent* agent = tables.agents.of(tables.sessions[tables.lines[slot].session]);
    if (agent != nullptr && last != nullptr && agent->profile == last->profile) continue;
    last = agent;
    const bool grew = widen(reach, tables, queue, agent);
    if (grew && !whole && std::ranges::all_of(queue.levels, is_covered)) break;
  }
  return reach;
}

}  // namespace baton::center
