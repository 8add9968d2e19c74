// Tests the figures that the center keeps outside the ledger.
#include "center/service/figures/ledger_figures.h"
#include "center/service/ready_times.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace figures_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;
using client::PastSpan;
using client::QueueFlow;
using Steps = std::vector<client::PastStep>;

// A ledger whose entries the figures see only where a test calls see().
struct Figures : test::LedgerDriver {
  explicit Figures(Rules rules = kRulesNewest) : LedgerDriver(rules) {
    m = manager(1);
    attach(m, 1);
    keeper.start(now);
  }

  void see() {
    failures.add(ledger(), effects(), now);
    keeper.add(effects(), now);
    progress.add(effects(), now);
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
    progress.fill(view, now);
    progress.explain(view, 0ms, {});
    return view;
  }
  Steps past(const std::string& queue, PastSpan span = PastSpan::kHour) {
    return keeper.read(queue.empty() ? QueueId() : shown(queue).id, span, now).steps;
  }
  // Creates tasks in the queues PREFIX0, PREFIX1 and so on, in one entry.
  void make_queues(const std::string& prefix, std::size_t queues, std::uint32_t tasks) {
    std::vector<CreatedRun> runs(queues);
    for (std::size_t i = 0; i < queues; ++i) {
      runs[i].count = tasks;
      runs[i].priority = 5;
      runs[i].queue = prefix + std::to_string(i);
    }
    REQUIRE(create(m, runs).status.ok());
    see();
  }

