// Migrations: decides which running task goes to which agent, and moves the claim.
//
// A migration has two steps. First the holder is asked, by an operator or by the ledger, and keeps
// its claim. When it has saved a checkpoint and stopped the work, it hands the task over: one command
// ends its claim and grants the next. `slot` is the task's row.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "center/core/tables/work.h"
#include "center/core/tasks/task_facts.h"

namespace baton::center {

// Carries out kMigrate or kMigrateNow. A refusal says why, and changes nothing.
Status act_migrate(Work& work, const TaskFacts& facts, const ActOn& command);

// Ends the claim and grants the task to the target of its migration, or else to another agent with
// room. If there is none, the task waits like any other.
void hand_over(Work& work, std::uint32_t slot);

// Asks an overloaded or draining agent for some of its tasks. The cost does not depend on the number
// of agents. REQUIRES: the agent is online.
void relieve_agent(Work& work, std::uint32_t agent);

// Withdraws the requests of relieve_agent().
void withdraw_relief(Work& work, const Session& holder);

// Answers, for the agents of one query, what relieve_agent() cannot do. It changes nothing.
class RoomSurvey {
 public:
  explicit RoomSurvey(const Tables& tables) : tables_(tables) {}

  // Counts the agent's tasks that would be asked for, but that no free slot is left for. Once the
  // survey has used up its steps, further tasks are not counted.
  std::uint32_t without_room(const Agent& agent);

 private:
  static constexpr std::size_t kStepsMax = std::size_t{1} << 16;  // a few milliseconds
  struct Room {
    std::uint32_t agent = 0;
    std::size_t free = 0;
  };
  [[nodiscard]] std::vector<Room> find_rooms() const;

  const Tables& tables_;
  std::optional<std::vector<Room>> rooms_;  // found on first use
  std::size_t steps_ = 0;
};

}  // namespace baton::center
