// Bearer sessions, presence, and the counting and timing of attempts.
#include "center/core/audit/transition_rules.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace bearers_test {

using namespace baton;
using namespace baton::center;
using namespace baton::center::test;
using namespace std::chrono_literals;

namespace {

// Session 1 claims at m; session 2 acts at n. Both are bearers.
struct Doors : LedgerDriver {
  explicit Doors(Rules rules = kRulesNewest) : LedgerDriver(rules) {
    send(m.incarnation, AttachSession{session_of(1), ConnEpoch(1), {}, "worker", true});
    send(n.incarnation, AttachSession{session_of(2), ConnEpoch(1), {}, "", true});
  }
  Grant claim() {
    demand(m, 1, ++total);
    return grants().at(0);
  }
  ErrorCode show(OperationKind kind, const Grant& grant) {
    Operation said = operation(++seq, kind, grant);
    said.reason = "why";
    said.delay = 0ms;
    return operate(n, 2, said).code;
  }
  std::string news() const {
    std::string all;
    for (const Presence& one : effects().presence)
      all += (one.up ? "+" : "-") + one.consumer + "@" + one.manager + " ";
    return all;
  }
  std::vector<ConsumerInfo> consumers() {
    return ledger().list_consumers("", 10).value().consumers;
  }

  TestManager m = manager(1);
  TestManager n = manager(2);
  std::uint64_t total = 0;
  std::uint64_t seq = 0;
};

}  // namespace

TEST_CASE("from level 8, renewals keep a claim for their grace after its limit, and no longer") {
  const auto [rules, lasts] = GENERATE(table<Rules, Millis>({{Rules::k7, 3s}, {Rules::k8, 13s}}));
  const bool is_total = GENERATE(false, true);
  const bool goes_on_renewing = GENERATE(false, true);
  Doors w(rules);
  w.add(w.m, is_total ? TaskOptions{.total_timeout = 3s} : TaskOptions{.attempt_timeout = 3s});
  const Grant grant = w.claim();
  const auto renew = [&] {
    Operation said = Doors::operation(++w.seq, OperationKind::kRenew, grant);
    said.grace = 10s;
    return w.operate(w.n, 2, said).code;
  };
  REQUIRE(renew() == ErrorCode::kOk);
  for (Millis passed = 0s; passed < lasts; passed += 1s) {
    w.tick(1s);
    REQUIRE(w.ledger().find(grant.task).value().state == TaskState::kClaimed);
    if (goes_on_renewing) REQUIRE(renew() == ErrorCode::kOk);
  }
  w.tick(1s);
  CHECK(w.effects().transitions.at(0).cause ==
        (is_total ? Cause::kTotalTimeout : Cause::kAttemptTimeout));
  CHECK(renew() == ErrorCode::kClaimSuperseded);
}

TEST_CASE("a grace does not lengthen a lease that ends before the time limit") {
  Doors w;
  w.create(w.m, 1);
  const Grant grant = w.claim();
  Operation said = Doors::operation(1, OperationKind::kRenew, grant);
  said.grace = kGraceMax;
  REQUIRE(w.operate(w.n, 2, said).code == ErrorCode::kOk);
  CHECK(w.ledger().find(grant.task).value().lease_left == grant.lease + kTickCap);
}

TEST_CASE("history names the holder, and finds the operation of another bearer") {
  Doors w;
  w.create(w.m, 2);
  REQUIRE(w.show(OperationKind::kNack, w.claim()) == ErrorCode::kOk);
  const Transition nacked = w.effects().transitions.at(0);
  CHECK(nacked.session == session_of(1));
  REQUIRE(find_operation(w.log().back(), nacked) != nullptr);
  CHECK(find_operation(w.log().back(), nacked)->reason == "why");

  REQUIRE(w.show(OperationKind::kRelease, w.claim()) == ErrorCode::kOk);
  CHECK(takes_attempt_back(w.effects().transitions.at(0), w.log().back()));
}

TEST_CASE("a holder with a full window gets a grant when another bearer ends a claim") {
  Doors w;
  w.create(w.m, 1100);
  w.demand(w.m, 1, 1100);
  REQUIRE(w.grants().size() == kSessionWindowMax);
  const Grant first = w.grants()[0];
  REQUIRE(w.show(OperationKind::kAck, first) == ErrorCode::kOk);
  REQUIRE(w.grants().size() == 1);
  CHECK(w.grants()[0].session == session_of(1));
  CHECK(w.consumers().at(0).claims == kSessionWindowMax);
  CHECK(w.consumers().at(0).held.size() == 16);
}

TEST_CASE("a new line of a bearer may want less than the one before") {
  Doors w;
  w.demand(w.m, 1, 10);
  w.demand(w.m, 1, 1, "q", 2);
  w.create(w.m, 5);
  CHECK(w.grants().size() == 1);
}

