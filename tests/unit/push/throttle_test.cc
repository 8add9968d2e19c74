// When a sender of webhooks pauses, probes and slows down.
#include "programs/baton/push/throttle.h"

#include <vector>

#include "tests/support/catch.h"

namespace baton::push::throttle_test {

using namespace std::chrono_literals;
using enum Outcome;

struct Sender {
  Throttle throttle{16};
  MonoTime now{1h};

  Throttle::Request begin(std::uint64_t task) { return throttle.begin(TaskId(task), now); }
  void send(std::uint64_t task, Outcome outcome, Millis retry_after = 0s) {
    throttle.end(begin(task), outcome, retry_after, now);
  }
  [[nodiscard]] std::size_t allowed() const { return throttle.allowed(0, now); }
  // Lets the time pass until the next probe is due, and returns that time in seconds.
  std::int64_t await_probe() {
    const MonoTime due = throttle.next_change(now);
    REQUIRE(throttle.allowed(0, due - 1ms) == 0);
    REQUIRE(throttle.allowed(0, due) == 1);
    const Duration waited = due - now;
    now = due;
    return waited / 1s;
  }
  std::vector<std::int64_t> fail_probes(std::uint64_t first, std::uint64_t last, Outcome outcome,
                                        Millis retry_after = 0s) {
    std::vector<std::int64_t> intervals;
    for (std::uint64_t task = first; task <= last; ++task) {
      intervals.push_back(await_probe());
      send(task, outcome, retry_after);
    }
    return intervals;
  }
};

TEST_CASE("a request that is not sent pauses the sender until a probe is answered") {
  Sender sender;
  sender.send(1, kNotSent);
  CHECK(sender.fail_probes(2, 8, kNotSent) == std::vector<std::int64_t>{1, 2, 4, 8, 16, 30, 30});
  CHECK(sender.throttle.delay(sender.now) == 30s);
  sender.await_probe();
  sender.send(9, kAnswered);
  CHECK(sender.allowed() == 16);
  sender.send(1, kNotSent);
  CHECK(sender.await_probe() == 1);
}

TEST_CASE("requests from before a pause neither lengthen nor end it") {
  Sender sender;
  const Throttle::Request failing = sender.begin(1);
  const Throttle::Request answered = sender.begin(2);
  sender.send(3, kNotSent);
  sender.throttle.end(failing, kNotSent, 0s, sender.now);
  sender.throttle.end(answered, kAnswered, 0s, sender.now);
  CHECK(sender.await_probe() == 1);
}

TEST_CASE("a probe that hangs does not hold up the next") {
  Sender sender;
  sender.send(1, kNotSent);
  sender.await_probe();
  sender.begin(2);
  CHECK(sender.await_probe() == 2);
  CHECK(sender.throttle.allowed(1, sender.now) == 2);
  CHECK(sender.throttle.allowed(16, sender.now) == 16);
}

TEST_CASE("doubtful outcomes pause the sender only for three different tasks in a row") {
  Sender sender;
  for (const std::uint64_t task : {1U, 1U, 1U, 2U, 1U, 2U}) sender.send(task, kDoubtful);
  sender.send(3, kAnswered);
  sender.send(4, kDoubtful);
  sender.send(5, kDoubtful);
  CHECK(sender.allowed() == 16);
  sender.send(6, kDoubtful);
  CHECK(sender.await_probe() == 1);
}

TEST_CASE("tasks that keep failing while others succeed neither pause nor slow the sender again") {
  for (const Outcome outcome : {kDoubtful, kBusy}) {
    Sender sender;
    for (std::uint64_t task = 1; task <= 5; ++task) sender.send(task, outcome, 1h);
    sender.now += 1h;
    sender.send(6, kAnswered);
    for (std::uint64_t round = 0; round < 20; ++round) sender.send(1 + round % 5, outcome, 1h);
    CHECK(sender.allowed() == 16);
  }
}

TEST_CASE("a task that has failed is a probe only if it comes again before any other") {
  Sender sender;
  for (const std::uint64_t task : {1U, 1U, 2U}) sender.send(task, kDoubtful);
  CHECK_FALSE(sender.throttle.pass_over(TaskId(1)));
  sender.send(3, kDoubtful);
  sender.await_probe();
  CHECK(sender.throttle.pass_over(TaskId(1)) == 2s);
  CHECK(sender.throttle.pass_over(TaskId(2)) == 1s);
  CHECK_FALSE(sender.throttle.pass_over(TaskId(4)));
  CHECK_FALSE(sender.throttle.pass_over(TaskId(2)));
  sender.send(2, kDoubtful);
  CHECK(sender.await_probe() == 2);
  CHECK(sender.throttle.pass_over(TaskId(2)) == 2s);
}

TEST_CASE("a pause that one task alone has caused ends when that task fails again") {
  Sender sender;
  sender.send(1, kBusy, 1s);
  sender.await_probe();
  sender.send(1, kBusy, 1s);
  CHECK(sender.allowed() == 8);
}

TEST_CASE("Retry-After pauses the sender, and in full once three tasks are refused") {
  Sender sender;
  sender.send(1, kBusy, 3s);
  CHECK(sender.fail_probes(2, 4, kBusy, 3s) == std::vector<std::int64_t>{3, 3, 4});
  Sender patient;
  patient.send(1, kBusy, 24h);
  CHECK(patient.fail_probes(2, 5, kBusy, 24h) == std::vector<std::int64_t>{5, 5, 300, 300});
  patient.await_probe();
  patient.send(9, kAnswered);
  CHECK(patient.allowed() == 1);
}

TEST_CASE("no probe comes before the Retry-After of several open requests, or of a later probe") {
  Sender sender;
  const std::vector open{sender.begin(1), sender.begin(2), sender.begin(3)};
  for (const Throttle::Request& request : open)
    sender.throttle.end(request, kBusy, 60s, sender.now);
  CHECK(sender.fail_probes(1, 3, kBusy, 60s) == std::vector<std::int64_t>{60, 60, 60});
}

TEST_CASE("one task's Retry-After does not prolong an outage") {
  Sender sender;
  sender.send(1, kNotSent);
  sender.fail_probes(2, 8, kNotSent);
  sender.fail_probes(9, 9, kBusy, 24h);
  CHECK(sender.await_probe() == 30);
}

TEST_CASE("the endpoint is at fault while it keeps refusing new tasks, even between answers") {
  Sender sender;
  for (std::uint64_t task = 1; task <= 3; ++task) {
    CHECK_FALSE(sender.throttle.is_endpoint_at_fault(sender.now));
    sender.send(task, kBusy);
    sender.send(10 + task, kAnswered);
  }
  sender.now += 29s;
  for (std::uint64_t task = 1; task <= 3; ++task) sender.send(task, kBusy);
  CHECK(sender.throttle.is_endpoint_at_fault(sender.now));
  sender.now += 1s;
  CHECK_FALSE(sender.throttle.is_endpoint_at_fault(sender.now));
  sender.send(4, kBusy);
  CHECK_FALSE(sender.throttle.is_endpoint_at_fault(sender.now));
}

TEST_CASE("each refusal halves the open requests, which answers and time raise again") {
  Sender sender;
  sender.send(1, kBusy);
  sender.send(2, kBusy);
  CHECK(sender.allowed() == 4);
  for (std::uint64_t task = 10; task < 18; ++task) sender.send(task, kAnswered);
  CHECK(sender.allowed() == 6);
  CHECK(sender.throttle.next_change(sender.now) == sender.now + 30s);
  sender.now += 30s;
  CHECK(sender.allowed() == 16);
  CHECK(sender.throttle.next_change(sender.now) == MonoTime::max());
}

TEST_CASE("a refusal pauses a sender that cannot have fewer open requests") {
  Sender sender{Throttle(1)};
  sender.send(1, kBusy);
  CHECK(sender.await_probe() == 1);
}

TEST_CASE("the wait after a refusal is spread over a time that doubles up to five minutes") {
  Sender sender;
  for (const Millis longest : {2s, 4s, 8s, 16s, 32s, 64s, 128s, 256s, 300s, 300s}) {
    sender.send(1, kBusy);
    const auto spread = static_cast<std::uint64_t>((longest - 1s).count());
    CHECK(sender.throttle.backoff(TaskId(1), spread - 1) == longest - 1ms);
    CHECK(sender.throttle.backoff(TaskId(1), spread) == 1s);
  }
}

TEST_CASE("the memory of failed tasks is bounded") {
  Sender sender;
  for (std::uint64_t task = 1; task <= Throttle::kTasksRememberedMax + 1; ++task)
    sender.send(task, kNotSent);
  CHECK_FALSE(sender.throttle.pass_over(TaskId(1)));
  CHECK(sender.throttle.pass_over(TaskId(Throttle::kTasksRememberedMax + 1)));
}

}  // namespace baton::push::throttle_test
