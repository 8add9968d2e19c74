// AgentTable: the agents, by name. Each has one session, which is kept for as long as the agent.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "center/core/tables/session_table.h"
#include "center/core/tables/slot_table.h"
#include "common/base/agent_values.h"
#include "common/base/containers/deadline_heap.h"
#include "common/base/containers/paged_map.h"

namespace baton::center {

struct Agent {
  std::string name;                 // empty in a free slot
  std::uint32_t session = kNoSlot;  // slot in the SessionTable
  std::uint64_t serial = 0;         // that of its session; breaks ties
  AgentProfile profile;
  AgentLoad load;             // from its last heartbeat
  std::int64_t heard_ms = 0;  // lease time of its last attach or heartbeat
  bool online = false;
  bool has_left = false;  // it ended in order, so a late heartbeat does not bring it back
  bool drained_by_hand = false;
  bool overloaded_by_hand = false;
  std::uint32_t reserved = 0;  // slots kept free for migrations
  std::string search_from;     // the name at which its next search for targets begins

  [[nodiscard]] bool in_use() const { return !name.empty(); }
  // Returns the state apart from its claims, so kIdle also stands for kBusy.
  [[nodiscard]] AgentState standing() const {
    if (!online) return AgentState::kOffline;
    if (drained_by_hand || load.draining) return AgentState::kDraining;
    return overloaded_by_hand || load.overloaded ? AgentState::kOverloaded : AgentState::kIdle;
  }
  [[nodiscard]] bool takes_tasks() const { return standing() == AgentState::kIdle; }
  // Returns the value for Session::window.
  [[nodiscard]] std::uint32_t window() const {
    return takes_tasks() ? profile.slots - std::min(profile.slots, reserved) : 0;
  }
};

// An open request that the holder of a claim hands its task over.
struct Migration {
  std::string target;
  std::int64_t reserved_until_ms = 0;  // lease time; 0 once the target's slot is not kept free
  bool automatic = false;              // the ledger asked, not an operator
};

class AgentTable : public SlotTable<Agent> {
 public:
  static constexpr std::size_t kAgentsMax = 16'384;
  // How long an agent stays listed after it was last heard, in lease time.
  static constexpr Millis kListedFor = std::chrono::hours(1);

  // Returns the session's agent, or null.
  [[nodiscard]] const Agent* of(const Session& session) const {
    return session.agent == kNoSlot ? nullptr : &(*this)[session.agent];
  }
  // Returns the agent's slot, or kNoSlot.
  [[nodiscard]] std::uint32_t find(const std::string& name) const {
    const std::uint32_t* slot = by_name_.find(name);
    return slot == nullptr ? kNoSlot : *slot;
  }
  [[nodiscard]] const PagedMap<std::string, std::uint32_t>& by_name() const { return by_name_; }
  [[nodiscard]] bool full() const { return used() >= kAgentsMax; }

  // REQUIRES: no agent has this name.
  std::uint32_t add(Agent agent) {
    const std::uint32_t slot = SlotTable::add(std::move(agent));
    by_name_.insert((*this)[slot].name, slot);
    update_deadline(slot);
    return slot;
  }
  void remove(std::uint32_t slot) {
    by_name_.erase((*this)[slot].name);
    deadlines_.erase(slot);
    SlotTable::remove(slot);
  }

  // When each agent goes offline or, if it is offline already, is forgotten.
  [[nodiscard]] const DeadlineHeap& deadlines() const { return deadlines_; }
  void update_deadline(std::uint32_t slot) {
    const Agent& agent = (*this)[slot];
    deadlines_.set(slot, agent.heard_ms + (agent.online ? kAgentLease : kListedFor).count(),
                   agent.serial);
  }

  [[nodiscard]] std::size_t memory_bytes() const {
    return SlotTable::memory_bytes() + by_name_.memory_bytes() + deadlines_.memory_bytes();
  }

 private:
  PagedMap<std::string, std::uint32_t> by_name_;
  DeadlineHeap deadlines_;
};

}  // namespace baton::center
