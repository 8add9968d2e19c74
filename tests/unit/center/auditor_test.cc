// The auditor detects every kind of broken history, and accepts a correct one.
#include "center/core/audit/auditor.h"

#include "center/core/audit/transition_rules.h"
#include "tests/support/catch.h"
#include "tests/unit/center/ledger_driver.h"

namespace auditor_test {

using namespace baton;
using namespace baton::center;

namespace {

using enum TaskState;

TaskId task(std::uint64_t offset, std::uint32_t shard = 1) {
  return TaskId(ShardId(shard), Offset(offset));
}

Transition step(std::uint64_t offset, TaskState from, TaskState to, Cause cause,
                std::uint64_t token = 0, std::uint32_t count = 1) {
  return {task(offset), count, from, to, cause, Token(token), {}};
}
Transition created(std::uint64_t offset, std::uint32_t count) {
  return step(offset, kNone, kReady, Cause::kCreated, 0, count);
}
Transition granted(std::uint64_t offset, std::uint64_t token) {
  return step(offset, kReady, kClaimed, Cause::kGranted, token);
}
Transition acked(std::uint64_t offset, std::uint64_t token) {
  return step(offset, kClaimed, kDone, Cause::kAck, token);
}
Transition expired(std::uint64_t offset, std::uint64_t token) {
  return step(offset, kClaimed, kReady, Cause::kExpired, token);
}

// Ten tasks, of which 1 is done by token 1, 2 claimed with token 2, 3 delayed and 4 quarantined.
struct AuditedTasks {
  AuditedTasks() {
    REQUIRE(add({created(1, 10), granted(1, 1), acked(1, 1), granted(2, 2), granted(3, 3),
                 step(3, kClaimed, kDelayed, Cause::kNack, 3),
                 step(4, kReady, kQuarantined, Cause::kDamaged)}) == 0);
  }
  std::uint64_t add(const std::vector<Transition>& transitions) {
    index = index.next();
    return auditor.check(index, transitions);
  }
  // Returns true if the transition causes exactly one violation, whose text contains `what`.
  bool finds(const Transition& transition, const std::string& what) {
    const std::uint64_t found = add({transition});
    INFO((found == 0 ? std::string("nothing found") : auditor.last().what));
    CHECK(found == 1);
    return found == 1 && auditor.last().index == index &&
           auditor.last().what.find(what) != std::string::npos;
  }
  Auditor auditor;
  Lsn index;
};

// A real ledger in which session 1 has claimed the first `claims` tasks of shard 1.
struct AuditedLedger : test::LedgerDriver {
  AuditedLedger(std::uint64_t managers, std::uint32_t tasks_each, std::uint64_t claims) {
    create(home, tasks_each);
    for (std::uint64_t n = 2; n <= managers; ++n) create(manager(n), tasks_each);
    attach(home, 1);
    demand(home, 1, claims);
    held = grants();
    REQUIRE(held.size() == claims);
  }
  void end_claim(std::size_t i, OperationKind kind) {
    operate(home, 1, operation(i + 1, kind, held.at(i)));
  }

