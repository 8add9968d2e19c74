// AgentWorld: a ledger with one manager and agents "w1", "w2", ... on queue "q".
#pragma once

#include <string>
#include <vector>

#include "tests/unit/center/ledger_driver.h"

namespace baton::center::test {

struct AgentWorld : LedgerDriver {
  using LedgerDriver::LedgerDriver;

  TestManager m = manager(1);
  std::uint64_t seq = 0;

  static std::string name_of(std::uint64_t n) { return "w" + std::to_string(n); }
  static AttachSession attach_of(std::uint64_t n, std::uint32_t slots = 4) {
    return {session_of(n), ConnEpoch(1), {}, name_of(n), false, AgentProfile{slots, {""}}};
  }
  Status join(const AttachSession& attach, const std::string& queue = "q") {
    BATON_RETURN_IF_ERROR(ask<AttachOutcome>(m.incarnation, attach).status);
    return tell(
        m.incarnation,
        SessionDemand{attach.session, attach.conn_epoch, LineId(1), queue, Millis(0), 1000, {}});
  }
  void join(std::uint64_t n, std::uint32_t slots = 4) { REQUIRE(join(attach_of(n, slots)).ok()); }

  ConsumerInfo agent(std::uint64_t n) {
    return ledger().list_agents(name_of(n), "", 9).consumers.at(0);
  }
  AgentState agent_state(std::uint64_t n) { return agent(n).agent.value().state; }
  Status order(std::uint64_t n, AgentAction action) {
    return tell(Incarnation(), SetAgent{name_of(n), action});
  }

  AgentOrders beat(std::uint64_t n, AgentLoad load = {}) {
    SessionHeartbeat heartbeat{session_of(n), {}, load};
    for (const client::HeldTask& held : agent(n).held)
      heartbeat.tokens.push_back(view(held.task).token);
    return ask<HeartbeatOutcome>(m.incarnation, heartbeat).orders.value();
  }
  // Lets time pass while these agents send heartbeats.
  void live(int seconds, const std::vector<std::uint64_t>& agents) {
    for (int i = 0; i < seconds; ++i) {
      tick(Millis(1000));
      for (const std::uint64_t n : agents) beat(n);
    }
  }

  ErrorCode act_as_holder(OperationKind kind, const Grant& claim) {
    Operation one = operation(++seq, kind, claim);
    one.checkpoint = kind == OperationKind::kSave;
    if (one.checkpoint) one.result = {m.shard, Lsn(seq), 8};
    return operate(m, claim.session.hi, one).code;
  }
  // Adds a task that an agent gets at once, and saves a checkpoint of it.
  Grant run(std::uint32_t priority = 5) {
    add(m, {.priority = priority});
    Grant claim = grants().at(0);
    REQUIRE(act_as_holder(OperationKind::kSave, claim) == ErrorCode::kOk);
    return claim;
  }
  Status migrate(TaskId task, const std::string& to = "", TaskAction how = TaskAction::kMigrate,
                 Token token = {}) {
    return ask<ActOutcome>(Incarnation(), ActOn{how, {task}, "", to, token}).items.at(0).status;
  }

  // Returns the presence events of the last entry, such as "w1 up;".
  [[nodiscard]] std::string news() const {
    std::string text;
    for (const Presence& one : effects().presence)
      text += one.consumer + " " + std::string(cause_of(one)) + ";";
    return text;
  }
};

}  // namespace baton::center::test
