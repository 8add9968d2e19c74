// SessionRelay: sessions, demand, grants and operations.

#include "common/base/limits.h"
#include "tests/unit/manager/core/relay_fixture.h"

namespace baton::manager::session_relay_test {
namespace {

TEST_CASE_METHOD(RelayTest, "claims count as at work, and then as ending") {
  attach();
  demand(1, 2);
  for (const std::uint64_t number : {1U, 2U}) {
    give(number);
    relay.delivered(grant(number));
  }
  CHECK(relay.claims() == ClaimCounts{2, 0});
  relay.operations(kConnection, 3, OpSeq(), one_ack(1));
  CHECK(relay.claims() == ClaimCounts{1, 1});
  const CommandId unanswered = sent<SessionOperations>().at(0).first;

  SECTION("until they are answered") {
    relay.operations_answered(unanswered, {{OpSeq(1)}});
    CHECK(relay.claims() == ClaimCounts{1, 0});
  }
  SECTION("until their session ends") {
    relay.closed(kConnection);
    relay.operations_answered(unanswered, {{OpSeq(1)}});
    CHECK(relay.claims() == ClaimCounts{0, 0});
  }
  SECTION("whatever else their consumer says") {
    std::vector<Operation> save = one_ack(2);
    save[0].kind = OperationKind::kSave;
    relay.operations(kConnection, 4, OpSeq(), save);
    CHECK(relay.claims() == ClaimCounts{1, 1});
  }
  SECTION("also after another attach") {
    relay.attach(71, 1, AttachSession{kSession, ConnEpoch(2), {Token(101), Token(102)}, "test"});
    CHECK(relay.claims() == ClaimCounts{2, 0});
  }
  SECTION("but not those of a bearer session") {
    AttachSession bearer{SessionId(Uuid{6, 6}), ConnEpoch(1), {}, "door"};
    bearer.bearer = true;
    relay.attach(71, 1, bearer);
    relay.operations(71, 2, OpSeq(), one_ack(1));
    CHECK(relay.claims() == ClaimCounts{1, 1});
  }
}

TEST_CASE_METHOD(RelayTest, "attach is forwarded and answered once") {
  relay.attach(kConnection, 11, AttachSession{kSession, ConnEpoch(3), {Token(9)}, "worker"});
  const auto commands = sent<AttachSession>();
  REQUIRE(commands.size() == 1);
  CHECK(commands[0].second.held == std::vector{Token(9)});

  relay.attach_answered(commands[0].first, {Status(), ConnEpoch(3), {Token(9)}});

  const auto told = take<TellAttached>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].request == 11);
  CHECK(told[0].outcome.kept == std::vector{Token(9)});
  relay.attach_answered(commands[0].first, {Status(), ConnEpoch(3), {}});
  CHECK(take<TellAttached>().empty());
}

TEST_CASE_METHOD(RelayTest, "each line of a bearer reaches the ledger with a total of its own") {
  AttachSession bearer{kSession, ConnEpoch(1), {}, "ada"};
  bearer.bearer = true;
  relay.attach(kConnection, 1, bearer);
  relay.attach_answered(sent<AttachSession>().at(0).first, {Status(), ConnEpoch(1), {}});
  demand(1, 10);
  relay.end_wait(kConnection, 3, LineId(1));
  demand(2, 1);

  const auto demands = sent<SessionDemand>();
  REQUIRE(demands.size() == 2);
  CHECK(demands[0].second.total == 10);
  CHECK(demands[1].second.total == 1);
  CHECK(take<TellWaitEnded>().empty());
}

TEST_CASE_METHOD(RelayTest, "a second session on one connection is refused") {
  attach();
  relay.attach(kConnection, 4, AttachSession{SessionId(Uuid{6, 6}), ConnEpoch(1), {}, ""});
  CHECK(take<TellAttached>().at(0).outcome.status.code() == ErrorCode::kInvalidArgument);
}

TEST_CASE_METHOD(RelayTest,
                 "a later connection takes the session over and the older one is closed") {
  attach(1);
  relay.attach(71, 4, AttachSession{kSession, ConnEpoch(1), {}, ""});
  CHECK(take<TellAttached>().at(0).outcome.status.code() == ErrorCode::kConflict);

  relay.attach(71, 5, AttachSession{kSession, ConnEpoch(2), {}, ""});
  const auto closed = take<TellClose>();
  REQUIRE(closed.size() == 1);
  CHECK(closed[0].connection == kConnection);
  CHECK(relay.session_of(71) == kSession);
  CHECK_FALSE(relay.session_of(kConnection));
}