TEST_CASE("a silent bearer is kept for as long as it is connected") {
  Doors w;
  w.pass(21min);
  w.create(w.m, 1);
  CHECK(w.show(OperationKind::kAck, w.claim()) == ErrorCode::kOk);
  w.stop(w.n);
  w.send(w.m.incarnation, SessionClosed{session_of(1), ConnEpoch(1)});
  w.pass(21min);
  CHECK(w.ledger().totals().sessions == 0);
}

TEST_CASE("total attempts count failures and expiries together, whatever the queue allows") {
  Doors w;
  REQUIRE(w.set({.max_attempts = 1, .max_expiries = 1}).ok());
  const TaskId task = w.add(w.m, {.max_total_attempts = 4});
  for (int i = 0; i < 2; ++i) {
    REQUIRE(w.show(OperationKind::kNack, w.claim()) == ErrorCode::kOk);
    w.tick(1ms);
    w.claim();
    w.pass(31s);
    w.restart();
  }
  CHECK(w.state(task) == TaskState::kDead);
  REQUIRE(w.act(TaskAction::kDiscard, task).status.ok());
  CHECK(w.ledger().find_queue("q").value().queue.died == 1);
  CHECK(w.ledger().outcome_totals() ==
        OutcomeTotals{.created = 1, .dead = 1, .cancelled = 1, .uncertain = 2});
}

TEST_CASE("presence is reported only when it changes") {
  Doors w;
  CHECK(w.news() == "");
  w.demand(w.m, 1, 1);
  CHECK(w.news() == "+worker@m1 ");
  w.demand(w.m, 1, 2);
  CHECK(w.news() == "");
  w.attach(w.m, 3);
  CHECK(w.news() == "+test@m1 ");
  w.attach(w.m, 3, 2);
  CHECK(w.news() == "");
  w.attach(w.n, 3, 3);
  CHECK(w.news() == "-test@m1 +test@m2 ");
  w.restart();
  w.stop(w.m);
  CHECK(w.news() == "-@m1 -worker@m1 ");
  w.start(w.m, 5);
  CHECK(w.news() == "+@m1 ");
  w.lead(1, 1s, w.wall());
  CHECK(w.effects().presence == std::vector<Presence>{{Presence::Who::kCenter, true}});
}

TEST_CASE("consumers are listed with what they hold, and for a minute after they went") {
  Doors w;
  const TaskId task = w.add(w.m);
  w.claim();
  w.attach(w.n, 3);
  w.pass(5s);
  const ConsumerPage first = w.ledger().list_consumers("", 1).value();
  const ConsumerInfo& worker = first.consumers.at(0);
  CHECK(worker.queues == std::vector<std::string>{"q"});
  CHECK(worker.held.at(0).task == task);
  CHECK(worker.held.at(0).held == 5s);
  CHECK(worker.silent == 5s);
  const ConsumerPage second = w.ledger().list_consumers(first.next, 1).value();
  CHECK(second.consumers.at(0).session == session_of(3));
  CHECK(second.next.empty());
  CHECK(w.ledger().list_consumers("x", 1).status().code() == ErrorCode::kInvalidArgument);
  CHECK(w.ledger().consumer_totals().busy == 1);
  CHECK(w.ledger().consumer_totals().idle == 1);

  w.stop(w.n);
  CHECK_FALSE(w.consumers().at(1).connected);
  CHECK(w.ledger().consumer_totals().away == 1);
  w.pass(60s);
  CHECK(w.consumers().size() == 1);
}

TEST_CASE("a consumer that waited before the upgrade is there after it") {
  LedgerDriver world(Rules::k1);
  const TestManager m = world.manager(1);
  world.attach(m, 1);
  world.demand(m, 1, 1);
  world.restart();
  world.upgrade();
  world.tick(1ms);
  CHECK(world.ledger().consumer_totals().idle == 1);
}

TEST_CASE("waiting and running are measured to the millisecond, without ticks") {
  Doors w;
  w.lead(1, 1s, w.wall());
  CreatedRun run;
  run.count = 1;
  run.queue = "q";
  run.stored = w.wall();
  w.create(w.m, {run});
  w.wait(30ms);
  REQUIRE(w.show(OperationKind::kRelease, w.claim()) == ErrorCode::kOk);
  CHECK(w.effects().ran.empty());
  const Grant grant = w.claim();
  CHECK(w.effects().waited == std::vector<Millis>{30ms});
  w.wait(7ms);
  REQUIRE(w.show(OperationKind::kAck, grant) == ErrorCode::kOk);
  CHECK(w.effects().ran == std::vector<Millis>{7ms});
}

}  // namespace bearers_test
