// Tests the time limit of an attempt: what a grant says, and how a claim that reaches it ends.
#include "center/core/audit/transition_rules.h"
#include "tests/unit/center/agent_world.h"

namespace baton::center::test::time_limits_test {
namespace {

using namespace std::chrono_literals;

struct Limited : AgentWorld {
  explicit Limited(const TaskOptions& options, Rules rules = kRulesNewest) : AgentWorld(rules) {
    join(1);
    task = add(m, options);
    claim = grants().at(0);
  }
  ErrorCode time_out(Millis limit) {
    Operation one = operation(++seq, OperationKind::kTimeOut, claim);
    one.time_limit = limit;
    return operate(m, 1, one).code;
  }

  TaskId task;
  Grant claim;
};

TEST_CASE("a grant carries the shorter of the attempt timeout and the rest of the total timeout") {
  CHECK(Limited({}).claim.time_limit == 1h);
  CHECK(Limited({.attempt_timeout = 2h}).claim.time_limit == 2h);
  CHECK(Limited({.attempt_timeout = 2s, .total_timeout = 5s}).claim.time_limit == 2s);
  CHECK(Limited({.attempt_timeout = 9s, .total_timeout = 5s}).claim.time_limit == 5s);
  CHECK(Limited({.attempt_timeout = 2s}, Rules::k5).claim.time_limit == 0s);

  Limited raised({});
  REQUIRE(raised.set({.attempt_timeout = 3h}).ok());
  CHECK(raised.view(raised.task).time_limit == 3h);
}

TEST_CASE("a time limit is an expiry with its name, whether holder or ledger ends the claim") {
  const bool by_holder = GENERATE(true, false);
  const auto [max_expiries, on_uncertain, state] =
      GENERATE(table<std::uint32_t, OnUncertain, TaskState>(
          {{1, OnUncertain::kRetry, TaskState::kDead},
           {1, OnUncertain::kHold, TaskState::kHeld},
           {2, OnUncertain::kRetry, TaskState::kClaimed}}));
  Limited w({.attempt_timeout = 1500ms, .max_expiries = max_expiries});
  REQUIRE(w.set({.on_uncertain = on_uncertain}).ok());
  if (by_holder) {
    REQUIRE(w.time_out(1500ms) == ErrorCode::kOk);
  } else {
    w.pass(4s);
  }
  CHECK(w.effects().timeouts == std::vector<TimedOut>{{w.claim.token, 1500ms}});
  CHECK(attempt_end(w.effects().transitions.at(0), w.log().back()) == AttemptEnd::kUncertain);
  w.restart();
  const TaskView view = w.view(w.task);
  CHECK(view.state == state);
  CHECK(view.reason == "timeout after 1.5 s");
  CHECK((view.expiries == 1 && view.failures == 0));
  CHECK(w.time_out(1500ms) == ErrorCode::kClaimSuperseded);
}

TEST_CASE("a holder's total timeout is the task's end, unless lease time stood still meanwhile") {
  Limited w({.total_timeout = 5s});
  const bool stood_still = GENERATE(true, false);
  w.pass(stood_still ? 1s : 4900ms);
  REQUIRE(w.time_out(w.claim.time_limit) == ErrorCode::kOk);
  CHECK(w.effects().transitions.at(0).cause ==
        (stood_still ? Cause::kAttemptTimeout : Cause::kTotalTimeout));
  CHECK(attempt_end(w.effects().transitions.at(0), w.log().back()) == AttemptEnd::kUncertain);
}

TEST_CASE("a release of work that was cut off holds the task, if its queue wants that") {
  const auto [rules, on_uncertain, cut_off, state] =
      GENERATE(table<Rules, OnUncertain, bool, TaskState>(
          {{Rules::k6, OnUncertain::kHold, true, TaskState::kHeld},
           {Rules::k6, OnUncertain::kHold, false, TaskState::kClaimed},
           {Rules::k6, OnUncertain::kRetry, true, TaskState::kClaimed},
           {Rules::k5, OnUncertain::kHold, true, TaskState::kClaimed}}));
  Limited w({}, rules);
  REQUIRE(w.set({.on_uncertain = on_uncertain}).ok());
  Operation release = w.operation(1, OperationKind::kRelease, w.claim);
  release.started = true;
  release.cut_off = cut_off;
  REQUIRE(w.operate(w.m, 1, release).code == ErrorCode::kOk);
  w.restart();
  CHECK(w.view(w.task).state == state);
  CHECK(w.view(w.task).expiries == 0);
  CHECK(w.view(w.task).uncertain == (state == TaskState::kHeld ? 1 : 0));
}

TEST_CASE("level 5 neither names a time limit nor takes a holder's word for it") {
  Limited w({.attempt_timeout = 2s, .max_expiries = 1}, Rules::k5);
  CHECK(w.time_out(2s) == ErrorCode::kInvalidArgument);
  w.pass(4s);
  CHECK(w.view(w.task).reason == "too many attempts were cut off");
}

}  // namespace
}  // namespace baton::center::test::time_limits_test