TEST_CASE_METHOD(RelayTest, "a replaced connection is reported closed after the new attach") {
  attach(1);
  relay.attach(71, 5, AttachSession{kSession, ConnEpoch(2), {}, ""});
  const std::vector<CommandId> ids = relay.take_unsent();
  REQUIRE(ids.size() == 2);
  CHECK(std::holds_alternative<AttachSession>(relay.command(ids[0])));
  CHECK(std::get<SessionClosed>(relay.command(ids[1])).conn_epoch == ConnEpoch(1));

  // The attach is lost with the channel, but the report is sent again.
  relay.channel_down();
  relay.channel_up();
  CHECK(relay.take_unsent() == std::vector{ids[1]});
}

TEST_CASE_METHOD(RelayTest, "a leaving client reports its claims, even when the center is away") {
  attach();
  const AttachSession leave{kSession, ConnEpoch(2), {Token(101)}, "test"};
  relay.channel_down();
  relay.leave(kConnection, 9, leave);
  CHECK_FALSE(relay.session_of(kConnection));
  relay.closed(kConnection);
  for (int channel = 0; channel < 2; ++channel) {
    relay.channel_up();
    const std::vector<CommandId> ids = relay.take_unsent();
    REQUIRE(ids.size() == 2);
    const auto& told = std::get<AttachSession>(relay.command(ids[0]));
    CHECK(told.conn_epoch == ConnEpoch(2));
    CHECK(told.held == std::vector<Token>{Token(101)});
    CHECK(std::get<SessionClosed>(relay.command(ids[1])).conn_epoch == ConnEpoch(2));
    relay.channel_down();
  }
}

TEST_CASE_METHOD(RelayTest, "only its own connection, with a higher number, lets a session leave") {
  attach(2);
  relay.leave(kConnection, 8, AttachSession{kSession, ConnEpoch(2), {}, ""});
  relay.leave(kConnection, 9, AttachSession{SessionId(Uuid{6, 6}), ConnEpoch(3), {}, ""});
  relay.leave(kConnection + 1, 10, AttachSession{kSession, ConnEpoch(3), {}, ""});
  const auto told = take<TellAttached>();
  REQUIRE(told.size() == 3);
  for (const TellAttached& answer : told)
    CHECK(answer.outcome.status.code() == ErrorCode::kInvalidArgument);
  CHECK(relay.take_unsent().empty());
  CHECK(relay.session_of(kConnection) == kSession);
}

TEST_CASE_METHOD(RelayTest, "an attach that the ledger refuses leaves no session") {
  relay.attach(kConnection, 11, AttachSession{kSession, ConnEpoch(3), {}, ""});
  relay.attach_answered(sent<AttachSession>()[0].first,
                        {Status(ErrorCode::kConflict, "later"), ConnEpoch(4), {}});
  const auto told = take<TellAttached>();
  CHECK(told.at(0).outcome.status.code() == ErrorCode::kConflict);
  CHECK(told.at(0).outcome.conn_epoch == ConnEpoch(4));
  CHECK(relay.sessions() == 0);
}

TEST_CASE_METHOD(RelayTest, "demand is one command per line with the newest total") {
  attach();
  demand(1, 4);
  demand(1, 9);
  demand(1, 7);
  const auto commands = sent<SessionDemand>();
  REQUIRE(commands.size() == 1);
  CHECK(commands[0].second.total == 9);
  CHECK(commands[0].second.session == kSession);
  demand(1, 9);
  CHECK(sent<SessionDemand>().empty());
}

TEST_CASE_METHOD(RelayTest,
                 "a demand that the ledger refused is forwarded when it is stated again") {
  attach();
  demand(1, 4, 11);
  const auto refused = sent<SessionDemand>();
  REQUIRE(refused.size() == 1);
  relay.answered(refused[0].first, Status(ErrorCode::kRetryLater, "too many queues"));
  CHECK(take<TellError>().at(0).request == 11);

  demand(1, 4, 12);
  const auto again = sent<SessionDemand>();
  REQUIRE(again.size() == 1);
  CHECK(again[0].second.total == 4);
  relay.answered(again[0].first, Status());
  demand(1, 4, 13);
  CHECK(sent<SessionDemand>().empty());
}

