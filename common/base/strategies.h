// Strategies: how the ledger chooses among the waiting consumers that could all take a task.
//
// They are in common/base because the command line and REST take their names from the same table.
// To add one, write a class in strategies.cc and append it to the table there.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "common/base/agent_values.h"

namespace baton {

// What a strategy knows about a consumer that could take the task.
struct Contender {
  std::uint32_t claims = 0;  // Counted by the ledger, so it includes the latest grant.
  std::uint32_t slots = 1;   // For a plain consumer, its claims plus its unused credit. Never 0.
  AgentLoad load{};          // From the last heartbeat. All zero for a plain consumer.
  std::uint64_t dice = 0;    // Looks random and changes with each grant, but repeats in a replay.
};

class Ranking {
 public:
  // The contender with the lowest rank gets the task. Among equals, it is the one that has waited
  // longest. The rank must depend on nothing but `contender`, or a replay would decide differently.
  [[nodiscard]] virtual std::uint64_t rank(const Contender& contender) const = 0;

 protected:
  ~Ranking() = default;
};

struct NamedStrategy {
  std::string_view name;
  const Ranking* ranking;
};

// Returns all strategies. A value of Strategy is a position in this list.
std::span<const NamedStrategy> strategies();

// Returns what the spellings least-load, LEAST_LOAD and LeastLoad have in common.
std::string plain_strategy_name(std::string_view typed);

}  // namespace baton
