#include "center/core/decisions/migrations.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "center/core/decisions/grant_matching.h"
#include "center/core/decisions/task_claims.h"
#include "center/core/decisions/task_moves.h"
#include "center/core/tasks/migration_records.h"
#include "center/core/tasks/routing.h"
#include "center/core/tasks/transition.h"
#include "common/base/agent_rules.h"

namespace baton::center {
namespace {

// Which tasks the ledger takes from an agent on its own.
struct Relief {
  std::uint32_t priority_max;
  std::uint32_t at_once;
  Millis rest;  // how long a task that has just migrated is left alone
};
constexpr Relief kOverloadRelief{kPriorityDefault, 2, std::chrono::seconds(30)};
constexpr Relief kDrainRelief{kPriorityMax, 16, Millis(0)};
constexpr std::size_t kTargetsPerHeartbeat = 32;

// ---- choosing the target ----

// Returns why no agent could continue the task now, or null.
const char* why_immovable(const Tables& tables, const TaskRow& row) {
  if (tables.queues[row.queue].settings.paused) return "its queue is paused";
  if (is_gone(tables, row)) return "its payload is gone";
  if (!tables.members.is_available(tables.members.shard(row.task.shard())))
    return "the manager that stores its payload is down";
  return nullptr;
}

// Returns the agent's slots that are in use or kept free for other tasks than this one.
std::uint64_t slots_taken(const Tables& tables, const Agent& agent, TaskId task) {
  const Migration* open = tables.migrations.find(task);
  const bool own = open != nullptr && open->reserved_until_ms != 0 && open->target == agent.name;
  return tables.sessions[agent.session].claims.size() + agent.reserved - (own ? 1 : 0);
}

// Returns the session's line for any task of the queue, or kNoSlot.
std::uint32_t line_on(const Tables& tables, const Session& session, QueueId queue) {
  for (const std::uint32_t line : session.lines) {
    if (tables.lines[line].queue == queue && !tables.lines[line].task) return line;
  }
  return kNoSlot;
}

// Returns why the agent cannot take the claimed task, to follow its name in a sentence, or null.
const char* why_unfit(const Tables& tables, const Agent& agent, const TaskRow& row) {
  if (agent.session == row.session) return "runs the task already";
  if (!agent.online) return "is offline";
  if (!agent.takes_tasks())
    return agent.standing() == AgentState::kDraining ? "is draining" : "is overloaded";
  const Session& session = tables.sessions[agent.session];
  if (!session.present) return "has lost its connection";
  if (!can_serve(tables, session, row.task))
    return "does not serve the task's type or lacks one of its labels";
  const bool listens = line_on(tables, session, row.queue) != kNoSlot;
  if (!listens && !session.lines.empty()) return "does not serve the task's queue";
  const bool room = listens && session.grants < session.credit &&
                    slots_taken(tables, agent, row.task) < agent.profile.slots;
  return room ? nullptr : "has no free slot";
}

// Returns up to `count` agents in the order of their names, beginning at `from` and wrapping around.
// If some were left out, sets `from` to the first of those.
std::vector<std::uint32_t> next_agents(const AgentTable& agents, std::string& from,
                                       std::size_t count) {
  std::vector<std::uint32_t> slots;
  for (auto at = agents.by_name().lower_bound(from); slots.size() < agents.used(); ++at) {
    if (at.done()) at = agents.by_name().begin();
    if (slots.size() == count) {
      from = at->first;
      break;
    }
    slots.push_back(at->second);
  }
  return slots;
}

// Returns the first fitting agent with the smallest share of its slots taken, or kNoSlot.
std::uint32_t emptiest_agent(const Tables& tables, const std::vector<std::uint32_t>& agents,
                             const TaskRow& row) {
  std::uint32_t best = kNoSlot;
  std::uint64_t best_taken = 0;
  for (const std::uint32_t slot : agents) {
    const Agent& agent = tables.agents[slot];
    if (why_unfit(tables, agent, row) != nullptr) continue;
    const std::uint64_t taken = slots_taken(tables, agent, row.task);
    if (best != kNoSlot &&
        taken * tables.agents[best].profile.slots >= best_taken * agent.profile.slots)
      continue;
    best = slot;
    best_taken = taken;
  }
  return best;
}

// Returns the target of the open request if it still fits, else the best other agent, else kNoSlot.
std::uint32_t any_target(const Tables& tables, const TaskRow& row) {
  if (const Migration* open = tables.migrations.find(row.task)) {
    const std::uint32_t slot = tables.agents.find(open->target);
    if (slot != kNoSlot && why_unfit(tables, tables.agents[slot], row) == nullptr) return slot;
  }
  std::string from;
  return emptiest_agent(tables, next_agents(tables.agents, from, tables.agents.used()), row);
}

Status cannot_migrate(std::string why) { return {ErrorCode::kConflict, std::move(why)}; }

Result<std::uint32_t> operators_target(const Tables& tables, const TaskRow& row,
                                       const std::string& name) {
  if (const char* why = why_immovable(tables, row))
    return cannot_migrate(std::string("no other agent could start the task now: ") + why);
  if (name.empty()) {
    const std::uint32_t slot = any_target(tables, row);
    if (slot != kNoSlot) return slot;
    return cannot_migrate(
        "no other agent has a free slot and serves the task's queue, type and labels");
  }
  BATON_RETURN_IF_ERROR(validate_agent_name(name));
  const std::uint32_t slot = tables.agents.find(name);
  if (slot == kNoSlot) return cannot_migrate("there is no agent '" + name + "'");
  if (const char* why = why_unfit(tables, tables.agents[slot], row))
    return cannot_migrate("agent '" + name + "' " + why);
  return slot;
}

// ---- choosing the tasks ----

const Relief& relief_of(AgentState standing) {
  return standing == AgentState::kDraining ? kDrainRelief : kOverloadRelief;
}

struct Departures {
  std::vector<std::uint32_t> movable;  // rows that should leave next, in this order
  std::uint32_t under_way = 0;
};

// REQUIRES: the agent is overloaded or draining.
Departures departures_of(const Tables& tables, const Agent& agent) {
  const Relief& relief = relief_of(agent.standing());
  Departures all;
  tables.sessions[agent.session].claims.for_each([&](Token, std::uint32_t slot) {
    const TaskRow& row = tables.rows[slot];
    if (const Migration* open = tables.migrations.find(row.task)) {
      // A program that does not answer must not keep the others from leaving.
      all.under_way += open->reserved_until_ms != 0 ? 1 : 0;
      return;
    }
    const bool rests = row.last_end == LastEnd::kMigrated &&
                       tables.counters.lease_ms < row.claimed_at_ms + relief.rest.count();
    if (row.priority <= relief.priority_max && !rests &&
        tables.checkpoints.find(row.task) != nullptr && why_immovable(tables, row) == nullptr)
      all.movable.push_back(slot);
  });
  std::ranges::sort(all.movable, {}, [&](std::uint32_t slot) {
    return std::pair(tables.rows[slot].priority, tables.rows[slot].token);
  });
  return all;
}

// ---- the two steps ----

void ask_holder(Work& work, TaskId task, std::uint32_t target, bool automatic) {
  const bool is_new = work.tables.migrations.find(task) == nullptr;
  open_migration(work, task, target, automatic);
  if (is_new) transition(work, task, TaskState::kClaimed, Cause::kMigrationAsked);
}

// Grants the task ahead of all others, unless the end of its claim has left it held or ended.
void continue_at(Work& work, TaskId task, std::uint32_t target) {
  Tables& tables = work.tables;
  const TaskFacts facts = facts_of(tables, task);
  if (target == kNoSlot || facts.state != TaskState::kReady) return;
  const std::uint32_t session = tables.agents[target].session;
  update_waiting(tables, session);
  grant_to(work, task, line_on(tables, tables.sessions[session], facts.queue));
}

}  // namespace

Status act_migrate(Work& work, const TaskFacts& facts, const ActOn& command) {
  const Tables& tables = work.tables;
  const bool claimed = facts.state == TaskState::kClaimed;
  // The claim that was meant has ended, perhaps by an earlier copy of this request.
  if (command.token && (!claimed || tables.rows[facts.row].token != command.token)) return {};
  if (!claimed)
    return cannot_migrate("the task is " + std::string(to_string(facts.state)) +
                          ", and only a running task can migrate");
  const TaskRow row = tables.rows[facts.row];
  const Session& holder = tables.sessions[row.session];
  if (!holder.of_agent)
    return cannot_migrate("the task is run by consumer '" + holder.consumer +
                          "', and only an agent can hand a task over");
  BATON_ASSIGN_OR_RETURN(const std::uint32_t target, operators_target(tables, row, command.target));
  if (command.action == TaskAction::kMigrate) {
    work.effects.wakes.push_back({holder.id, holder.incarnation});
    ask_holder(work, row.task, target, false);
  } else {
    if (const Shard* absent = absent_checkpoint_shard(tables, row.task);
        absent != nullptr && !absent->removed)
      return cannot_migrate("the manager that stores the task's last checkpoint is down");
    take_claim_away(work, facts.row);
    continue_at(work, row.task, target);
  }
  return {};
}

void hand_over(Work& work, std::uint32_t slot) {
  const TaskId task = work.tables.rows[slot].task;
  const std::uint32_t target = any_target(work.tables, work.tables.rows[slot]);
  requeue_migrating(work, slot, Cause::kMigrated);
  continue_at(work, task, target);
}

void relieve_agent(Work& work, std::uint32_t agent) {
  Tables& tables = work.tables;
  const AgentState standing = tables.agents[agent].standing();
  if (standing == AgentState::kIdle) return;
  auto [movable, under_way] = departures_of(tables, tables.agents[agent]);
  if (movable.empty()) return;

  const std::vector<std::uint32_t> others =
      next_agents(tables.agents, tables.agents.edit(agent).search_from, kTargetsPerHeartbeat);
  for (const std::uint32_t slot : movable) {
    if (under_way >= relief_of(standing).at_once) return;
    const std::uint32_t target = emptiest_agent(tables, others, tables.rows[slot]);
    if (target == kNoSlot) continue;
    ask_holder(work, tables.rows[slot].task, target, true);
    ++under_way;
  }
}

std::vector<RoomSurvey::Room> RoomSurvey::find_rooms() const {
  std::vector<Room> rooms;
  for (auto at = tables_.agents.by_name().begin(); !at.done(); ++at) {
    const Agent& agent = tables_.agents[at->second];
    const std::size_t claims = tables_.sessions[agent.session].claims.size();
    if (claims < agent.window()) rooms.push_back({at->second, agent.window() - claims});
  }
  return rooms;
}

std::uint32_t RoomSurvey::without_room(const Agent& agent) {
  if (!agent.online || agent.takes_tasks() || steps_ >= kStepsMax) return 0;
  const std::vector<std::uint32_t> movable = departures_of(tables_, agent).movable;
  if (movable.empty()) return 0;
  if (!rooms_) rooms_ = find_rooms();
  std::vector<Room> rooms = *rooms_;
  steps_ += rooms.size() / 16;  // copying is cheaper than comparing
  std::uint32_t count = 0;
  for (const std::uint32_t slot : movable) {
    if (steps_ >= kStepsMax) break;
    const auto room = std::ranges::find_if(rooms, [&](const Room& one) {
      ++steps_;
      return one.free > 0 &&
             why_unfit(tables_, tables_.agents[one.agent], tables_.rows[slot]) == nullptr;
    });
    if (room == rooms.end()) {
      ++count;
    } else {
      --room->free;
    }
  }
  return count;
}

void withdraw_relief(Work& work, const Session& holder) {
  holder.claims.for_each([&](Token, std::uint32_t slot) {
    const TaskId task = work.tables.rows[slot].task;
    const Migration* open = work.tables.migrations.find(task);
    if (open != nullptr && open->automatic) close_migration(work, task);
  });
}

}  // namespace baton::center