TEST_CASE_METHOD(RelayTest, "demand that came before the attach was answered leaves after it") {
  relay.attach(kConnection, 1, AttachSession{kSession, ConnEpoch(1), {}, ""});
  demand(1, 4);
  const auto ids = relay.take_unsent();
  REQUIRE(ids.size() == 1);
  relay.attach_answered(ids[0], {Status(), ConnEpoch(1), {}});
  CHECK(sent<SessionDemand>().size() == 1);
}

TEST_CASE_METHOD(RelayTest,
                 "a session has at most 64 lines, and an ended line is never opened again") {
  attach();
  for (std::uint32_t line = 1; line <= kSessionLinesMax; ++line) demand(line, 1);
  demand(kSessionLinesMax + 1, 1);
  CHECK(take<TellError>().at(0).status.code() == ErrorCode::kInvalidArgument);

  relay.end_wait(kConnection, 3, LineId(5));
  demand(5, 100);
  for (const auto& [id, command] : sent<SessionDemand>()) CHECK(command.line != LineId(5));
}

TEST_CASE_METHOD(RelayTest, "the end of a wait is confirmed after the last delivery of its line") {
  attach();
  demand(1, 4);
  sent<SessionDemand>();
  give(1);
  relay.end_wait(kConnection, 33, LineId(1));
  const auto commands = sent<SessionEndWait>();
  REQUIRE(commands.size() == 1);
  give(2);  // This grant crosses the end of the wait.
  CHECK(take<Deliver>().size() == 2);

  relay.answered(commands[0].first, Status());
  CHECK(take<TellWaitEnded>().empty());
  relay.delivered(grant(2));
  CHECK(take<TellWaitEnded>().empty());
  relay.delivered(grant(1));

  const auto ended = take<TellWaitEnded>();
  REQUIRE(ended.size() == 1);
  CHECK(ended[0].request == 33);
}

TEST_CASE_METHOD(RelayTest,
                 "a wait that ends before its demand left is not sent, nor is a lower line lost") {
  attach();
  demand(1, 1);
  demand(2, 2);
  relay.end_wait(kConnection, 33, LineId(2));

  CHECK(take<TellWaitEnded>().at(0).request == 33);
  const std::vector<CommandId> ids = relay.take_unsent();
  REQUIRE(ids.size() == 1);
  const auto& command = std::get<SessionDemand>(relay.command(ids[0]));
  CHECK(command.line == LineId(1));
  CHECK(command.total == 2);  // Line 2 stated it, but the total belongs to the session.
}

TEST_CASE_METHOD(RelayTest, "another line restates the total of an ended line") {
  attach();
  demand(1, 1);
  demand(2, 2);
  REQUIRE(sent<SessionDemand>().size() == 2);
  const bool ends_before_the_loss = GENERATE(false, true);
  if (ends_before_the_loss) relay.end_wait(kConnection, 33, LineId(2));
  relay.channel_down();  // The ledger may have missed the demand or voided the credit.
  if (!ends_before_the_loss) relay.end_wait(kConnection, 33, LineId(2));
  relay.channel_up();

  const auto demands = sent<SessionDemand>();

  REQUIRE(demands.size() == 1);
  CHECK(demands[0].second.line == LineId(1));
  CHECK(demands[0].second.total == 2);
}

TEST_CASE_METHOD(RelayTest, "the demand of a lower line goes before the end of a higher one") {
  attach();
  demand(2, 1);
  const auto second = sent<SessionDemand>();
  REQUIRE(second.size() == 1);
  relay.answered(second[0].first, Status());
  demand(3, 2);
  relay.end_wait(kConnection, 33, LineId(2));
  const bool channel_lost = GENERATE(false, true);
  if (channel_lost) {
    relay.take_unsent();
    relay.channel_down();
    relay.channel_up();
  }

  const std::vector<CommandId> ids = relay.take_unsent();

  REQUIRE(ids.size() == 2);
  CHECK(std::get<SessionDemand>(relay.command(ids[0])).line == LineId(3));
  CHECK(std::get<SessionEndWait>(relay.command(ids[1])).line == LineId(2));
  relay.answered(ids[1], Status());
  if (channel_lost) resync(0, {});
  CHECK(take<TellWaitEnded>().at(0).line == LineId(2));
}

