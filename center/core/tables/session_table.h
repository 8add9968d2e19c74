// SessionTable: the sessions of consumers. A session outlives its connections and can change
// managers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/tables/held_claims.h"
#include "center/core/tables/operation_outcomes.h"
#include "common/base/containers/cow.h"
#include "common/base/containers/deadline_heap.h"
#include "common/base/containers/paged_map.h"

namespace baton::center {

struct Session {
  SessionId id;
  std::uint64_t serial = 0;  // order of first attach; breaks ties
  std::string consumer;
  std::string user;  // whose it is; empty until somebody who has logged in attaches to it
  ConnEpoch conn_epoch;
  std::uint32_t manager = 0;  // slot of the manager it is attached through
  Incarnation incarnation;    // that manager's incarnation at the attach
  std::uint64_t credit = 0;   // grants allowed since attach
  std::uint64_t grants = 0;   // grants made since attach; never more than credit
  std::int64_t seen_ms = 0;   // lease time of the last activity
  LineId last_line;           // highest line id in this conn_epoch; missing lower ids have ended
  LineId served_line;         // the line that got the last grant
  std::uint32_t served_count = 0;  // consecutive grants to served_line
  // For a bearer session, since Rules::k7. Its lines end with each request, so the next line of this
  // queue inherits the turn. Otherwise every request would begin with its first queue.
  QueueId served_queue;
  std::vector<std::uint32_t> lines;  // slots, by line id
  std::vector<SessionDemand> poll;   // since Rules::k8: what opened a bearer's last lines
  OperationOutcomes outcomes;
  HeldClaims claims;
  bool bearer = false;  // any bearer session may act on its claims, given task and token
  // Since Rules::k6: it closed its connection when it had no line and no claim. Only lists read it.
  bool has_left = false;
  // Maintained by presence.h.
  bool connected = false;  // the connection has not closed, and its manager has not restarted
  bool consumes = false;   // false for a bearer session that never asked for tasks
  bool present = false;    // the value last reported in Effects::presence
  std::int64_t listed_until_ms = 0;  // lease time; set when the consumer leaves
  // Maintained by agents.h.
  std::uint32_t agent =
      kNoSlot;            // slot in the AgentTable, unless another session has taken its name
  bool of_agent = false;  // it has attached as an agent
  // The claims it may hold. For an agent, the slots that are not kept free; 0 if it gets nothing.
  std::uint32_t window = kSessionWindowMax;

  [[nodiscard]] bool wants_more() const { return grants < credit && claims.size() < window; }
  // A manager without --auth names no user, and is refused nothing.
  [[nodiscard]] bool is_foreign_to(const std::string& other) const {
    return !user.empty() && !other.empty() && user != other;
  }
};

class SessionTable {
 public:
  // New sessions are refused beyond this, which is far more than a cluster has connections for.
  static constexpr std::size_t kSessionsMax = 1U << 18;

  // Returns the session's slot, or kNoSlot.
  [[nodiscard]] std::uint32_t find(const SessionId& id) const {
    const std::uint32_t* slot = by_id_.find(id);
    return slot == nullptr ? kNoSlot : *slot;
  }
  [[nodiscard]] std::size_t size() const { return by_id_.size(); }
  [[nodiscard]] const PagedMap<SessionId, std::uint32_t>& by_id() const { return by_id_; }
  [[nodiscard]] const auto& by_serial() const { return by_serial_; }
  [[nodiscard]] bool full() const { return size() >= kSessionsMax; }

  const Session& operator[](std::uint32_t slot) const { return *sessions_[slot]; }
  // The reference is valid until the next add().
  Session& edit(std::uint32_t slot) { return sessions_[slot].edit(); }
  [[nodiscard]] std::size_t slots() const { return sessions_.size(); }
  [[nodiscard]] bool used(std::uint32_t slot) const {
    return slot < sessions_.size() && static_cast<bool>(sessions_[slot]);
  }

  std::uint32_t add(Session session);
  // REQUIRES: the session has no lines and no claims.
  void remove(std::uint32_t slot);

  // The earliest time each session may be removed. It is updated when it is reached, not on every
  // activity.
  DeadlineHeap& idle() { return idle_; }
  [[nodiscard]] const DeadlineHeap& idle() const { return idle_; }

  void restore(std::uint32_t slot, Session session);
  void finish_restore();
  [[nodiscard]] std::size_t memory_bytes() const;

 private:
  std::vector<Cow<Session>> sessions_;  // by slot; empty ones are free
  std::vector<std::uint32_t> free_;
  PagedMap<SessionId, std::uint32_t> by_id_;
  PagedMap<std::uint64_t, std::uint32_t> by_serial_;
  DeadlineHeap idle_;
};

}  // namespace baton::center
