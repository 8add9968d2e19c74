// SessionRelay while its channel to the center is lost, and afterwards.

#include "tests/unit/manager/core/relay_fixture.h"

namespace baton::manager::session_relay_test {
namespace {

TEST_CASE_METHOD(
    RelayTest, "everything unanswered is sent again in the old order after the channel was lost") {
  attach();
  demand(1, 4);
  relay.operations(kConnection, 5, OpSeq(), one_ack(1));
  relay.operations(kConnection, 6, OpSeq(), one_ack(2));
  const auto first = sent<SessionOperations>();
  REQUIRE(first.size() == 2);
  relay.operations_answered(first[0].first, {{OpSeq(1), ErrorCode::kOk, "", false}});
  REQUIRE(take<TellOperationsDone>().size() == 1);

  relay.channel_down();
  relay.operations(kConnection, 7, OpSeq(), one_ack(3));
  CHECK(relay.take_unsent().empty());
  relay.channel_up();

  std::vector<std::uint64_t> seqs;
  std::size_t demands = 0;
  for (const CommandId id : relay.take_unsent()) {
    if (const auto* operations = std::get_if<SessionOperations>(&relay.command(id))) {
      seqs.push_back(operations->operations.at(0).seq.value());
    }
    if (std::holds_alternative<SessionDemand>(relay.command(id))) ++demands;
  }
  CHECK(seqs == std::vector<std::uint64_t>{2, 3});
  CHECK(demands == 1);
}

TEST_CASE_METHOD(RelayTest, "without the center heartbeats, attaches and new lines fail at once") {
  attach();
  demand(1, 4);
  relay.heartbeat(kConnection, 8, {Token(1)});
  sent<SessionHeartbeat>();

  relay.channel_down();
  CHECK(take<TellHeartbeatDone>().at(0).outcome.status.code() == ErrorCode::kUnavailable);
  relay.heartbeat(kConnection, 9, {Token(1)});
  CHECK(take<TellHeartbeatDone>().at(0).request == 9);
  relay.attach(71, 10, AttachSession{SessionId(Uuid{6, 6}), ConnEpoch(1), {}, ""});
  CHECK(take<TellAttached>().at(0).outcome.status.code() == ErrorCode::kUnavailable);
  demand(2, 8, 12);
  CHECK(take<TellError>().at(0).request == 12);
  demand(1, 8);  // Raising the credit of an open line does not fail.
  CHECK(take<TellError>().empty());
  relay.channel_up();
  CHECK(sent<SessionDemand>().at(0).second.total == 8);
}

TEST_CASE_METHOD(RelayTest,
                 "an attach in flight fails with the channel and the connection may try again") {
  relay.attach(kConnection, 1, AttachSession{kSession, ConnEpoch(1), {}, ""});
  sent<AttachSession>();
  relay.channel_down();
  CHECK(take<TellAttached>().at(0).outcome.status.code() == ErrorCode::kUnavailable);
  relay.channel_up();
  relay.attach(kConnection, 2, AttachSession{kSession, ConnEpoch(2), {}, ""});
  CHECK(sent<AttachSession>().size() == 1);
}

TEST_CASE_METHOD(RelayTest,
                 "after a reconnect lost grants are delivered and numbers without a claim die") {
  attach();
  demand(1, 8);
  give(1);
  take<Deliver>();
  relay.channel_down();
  relay.channel_up();
  const auto items = relay.resync_items();
  REQUIRE(items.size() == 1);
  CHECK(items[0].last_number == GrantNumber(1));
  CHECK(items[0].credit_total == 8);

  resync(5, {grant(3)});

  const auto effects = relay.take_effects();
  REQUIRE(effects.size() == 3);
  CHECK(std::get<TellDied>(effects[0]).numbers == std::vector{GrantNumber(2)});
  CHECK(std::get<Deliver>(effects[1]).grant.number == GrantNumber(3));
  CHECK(std::get<TellDied>(effects[2]).numbers == std::vector{GrantNumber(4), GrantNumber(5)});
  CHECK(relay.resync_items().empty());
}

TEST_CASE_METHOD(RelayTest, "what was granted while channel and client were lost is given back") {
  attach();
  demand(1, 8);
  give(1);
  relay.take_effects();
  relay.channel_down();
  relay.closed(kConnection);
  CHECK_FALSE(relay.session_of(kConnection));
  relay.channel_up();
  CHECK(sent<SessionDemand>().empty());
  REQUIRE(relay.resync_items().size() == 1);

  resync(2, {grant(2)});

  const auto deliveries = take<Deliver>();
  REQUIRE(deliveries.size() == 1);
  CHECK(deliveries[0].connection == 0);  // The courier will give it back.
  CHECK(deliveries[0].grant.token == Token(102));
  CHECK(relay.sessions() == 0);
  relay.undeliverable(deliveries[0].grant, GiveBackReason::kUndelivered);
  CHECK(sent<GiveBack>().size() == 1);
}

TEST_CASE_METHOD(RelayTest, "grants that arrive before the resync answer wait for it") {
  attach();
  relay.channel_down();
  relay.channel_up();
  give(2);
  give(3);
  CHECK(take<Deliver>().empty());

  resync(2, {grant(1), grant(2)});

  const auto delivered = take<Deliver>();
  REQUIRE(delivered.size() == 3);
  CHECK(delivered[2].grant.number == GrantNumber(3));
}

TEST_CASE_METHOD(
    RelayTest, "grants of the next channel that come before its registration wait for the resync") {
  attach();
  relay.channel_down();
  give(2);
  relay.channel_up();
  CHECK(relay.take_effects().empty());
  resync(2, {grant(1), grant(2)});
  CHECK(take<Deliver>().size() == 2);
}

TEST_CASE_METHOD(RelayTest, "a resync in parts delivers each grant once, and in order") {
  attach();
  relay.channel_down();
  relay.channel_up();
  give(3);
  relay.resynced(
      {{kSession, {ErrorCode::kRetryLater, ""}, ConnEpoch(1), GrantNumber(2), {grant(1)}}});
  CHECK(take<Deliver>().size() == 1);
  CHECK(relay.resync_items().at(0).last_number == GrantNumber(1));

  resync(2, {grant(2)});
  const auto delivered = take<Deliver>();
  REQUIRE(delivered.size() == 2);
  CHECK(delivered[1].grant.number == GrantNumber(3));
}

TEST_CASE_METHOD(RelayTest, "a grant that waits for the resync and is lost meanwhile has died") {
  attach();
  relay.channel_down();
  relay.channel_up();
  give(1);
  give(2);
  const LostClaim lost{kSession,      Incarnation(),  ConnEpoch(1),
                       grant(1).task, grant(1).token, LostCause::kCancelled};
  relay.lost(std::span(&lost, 1));
  resync(0, {});
  std::vector<GrantNumber> died;
  std::vector<GrantNumber> delivered;
  for (const auto& effect : relay.take_effects()) {
    if (const auto* told = std::get_if<TellDied>(&effect)) died = told->numbers;
    if (const auto* one = std::get_if<Deliver>(&effect)) delivered.push_back(one->grant.number);
  }
  CHECK(died == std::vector{GrantNumber(1)});
  CHECK(delivered == std::vector{GrantNumber(2)});
}

TEST_CASE_METHOD(RelayTest, "a grant that arrived but whose claim is gone by the resync has died") {
  attach();
  relay.channel_down();
  relay.channel_up();
  give(1);
  resync(1, {});
  const auto effects = relay.take_effects();
  REQUIRE(effects.size() == 1);
  CHECK(std::get<TellDied>(effects[0]).numbers == std::vector{GrantNumber(1)});
}

TEST_CASE_METHOD(RelayTest, "a session that the ledger gave to another manager is closed here") {
  attach();
  relay.channel_down();
  relay.channel_up();
  give(1);
  resync(0, {}, Status(ErrorCode::kConflict, "attached elsewhere"));
  CHECK(take<TellClose>().at(0).connection == kConnection);
  CHECK(relay.sessions() == 0);
  CHECK(sent<GiveBack>().size() == 1);
}

TEST_CASE_METHOD(RelayTest,
                 "a closed connection ends its lines, also when the center hears of it later") {
  attach();
  relay.channel_down();
  relay.closed(kConnection);
  CHECK(relay.sessions() == 0);
  relay.channel_up();
  const auto closed = sent<SessionClosed>();
  REQUIRE(closed.size() == 1);
  CHECK(closed[0].second.conn_epoch == ConnEpoch(1));
}

TEST_CASE_METHOD(RelayTest,
                 "operations of a connection that ended while the center was away are forgotten") {
  attach();
  relay.channel_down();
  relay.operations(kConnection, 5, OpSeq(), one_ack(1));
  relay.closed(kConnection);
  CHECK(take<Forgotten>().at(0).operations.at(0).seq == OpSeq(1));
  relay.channel_up();
  CHECK(sent<SessionOperations>().empty());
}

TEST_CASE_METHOD(RelayTest,
                 "a raise that came with an operation is stated again on a new channel") {
  attach();
  demand(1, 2);
  sent<SessionDemand>();
  for (const std::uint64_t seq : {1U, 2U, 2U}) {  // A repetition does not raise the credit.
    relay.operations(kConnection, 5, OpSeq(), one_ack_and_next(seq));
    const auto ops = sent<SessionOperations>();
    relay.operations_answered(ops.at(0).first, {{OpSeq(seq), ErrorCode::kOk, "", false}});
  }
  relay.operations(kConnection, 5, OpSeq(), one_ack_and_next(3));
  relay.operations_answered(sent<SessionOperations>().at(0).first,
                            {{OpSeq(3), ErrorCode::kClaimSuperseded, "", false}});

  relay.channel_down();
  relay.channel_up();

  CHECK(relay.resync_items().at(0).credit_total == 4);
  CHECK(sent<SessionDemand>().at(0).second.total == 4);
}

TEST_CASE_METHOD(RelayTest, "an operation answered on a later channel states its raise again") {
  attach();
  demand(1, 2);
  sent<SessionDemand>();
  relay.operations(kConnection, 5, OpSeq(), one_ack_and_next(1));
  sent<SessionOperations>();  // The ledger applies it, then voids the credit.
  relay.channel_down();
  relay.channel_up();
  const auto first = sent<SessionOperations>();
  CHECK(sent<SessionDemand>().empty());

  relay.operations_answered(first.at(0).first, {{OpSeq(1), ErrorCode::kOk, "", false}});

  CHECK(sent<SessionDemand>().at(0).second.total == 3);
}

}  // namespace
}  // namespace baton::manager::session_relay_test
