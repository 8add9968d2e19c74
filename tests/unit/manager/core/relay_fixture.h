// What the tests of SessionRelay share.
#pragma once

#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "manager/core/session_relay.h"
#include "tests/support/catch.h"

namespace baton::manager::session_relay_test {

inline const SessionId kSession(Uuid{5, 5});
inline constexpr ConnectionId kConnection = 70;

// A relay with one client. The test plays the center.
class RelayTest {
 public:
  SessionRelay relay;

  RelayTest() { relay.channel_up(); }

  // Returns the new effects of one kind and drops the others.
  template <class Effect>
  std::vector<Effect> take() {
    std::vector<Effect> found;
    for (RelayEffect& effect : relay.take_effects()) {
      if (auto* value = std::get_if<Effect>(&effect)) found.push_back(*value);
    }
    return found;
  }
  template <class Command>
  std::vector<std::pair<CommandId, Command>> sent() {
    std::vector<std::pair<CommandId, Command>> found;
    for (const CommandId id : relay.take_unsent()) {
      if (const auto* value = std::get_if<Command>(&relay.command(id)))
        found.emplace_back(id, *value);
    }
    return found;
  }

  void attach(std::uint64_t conn_epoch = 1, ConnectionId connection = kConnection) {
    relay.attach(connection, 1, AttachSession{kSession, ConnEpoch(conn_epoch), {}, "test"});
    const auto commands = sent<AttachSession>();
    REQUIRE(commands.size() == 1);
    relay.attach_answered(commands[0].first, {Status(), ConnEpoch(conn_epoch), {}});
    REQUIRE(take<TellAttached>().at(0).outcome.status.ok());
  }
  void demand(std::uint32_t line, std::uint64_t total, std::uint64_t request = 2) {
    SessionDemand command;
    command.line = LineId(line);
    command.queue = "mail";
    command.lease = Millis(30'000);
    command.total = total;
    relay.demand(kConnection, request, command);
  }
  Grant grant(std::uint64_t number, std::uint32_t line = 1) const {
    return {kSession,
            Incarnation(),
            ConnEpoch(1),
            GrantNumber(number),
            LineId(line),
            TaskId(ShardId(1), Offset(number)),
            Token(100 + number),
            1,
            Millis(30'000)};
  }
  void give(std::uint64_t number, std::uint32_t line = 1) {
    const Grant value = grant(number, line);
    relay.granted({&value, 1});
  }
  void resync(std::uint64_t grants, std::vector<Grant> claims, Status status = {}) {
    relay.resynced({{kSession, status, ConnEpoch(1), GrantNumber(grants), std::move(claims)}});
  }
};

inline std::vector<Operation> one_ack(std::uint64_t seq) {
  Operation operation;
  operation.seq = OpSeq(seq);
  operation.task = TaskId(ShardId(1), Offset(seq));
  operation.token = Token(100 + seq);
  return {operation};
}

inline std::vector<Operation> one_ack_and_next(std::uint64_t seq) {
  std::vector<Operation> operations = one_ack(seq);
  operations[0].wants_next = true;
  return operations;
}

}  // namespace baton::manager::session_relay_test
