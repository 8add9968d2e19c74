// Tests the figures that the center keeps outside the ledger.
#include <catch2/catch.hpp>

#include "center/service/figures/queue_failures.h"
#include "tests/unit/center/ledger_driver.h"

namespace figures_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;

// A ledger whose entries the figures see only where a test calls see().
struct Figures : test::LedgerDriver {
  explicit Figures(Rules rules = kRulesNewest) : LedgerDriver(rules) {
    m = manager(1);
    attach(m, 1);
  }

  void see() {
    failures.add(ledger(), effects(), now);
  }
  void make(std::uint32_t count, const std::string& queue = "q") {
    create(m, count, queue);
    see();
  }
  Grant claim(const std::string& queue = "q") {
    demand(m, 1, ++credit, queue, ++lines);
    see();
    return grants().at(0);
  }
  Operation ending(OperationKind kind, const Grant& grant, const std::string& reason = "") {
    Operation one = operation(++seq, kind, grant);
    one.reason = reason;
    one.dead = reason == "fatal";
    return one;
  }
  void end(std::vector<Operation> operations) {
    send(m.incarnation, SessionOperations{test::session_of(1), OpSeq(), std::move(operations)});
    see();
  }
  QueueView shown(const std::string& queue = "q") {
    QueueView view = ledger().find_queue(queue).value().queue;
    failures.fill(view, now);
    return view;
  }

  test::TestManager m;
  MonoTime now{1h};
  QueueFailures failures;
  std::uint64_t seq = 0;
  std::uint64_t credit = 0;
  std::uint32_t lines = 0;
};

TEST_CASE("failures are counted for their queue, and an ack ends their row, also within an entry") {
  using enum OperationKind;
  Figures w(GENERATE(Rules::k1, Rules::k5, Rules::k6));
  w.make(1, "other");
  const Grant other = w.claim("other");
  w.make(5);
  const std::vector<Grant> held{w.claim(), w.claim(), w.claim(), w.claim(), w.claim()};
  CHECK_FALSE(w.shown().has_failure());

  w.end({w.ending(kNack, held[0], "first"), w.ending(kAck, held[1]),
         w.ending(kNack, held[2], "second"), w.ending(kAck, other), w.ending(kRelease, held[3]),
         w.ending(kNack, held[4], "fatal"), w.ending(kNack, held[0], "superseded")});
  w.now += 3s;
  const QueueView view = w.shown();
  CHECK(view.failed_attempts == 3);
  CHECK(view.timed_out_attempts == 0);
  CHECK(view.failures_in_a_row == 2);
  CHECK(view.last_failure == "fatal");
  CHECK(view.last_failure_age == 3s);
  CHECK_FALSE(w.shown("other").has_failure());
}

TEST_CASE("an attempt that runs out of time counts as timed out, and says which time") {
  const auto [options, reason] = GENERATE(table<TaskOptions, std::string>(
      {{TaskOptions(), "its lease ran out"},
       {TaskOptions{.attempt_timeout = 2s}, "timeout after 2 s"},
       {TaskOptions{.total_timeout = 2s}, "total timeout: the time for the whole task was over"}}));
  Figures w;
  w.add(w.m, options);
  w.claim();
  for (int second = 0; second < 40; ++second) {
    w.tick(1s);
    w.see();
  }
  CHECK(w.shown().timed_out_attempts == 1);
  CHECK(w.shown().failed_attempts == 0);
  CHECK(w.shown().failures_in_a_row == 1);
  CHECK(w.shown().last_failure == reason);
}

TEST_CASE("a long reason is cut between characters") {
  Figures w;
  w.make(1);
  w.end({w.ending(OperationKind::kNack, w.claim(), std::string(199, 'x') + "\xc3\xa9")});
  CHECK(w.shown().last_failure == std::string(199, 'x'));
}

TEST_CASE("the failures of a removed queue are forgotten, and its name begins again") {
  Figures w;
  for (int round = 0; round < 20; ++round) {
    w.make(1);
    const Grant claim = w.claim();
    w.end({w.ending(OperationKind::kNack, claim)});
    REQUIRE(w.shown().failed_attempts == 1);
    w.send(Incarnation(), Purge{"q"});
    w.send(w.m.incarnation, SessionEndWait{test::session_of(1), ConnEpoch(1), LineId(w.lines)});
    REQUIRE(w.tell(Incarnation(), RemoveQueue{"q"}).ok());
  }
  CHECK(w.failures.size() <= 2);
}

}  // namespace figures_test
