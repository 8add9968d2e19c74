// The values that describe an agent, shared by the client library, the managers and the ledger.
// wire_agent.h converts them. The numbers of the enums match proto/broker.proto.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton {

inline constexpr Millis kAgentHeartbeatEvery{2000};
inline constexpr Millis kAgentLease{6000};

// What an agent can run.
struct AgentProfile {
  std::uint32_t slots = 1;
  std::vector<std::string> types{};  // ASCII case is ignored; "" means tasks without a type.
  std::vector<std::string> labels{};

  friend bool operator==(const AgentProfile&, const AgentProfile&) = default;
};

// What an agent reports with every heartbeat.
struct AgentLoad {
  std::uint32_t cpu_percent = 0;
  std::uint32_t memory_percent = 0;
  std::uint32_t running = 0;
  std::uint32_t free_slots = 0;
  bool overloaded = false;  // It is over its own thresholds.
  bool draining = false;    // It is about to stop.

  friend bool operator==(const AgentLoad&, const AgentLoad&) = default;
};

// Everything that the ledger currently wants of an agent. Replaces earlier orders.
struct AgentOrders {
  bool draining = false;    // An operator has drained it.
  bool overloaded = false;  // An operator has marked it as overloaded.
  std::vector<Token> hand_over{};

  friend bool operator==(const AgentOrders&, const AgentOrders&) = default;
};

enum class AgentState : std::uint8_t {
  kIdle = 1,
  kBusy = 2,
  kOverloaded = 3,
  kDraining = 4,
  kOffline = 5
};

struct AgentInfo {
  AgentState state = AgentState::kOffline;
  AgentProfile profile{};
  AgentLoad load{};
  std::uint32_t without_room = 0;  // Tasks that would migrate if another agent had a free slot.
};

enum class AgentAction : std::uint8_t { kDrain = 1, kOverload = 2, kRecover = 3 };

}  // namespace baton