  test::TestManager m;
  MonoTime now{1h};
  QueueFailures failures;
  PastKeeper keeper{ledger()};
  QueueProgress progress{ledger(), now};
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

TEST_CASE("the past has each step's counts, and carries the load through quiet steps") {
  Figures w(GENERATE(Rules::k1, Rules::k6));
  w.make_queues("q", 2, 3);  // One transition at level 1.
  const Grant first = w.claim("q0");
  w.now += 29s;
  const Grant second = w.claim("q0");
  w.end({w.ending(OperationKind::kAck, first), w.ending(OperationKind::kNack, second)});
  w.now += 5s;
  CHECK(w.past("") == Steps{{6, 0, 0, 5, 1}, {0, 0, 0, 5, 1}, {0, 1, 1, 5, 0}, {0, 0, 0, 5, 0}});
  CHECK(w.past("q0") == Steps{{3, 0, 0, 2, 1}, {0, 0, 0, 2, 1}, {0, 1, 1, 2, 0}, {0, 0, 0, 2, 0}});
  CHECK(w.past("q1", PastSpan::kDay) == Steps{{3, 0, 0, 3, 0}});
  const client::Past unknown = w.keeper.read(std::nullopt, PastSpan::kHour, w.now);
  CHECK(unknown.steps.empty());
  CHECK(unknown.step == 10s);
  CHECK(unknown.last_step == 4s);
}

TEST_CASE("the past reaches back an hour and a day, and no further") {
  Figures w;
  w.make(2);
  w.now += 3599s;
  CHECK(w.past("q").size() == 360);
  CHECK(w.past("q").front().created == 2);
  w.now += 1s;
  CHECK(w.past("q") == Steps(360, {0, 0, 0, 2, 0}));
  w.now += 23h - 1s;
  CHECK(w.past("q", PastSpan::kDay).front().created == 2);
  w.now += 24h * 1000;
  w.make(1);
  Steps day(287, {0, 0, 0, 2, 0});
  day.push_back({1, 0, 0, 3, 0});
  CHECK(w.past("q", PastSpan::kDay) == day);
}

TEST_CASE("only a clearly more active queue takes the place of one of the hundred") {
  Figures w;
  w.make_queues("q", PastKeeper::kQueuesMax - 1, 20);
  w.make(10, "weakest");
  w.make(15, "rival");
  CHECK(w.past("rival").empty());
  SECTION("by its own work") {
    w.make(6, "rival");
    CHECK(w.past("rival") == Steps{{6, 0, 0, 21, 0}});
    CHECK(w.past("weakest").empty());
  }
  SECTION("when the others have been quiet for long") {
    w.now += 1h;
    w.make(1, "rival");
    CHECK(w.past("rival").size() == 1);
    CHECK(w.past("weakest").empty());
  }
  SECTION("when one was removed") {
    w.send(Incarnation(), Purge{"q7"});
    REQUIRE(w.tell(Incarnation(), RemoveQueue{"q7"}).ok());
    w.now += 10s;
    w.make(1, "rival");
    CHECK(w.past("rival").size() == 1);
    CHECK(w.past("weakest").size() == 2);
  }
  CHECK_FALSE(w.past("q0").empty());
}

TEST_CASE("thousands of queues with little work take bounded memory and nobody's place") {
  Figures w;
  w.make_queues("q", PastKeeper::kQueuesMax, 5);
  w.make(10, "rival");
  for (const char* prefix : {"a", "b", "c", "d", "e"}) w.make_queues(prefix, 1000, 1);
  CHECK(w.keeper.rivals() <= PastKeeper::kRivalsMax);
  CHECK(w.past("q0").size() == 1);
  CHECK(w.past("").at(0).created == 5510);
  w.make(1, "rival");
  CHECK(w.past("rival").size() == 1);
}

TEST_CASE("after a start, a queue in which nothing moves has a past") {
  Figures w;
  w.make(7);
  w.keeper.start(w.now += 1min);
  w.now += 10s;
  CHECK(w.past("q") == Steps(2, {0, 0, 0, 7, 0}));
  CHECK(w.past("") == w.past("q"));
}

TEST_CASE(
    "a queue stops a minute after its first task is due, and is busy while a worker is at it") {
  Figures w;
  w.now += 1h;
  w.make(2);
  w.now += 59s;
  CHECK(w.shown().flow == QueueFlow::kFlowing);
  w.make(1);
  w.now += 1s;
  CHECK(w.shown().flow == QueueFlow::kStopped);
  CHECK(w.shown().stalled_for == 1min);
  CHECK_THAT(w.shown().stalled_reason, Catch::StartsWith("no consumer waits"));

  const Grant grant = w.claim();
  w.now += 1h;
  CHECK(w.shown().flow == QueueFlow::kBusy);
  w.end({w.ending(OperationKind::kAck, grant)});
  CHECK(w.shown().flow == QueueFlow::kFlowing);
}

TEST_CASE("tasks behind a dead one stop their queue, and tasks behind a delayed one are not due") {
  Figures w;
  REQUIRE(w.set({.on_dead = OnDead::kHoldKey}).ok());
  const auto add = [&w](const TaskOptions& options) {
    const TaskId task = w.add(w.m, options);
    w.see();
    return task;
  };
  add({.delay = 24h, .order_key = "later"});
  add({.order_key = "later"});
  w.now += 2min;
  CHECK(w.shown().flow == QueueFlow::kFlowing);

  add({.order_key = "k"});
  const TaskId behind = add({.order_key = "k"});
  w.end({w.ending(OperationKind::kNack, w.claim(), "fatal")});
  w.now += 1min;
  CHECK(w.shown().flow == QueueFlow::kStopped);
  CHECK(w.shown().stalled_task == behind);
  CHECK(w.past("").back().blocked == 2);
  CHECK_THAT(w.shown().stalled_reason, Catch::Contains("which is dead, has the ordering key 'k'"));

  w.make(1);
  w.claim();
  CHECK(w.shown().flow == QueueFlow::kSlow);
}

TEST_CASE("a task that is given back again and again fails, and its queue is not busy") {
  Figures w;
  w.make(1);
  const Millis attempt = GENERATE(15s, 90s);
  for (const std::uint64_t failures : {0U, 0U, 1U, 2U, 3U}) {
    w.now += attempt;
    Operation release = w.ending(OperationKind::kRelease, w.claim());
    release.started = true;
    w.end({release});
    CHECK(w.shown().failed_attempts == failures);
  }
  w.claim();
  w.now += attempt;
  CHECK(w.shown().flow == QueueFlow::kStopped);
  CHECK(w.shown().last_failure == "the task is given back again and again");
  w.now += 10 * attempt;
  CHECK(w.shown().flow == QueueFlow::kBusy);
}

TEST_CASE("a queue that only waits for a retry has stopped once three attempts have failed") {
  Figures w;
  REQUIRE(w.set({.max_attempts = 100}).ok());
  w.make(1);
  for (const QueueFlow flow : {QueueFlow::kFlowing, QueueFlow::kFlowing, QueueFlow::kStopped}) {
    const Grant grant = w.claim();
    w.end({w.ending(OperationKind::kNack, grant)});
    w.now += 2min;
    CHECK(w.shown().flow == flow);
    w.act(TaskAction::kRunNow, grant.task);
    w.see();
    CHECK(w.shown().flow == flow);
  }
  w.claim();
  CHECK(w.shown().flow == QueueFlow::kStopped);
}

TEST_CASE("a queue flows while its tasks wait for a signal, or behind one that does") {
  Figures w;
  for (int i = 0; i < 2; ++i) w.add(w.m, {.order_key = "k"});
  Operation suspend = w.ending(OperationKind::kSuspend, w.claim());
  suspend.signal = "go";
  w.end({suspend});
  w.now += 168h;
  CHECK(w.shown().suspended == 1);
  CHECK(w.shown().flow == QueueFlow::kFlowing);
}

TEST_CASE("a saved step is a success, and a plain checkpoint is not") {
  Figures w;
  REQUIRE(w.set({.max_attempts = 100}).ok());
  w.make(1);
  for (int i = 0; i < 3; ++i) {
    const Grant grant = w.claim();
    w.now += 1min;
    w.end({w.ending(OperationKind::kNack, grant)});
    w.act(TaskAction::kRunNow, grant.task);
    w.see();
  }
  Operation save = w.ending(OperationKind::kSave, w.claim());
  save.checkpoint = true;
  save.result = {w.m.shard, Lsn(5), 8};
  save.step = GENERATE(false, true);
  w.end({save});
  CHECK(w.shown().flow == (save.step ? QueueFlow::kFlowing : QueueFlow::kStopped));
  CHECK(w.shown().failures_in_a_row == (save.step ? 0 : 3));
  CHECK(w.shown().steps == (save.step ? 1 : 0));
}

TEST_CASE("a slow rate does not stop its queue, and a key at its rate hides no other key") {
  Figures w;
  const bool by_key = GENERATE(false, true);
  REQUIRE(w.set(by_key ? QueueChange{.max_rate_per_fair_key = 1, .max_rate_per_fair_key_period = 1h}
                       : QueueChange{.max_rate_count = 1, .max_rate_period = 1h})
              .ok());
  for (int i = 0; i < 2; ++i) w.add(w.m, {.fair_key = "a"});
  w.end({w.ending(OperationKind::kAck, w.claim())});
  w.now += 30min;
  CHECK(w.shown().flow == QueueFlow::kFlowing);
  CHECK(ReadyTimes().longest_wait(w.ledger(), w.shown().id, 30min, w.now) == 0ms);
  w.add(w.m, {.fair_key = "b"});
  CHECK(w.shown().flow == (by_key ? QueueFlow::kStopped : QueueFlow::kFlowing));
}

TEST_CASE("a center that applies entries late charts them at their own time") {
  Figures w;
  w.lead(1, 1h, WallTime{1'000'000});
  LedgerFigures follower(w.ledger(), w.now);
  for (const std::uint32_t tasks : {3U, 4U}) {
    w.make(tasks);
    follower.add(w.effects(), w.now);
    w.wait(20s);
  }
  follower.begin_term();
  const Steps steps = follower.past(QueueId(), PastSpan::kHour, w.now).steps;
  REQUIRE(steps.size() == 3);
  CHECK(steps[0].created == 3);
  CHECK(steps[2].created == 4);
}

}  // namespace figures_test