TEST_CASE_METHOD(RelayTest, "a wait that ends before the session is attached is not sent") {
  relay.attach(kConnection, 1, AttachSession{kSession, ConnEpoch(1), {}, "test"});
  demand(1, 1);
  relay.end_wait(kConnection, 33, LineId(1));
  CHECK(take<TellWaitEnded>().size() == 1);
  const std::vector<CommandId> ids = relay.take_unsent();
  REQUIRE(ids.size() == 1);
  relay.attach_answered(ids[0], {Status(), ConnEpoch(1), {}});
  CHECK(relay.take_unsent().empty());
}

TEST_CASE_METHOD(RelayTest, "operations that are refused here are reported as forgotten") {
  relay.operations(kConnection, 4, OpSeq(), one_ack(1));
  CHECK(take<Forgotten>().at(0).operations.at(0).seq == OpSeq(1));
  attach();
  relay.operations(kConnection, 5, OpSeq(), std::vector<Operation>(kSessionOutcomesMax));
  relay.operations(kConnection, 6, OpSeq(), one_ack(2));
  CHECK(take<Forgotten>().at(0).operations.at(0).seq == OpSeq(2));
}

TEST_CASE_METHOD(RelayTest,
                 "numbers that are jumped over have died, those seen before are ignored") {
  attach();
  give(1);
  give(4);
  give(4);
  const auto effects = relay.take_effects();
  REQUIRE(effects.size() == 3);
  CHECK(std::get<Deliver>(effects[0]).grant.number == GrantNumber(1));
  CHECK(std::get<TellDied>(effects[1]).numbers == std::vector{GrantNumber(2), GrantNumber(3)});
  CHECK(std::get<Deliver>(effects[2]).grant.number == GrantNumber(4));
}

TEST_CASE_METHOD(RelayTest, "a grant of a session or connection that is not here is given back") {
  attach(2);
  give(1);  // The grant has conn_epoch 1.
  const auto commands = sent<GiveBack>();
  REQUIRE(commands.size() == 1);
  CHECK(commands[0].second.reason == GiveBackReason::kUndelivered);
  CHECK(commands[0].second.token == Token(101));
  CHECK(take<Deliver>().empty());
}

TEST_CASE_METHOD(RelayTest,
                 "a grant that cannot be delivered is given back and its number announced") {
  attach();
  give(1);
  relay.undeliverable(grant(1), GiveBackReason::kUnreachable);
  CHECK(sent<GiveBack>().at(0).second.reason == GiveBackReason::kUnreachable);
  CHECK(take<TellDied>().at(0).numbers == std::vector{GrantNumber(1)});
}

TEST_CASE_METHOD(RelayTest, "a total that was stated before operations goes before them") {
  attach();
  demand(1, 4);
  sent<SessionDemand>();
  demand(1, 6);
  relay.operations(kConnection, 5, OpSeq(), one_ack(1));
  const std::vector<CommandId> ids = relay.take_unsent();
  REQUIRE(ids.size() == 2);
  REQUIRE(std::holds_alternative<SessionDemand>(relay.command(ids[0])));
  CHECK(std::get<SessionDemand>(relay.command(ids[0])).total == 6);
  CHECK(std::holds_alternative<SessionOperations>(relay.command(ids[1])));
}

TEST_CASE_METHOD(RelayTest,
                 "a grant of a connection's previous session does not affect the next one") {
  attach();
  give(1);
  attach(2, 71);  // The session moves, and another session takes its old connection.
  relay.attach(kConnection, 4, AttachSession{SessionId(Uuid{6, 6}), ConnEpoch(1), {}, ""});
  relay.attach_answered(sent<AttachSession>().at(0).first, {Status(), ConnEpoch(1), {}});
  relay.take_effects();
  relay.lost_undelivered(grant(1));
  relay.undeliverable(grant(1), GiveBackReason::kUnreachable);
  CHECK(take<TellDied>().empty());
}

TEST_CASE_METHOD(RelayTest, "a session has at most 4,096 unanswered operations") {
  attach();
  relay.operations(kConnection, 5, OpSeq(), std::vector<Operation>(kSessionOutcomesMax));
  relay.operations(kConnection, 6, OpSeq(), one_ack(9));
  const auto refused = take<TellOperationsDone>();
  REQUIRE(refused.size() == 1);
  CHECK(refused[0].outcomes.at(0).code == ErrorCode::kRetryLater);
}