  const test::TestManager home = manager(1);
  std::vector<Grant> held;
};

}  // namespace

TEST_CASE_METHOD(AuditedTasks,
                 "only a suspended task is woken, and by a signal only as that comes") {
  const auto signal = [](std::uint64_t offset) {
    return step(offset, kNone, kNone, Cause::kSignal);
  };
  const auto woken = [](std::uint64_t offset) {
    return step(offset, kDelayed, kReady, Cause::kSignalled);
  };
  REQUIRE(add({step(2, kClaimed, kDelayed, Cause::kSuspended, 2)}) == 0);
  SECTION("as it should be") { CHECK(add({signal(2), woken(2)}) == 0); }
  SECTION("without a signal") { CHECK(finds(woken(2), "no signal has come")); }
  SECTION("by another task's signal") { CHECK(add({signal(3), woken(2)}) == 1); }
  SECTION("in a backoff") { CHECK(add({signal(3), woken(3)}) == 1); }
  SECTION("after its end") { CHECK(finds(signal(1), "it is finished")); }
  SECTION("by its time to live") {
    CHECK(finds(step(2, kDelayed, kCancelled, Cause::kTimeToLive), "when it was suspended"));
  }
  SECTION("after a suspend that the audit has not seen") {
    auditor.begin_anywhere();
    CHECK(add({signal(2), woken(2)}) == 0);
  }
}

TEST_CASE_METHOD(AuditedTasks, "a task cleans up only after a request to cancel") {
  const auto requested = [](std::uint64_t offset, std::uint32_t count) {
    return step(offset, kNone, kNone, Cause::kCancelRequested, 0, count);
  };
  const Transition cleaned_up = step(2, kClaimed, kCancelled, Cause::kCleanedUp, 2);
  SECTION("as it should be") { CHECK(add({requested(2, 2), cleaned_up}) == 0); }
  SECTION("as the second of a run") {
    CHECK(add({requested(5, 2), granted(6, 4),
               step(6, kClaimed, kCancelled, Cause::kCleanedUp, 4)}) == 0);
  }
  SECTION("after another task's request") {
    REQUIRE(add({requested(3, 1)}) == 0);
    CHECK(finds(cleaned_up, "nobody has requested"));
  }
  SECTION("after a request that the audit has not seen") {
    auditor.begin_anywhere();
    CHECK(add({cleaned_up}) == 0);
  }
}

TEST_CASE_METHOD(AuditedTasks,
                 "a task is replaced only by a new one, and only if it was never claimed") {
  const auto replaced = [](std::uint64_t offset) {
    return step(offset, kReady, kCancelled, Cause::kReplaced);
  };
  CHECK(add({replaced(5), created(11, 1), expired(2, 2)}) == 0);
  CHECK(add({replaced(2), created(12, 1)}) == 1);
  CHECK(finds(replaced(6), "no task takes its place"));
}

TEST_CASE_METHOD(AuditedTasks, "claims beyond a rate and its burst are found, in bounded memory") {
  const auto claim = [this](const std::string& key, int at) {
    return auditor.check(index, {}, {{QueueId(1), task(5), key, 1, Millis(1000), Millis(at)}});
  };
  CHECK(claim("a", 5000) + claim("b", 5000) == 0);
  CHECK(claim("a", 5899) == 1);
  CHECK(claim("a", 5900) == 0);
  CHECK(claim("a", 6800) == 1);
  auditor.check(index, {}, {{QueueId(1)}});  // The rates may have changed.
  CHECK(claim("a", 6800) == 0);
  for (int key = 0; key < 30'000; ++key) claim(std::to_string(key), 7000);
  CHECK(auditor.violations() == 2);
  CHECK(auditor.memory_bytes() < 1'000'000);
}

TEST_CASE_METHOD(AuditedTasks, "a claim starts once, with its own token") {
  const auto started = [](std::uint64_t token) {
    return step(2, kClaimed, kClaimed, Cause::kStarted, token);
  };
  CHECK(add({started(2), step(2, kClaimed, kClaimed, Cause::kSaved, 2)}) == 0);
  CHECK(finds(started(2), "started before"));
  CHECK(add({expired(2, 2), granted(2, 4), started(4), expired(2, 4), granted(2, 5)}) == 0);
  CHECK(finds(started(4), "another token"));
}

TEST_CASE_METHOD(AuditedTasks, "a history as it should be breaks nothing") {
  CHECK(add({created(11, 5), step(16, kNone, kVoid, Cause::kDuplicate, 0, 3)}) == 0);
  CHECK(add({step(3, kDelayed, kReady, Cause::kBackoffOver, 3), granted(3, 4)}) == 0);
  CHECK(add({expired(3, 4), granted(3, 5), acked(3, 5)}) == 0);
  CHECK(add({step(2, kClaimed, kClaimed, Cause::kExtended, 2)}) == 0);
  CHECK(add({step(1, kNone, kNone, Cause::kSuperseded, 1)}) == 0);

  CHECK(auditor.violations() == 0);
  CHECK(auditor.state_of(task(3)) == kDone);
  CHECK(auditor.state_of(task(2)) == kClaimed);
  CHECK(auditor.state_of(task(15)) == kReady);
  CHECK(auditor.state_of(task(19)) == kNone);
  CHECK(auditor.known_tasks() == 18);
  CHECK(auditor.finished_tasks() == 5);
  CHECK(auditor.counts().completions == 2);
  CHECK(auditor.counts().claims == 5);
}

TEST_CASE_METHOD(AuditedTasks, "a second claim is found") {
  CHECK(finds(granted(2, 9), "it is claimed already"));
}

TEST_CASE_METHOD(AuditedTasks, "a token that does not grow is found") {
  CHECK(finds(granted(5, 3), "its token does not grow"));
}

TEST_CASE_METHOD(AuditedTasks, "a grant of a finished task is found") {
  CHECK(finds(granted(1, 9), "it is finished"));
}

TEST_CASE_METHOD(AuditedTasks, "a second completion is found") {
  CHECK(finds(acked(1, 1), "it was completed before"));
}

TEST_CASE_METHOD(AuditedTasks, "a claim that ends with another token is found") {
  CHECK(finds(acked(2, 1), "it is claimed with another token, 2"));
}

TEST_CASE_METHOD(AuditedTasks, "an end of a claim that nobody holds is found") {
  CHECK(finds(acked(5, 3), "it was ready before, not claimed"));
}

TEST_CASE_METHOD(AuditedTasks, "a task that is created twice is found") {
  CHECK(finds(created(10, 2), "it was created before"));
}

TEST_CASE_METHOD(AuditedTasks, "a task that is left out is found") {
  CHECK(finds(created(12, 1), "from offset 11 on were left out"));
}

TEST_CASE_METHOD(AuditedTasks, "a task that was never created is found") {
  CHECK(finds(granted(11, 9), "it was never created"));
}

TEST_CASE_METHOD(AuditedTasks, "a step that does not exist is found") {
  CHECK(finds(step(5, kReady, kDone, Cause::kAck), "this transition is not allowed"));
}

TEST_CASE_METHOD(AuditedTasks, "a grant of a task that is delayed or quarantined is found") {
  CHECK(finds(granted(3, 9), "it was delayed before"));
  CHECK(finds(granted(4, 10), "it was quarantined before"));
}

TEST_CASE_METHOD(AuditedTasks, "a grant from a manager that was removed is found") {
  CHECK(add({step(5, kReady, kQuarantined, Cause::kRemoved, 0, 6)}) == 0);
  CHECK(finds(granted(5, 9), "it was quarantined before"));
}

TEST_CASE_METHOD(AuditedTasks, "a parent whose own work was completed is never handed out again") {
  const auto blocked = [](std::uint64_t offset, std::uint64_t token) {
    return step(offset, kClaimed, kBlocked, Cause::kAck, token);
  };
  REQUIRE(add({granted(5, 5), blocked(5, 5), granted(6, 6), blocked(6, 6)}) == 0);
  REQUIRE(add({step(6, kBlocked, kDead, Cause::kChildFailed)}) == 0);
  REQUIRE(add({step(6, kDead, kBlocked, Cause::kRedriven)}) == 0);
  CHECK(finds(step(5, kBlocked, kReady, Cause::kUnblocked), "completed before"));
  CHECK(finds(step(6, kBlocked, kReady, Cause::kUnblocked), "completed before"));
  // A task that was only blocked by its series may become ready.
  REQUIRE(add({step(11, TaskState::kNone, kBlocked, Cause::kCreated)}) == 0);
  CHECK(add({step(11, kBlocked, kReady, Cause::kUnblocked)}) == 0);
}

TEST_CASE_METHOD(AuditedTasks, "many tasks that wait cost the auditor next to nothing") {
  const std::size_t before = auditor.memory_bytes();
  for (std::uint64_t i = 0; i < 100'000; ++i) {
    const TaskState to = i % 2 == 0 ? kDelayed : kBlocked;
    REQUIRE(add({step(11 + i, TaskState::kNone, to, Cause::kCreated)}) == 0);
  }
  CHECK(auditor.state_of(task(11)) == kDelayed);
  CHECK(auditor.state_of(task(12)) == kBlocked);
  CHECK(auditor.memory_bytes() - before < 2'000'000);
  CHECK(finds(granted(12, 9), "it was blocked before"));
}

TEST_CASE_METHOD(AuditedTasks, "nonsense is found and does no harm") {
  CHECK(add({step(0, kReady, kClaimed, Cause::kGranted, 9)}) == 1);
  CHECK(add({step(kOffsetMax, kReady, kClaimed, Cause::kGranted, 9, 0xffffffffU)}) == 1);
}

TEST_CASE_METHOD(AuditedTasks, "after a violation the transition is believed") {
  CHECK(add({granted(2, 9)}) == 1);
  CHECK(add({acked(2, 9)}) == 0);
  CHECK(auditor.violations() == 1);
  CHECK(auditor.first().transition.token == Token(9));
}

TEST_CASE("many tasks that are claimed and finished in any order leave nothing behind") {
  Auditor auditor;
  constexpr std::uint64_t kTasks = 5000;
  std::uint64_t token = 0;
  REQUIRE(auditor.check(Lsn(1), {created(1, kTasks)}) == 0);
  for (std::uint64_t i = 0; i < kTasks; ++i) {
    REQUIRE(auditor.check(Lsn(2 + i), {granted(1 + (i * 37) % kTasks, ++token)}) == 0);
  }
  for (std::uint64_t i = 0; i < kTasks; ++i) {
    const std::uint64_t offset = 1 + (i * 911) % kTasks;
    // Find the token that this offset was granted with.
    std::uint64_t k = 0;
    while ((k * 37) % kTasks != offset - 1) ++k;
    REQUIRE(auditor.check(Lsn(9000 + i), {acked(offset, k + 1)}) == 0);
  }
  CHECK(auditor.finished_tasks() == kTasks);
}

TEST_CASE("a history whose beginning is lost is taken on trust, and only its beginning") {
  Auditor auditor;
  auditor.begin_anywhere();
  CHECK(auditor.check(Lsn(100), {granted(70, 8), created(91, 4), granted(92, 9)}) == 0);
  CHECK(auditor.check(Lsn(101), {acked(70, 8), acked(92, 9)}) == 0);
  CHECK(auditor.check(Lsn(102), {granted(70, 10)}) == 1);
  CHECK(auditor.check(Lsn(103), {created(96, 1)}) == 1);
}

TEST_CASE("every cause that ends a claim says what became of the attempt") {
  const auto end = [](TaskState to, Cause cause, const Entry& entry = {}) {
    return attempt_end(step(1, kClaimed, to, cause, 5), entry);
  };
  CHECK(end(kReady, Cause::kExpired) == AttemptEnd::kUncertain);
  CHECK(end(kReady, Cause::kAttemptTimeout) == AttemptEnd::kUncertain);
  CHECK(end(kReady, Cause::kReleased) == AttemptEnd::kTold);
  CHECK(end(kReady, Cause::kUndelivered) == AttemptEnd::kTold);
  CHECK(end(kReady, Cause::kUnreachable) == AttemptEnd::kTold);
  CHECK(end(kDone, Cause::kAck) == AttemptEnd::kTold);
  CHECK(end(kClaimed, Cause::kExtended) == AttemptEnd::kNone);
  CHECK(attempt_end(created(1, 1), {}) == AttemptEnd::kNone);
  // If the payload is gone when the task returns, only the entry shows who ended the claim.
  CHECK(end(kQuarantined, Cause::kSealed) == AttemptEnd::kUncertain);
  Entry released;
  released.batches.push_back({Incarnation(1), {}});
  SessionOperations said;
  Operation release;
  release.kind = OperationKind::kRelease;
  release.task = task(1);
  release.token = Token(5);
  said.operations.push_back(release);
  released.batches[0].commands.emplace_back(said);
  CHECK(end(kQuarantined, Cause::kSealed, released) == AttemptEnd::kTold);
  CHECK(takes_attempt_back(step(1, kClaimed, kReady, Cause::kReleased, 5), released));
  std::get<SessionOperations>(released.batches[0].commands[0]).operations[0].started = true;
  CHECK_FALSE(takes_attempt_back(step(1, kClaimed, kReady, Cause::kReleased, 5), released));
  Entry given_back;
  given_back.batches.push_back({Incarnation(1), {GiveBack{task(1), Token(5)}}});
  CHECK(end(kQuarantined, Cause::kDamaged, given_back) == AttemptEnd::kTold);
}

TEST_CASE("ledger and transitions agree about every end that is remembered") {
  AuditedLedger driver(/*managers=*/1, /*tasks_each=*/4, /*claims=*/2);
  driver.end_claim(0, OperationKind::kAck);
  for (const std::uint64_t offset : {2U, 3U}) {
    REQUIRE(driver.act(TaskAction::kCancel, task(offset), "why").status.ok());
    REQUIRE(driver.state(task(offset)) == kCancelled);
  }
  CHECK(driver.auditor().disagreement(driver.ledger()).empty());
}

TEST_CASE("an auditor that begins over a restored ledger knows what is finished and who claims") {
  AuditedLedger driver(/*managers=*/2, /*tasks_each=*/20, /*claims=*/6);
  const std::vector<Grant>& grants = driver.held;
  for (std::size_t i = 0; i < 3; ++i) driver.end_claim(i, OperationKind::kAck);
  driver.end_claim(3, OperationKind::kNack);

  Auditor auditor;
  auditor.begin_at(driver.ledger());

  CHECK(auditor.state_of(grants[0].task) == kDone);
  CHECK(auditor.state_of(grants[3].task) == kDelayed);
  CHECK(auditor.state_of(grants[4].task) == kClaimed);
  CHECK(auditor.finished_tasks() == 3);
  CHECK(auditor.known_tasks() == 40);
  const auto grant_again = [&](const Grant& grant) {
    return Transition{grant.task, 1, kReady, kClaimed, Cause::kGranted, Token(~0ULL), {}};
  };
  CHECK(auditor.check(Lsn(1000), {grant_again(grants[0])}) == 1);
  CHECK(auditor.check(Lsn(1001), {grant_again(grants[4])}) == 1);
  const Transition old_token{task(7, 2), 1, kReady, kClaimed, Cause::kGranted, grants[5].token, {}};
  CHECK(auditor.check(Lsn(1002), {old_token}) == 1);
  const Transition created_again{task(20, 2), 1, kNone, kReady, Cause::kCreated, {}, {}};
  CHECK(auditor.check(Lsn(1003), {created_again}) == 1);
}

}  // namespace auditor_test