TEST_CASE_METHOD(RelayTest,
                 "a draining manager ends lines, takes no new ones and still forwards operations") {
  attach();
  demand(1, 4);
  sent<SessionDemand>();
  relay.drain();
  CHECK(sent<SessionClosed>().size() == 1);
  demand(2, 8);
  CHECK(take<TellError>().at(0).status.code() == ErrorCode::kUnavailable);
  relay.operations(kConnection, 5, OpSeq(), one_ack(1));
  CHECK(sent<SessionOperations>().size() == 1);
  CHECK(relay.unanswered() > 0);
}

TEST_CASE_METHOD(RelayTest, "requests of a connection without a session are refused") {
  demand(1, 4);
  relay.end_wait(kConnection, 2, LineId(1));
  relay.heartbeat(kConnection, 3, {});
  relay.operations(kConnection, 4, OpSeq(), one_ack(1));
  const auto errors = take<TellError>();
  REQUIRE(errors.size() == 4);
  for (const TellError& error : errors) CHECK(error.status.code() == ErrorCode::kInvalidArgument);
}

TEST_CASE_METHOD(RelayTest, "a heartbeat does not overtake a demand") {
  attach();
  demand(1, 4);
  relay.heartbeat(kConnection, 3, {});
  const std::vector<CommandId> ids = relay.take_unsent();
  REQUIRE(ids.size() == 2);
  CHECK(std::holds_alternative<SessionDemand>(relay.command(ids[0])));
  CHECK(std::holds_alternative<SessionHeartbeat>(relay.command(ids[1])));
}

TEST_CASE_METHOD(RelayTest, "an operation that was overtaken raises the credit too, once") {
  attach();
  demand(1, 2);
  sent<SessionDemand>();
  for (const std::uint64_t seq : {3U, 1U, 3U, 2U, 1U, 4U}) {
    relay.operations(kConnection, 5, OpSeq(), one_ack_and_next(seq));
    relay.operations_answered(sent<SessionOperations>().at(0).first,
                              {{OpSeq(seq), ErrorCode::kOk, "", false}});
  }

  relay.channel_down();
  relay.channel_up();

  CHECK(relay.resync_items().at(0).credit_total == 6);
}

TEST_CASE_METHOD(RelayTest, "saving progress raises no credit, even with wants_next") {
  attach();
  demand(1, 4);
  const auto demands = sent<SessionDemand>();
  relay.answered(demands.at(0).first, Status());
  std::vector<Operation> save = one_ack(1);
  save[0].kind = OperationKind::kSave;
  save[0].wants_next = true;
  relay.operations(kConnection, 5, OpSeq(0), save);
  const auto operations = sent<SessionOperations>();
  relay.channel_down();
  relay.channel_up();
  resync(0, {});
  relay.operations_answered(operations.at(0).first, {{OpSeq(1), ErrorCode::kOk, "", false}});

  for (const auto& [id, command] : sent<SessionDemand>()) CHECK(command.total == 4);
}

LostClaim lost_claim(std::uint64_t token, std::uint64_t conn_epoch = 1) {
  return {
      kSession,     Incarnation(),        ConnEpoch(conn_epoch), TaskId(ShardId(1), Offset(token)),
      Token(token), LostCause::kCancelled};
}

TEST_CASE_METHOD(RelayTest, "lost claims are sent to the connection of their session, together") {
  attach();
  const std::vector<LostClaim> claims = {lost_claim(101), lost_claim(102)};
  relay.lost(claims);

  const auto told = take<TellLost>();
  REQUIRE(told.size() == 1);
  CHECK(told[0].connection == kConnection);
  REQUIRE(told[0].claims.size() == 2);
  CHECK(told[0].claims[1].token == Token(102));
  CHECK(told[0].claims[1].cause == LostCause::kCancelled);
}

TEST_CASE_METHOD(RelayTest, "lost claims of another connection or session are ignored") {
  attach(2);
  LostClaim foreign = lost_claim(101, 2);
  foreign.session = SessionId(Uuid{6, 6});
  const std::vector<LostClaim> claims = {lost_claim(101, 1), foreign};
  relay.lost(claims);
  CHECK(take<TellLost>().empty());
}

}  // namespace
}  // namespace baton::manager::session_relay_test
