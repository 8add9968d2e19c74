#include "manager/core/surplus_pacer.h"

#include "tests/support/catch.h"

namespace baton::manager::surplus_pacer_test {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kAllowance = 1000;
constexpr std::uint64_t kSaved = kAllowance * 100;

// A manager that gets one request a millisecond.
struct PacerTest {
  // Each request has `offered` tasks and is refused if it would wait too long. Returns the tasks
  // that were stored.
  std::uint64_t run(Millis length, std::uint64_t offered, std::uint64_t handed_out) {
    std::uint64_t stored = 0;
    longest = {};
    for (const MonoTime end = now + length; now < end; now += 1ms) {
      load.handed_out += handed_out;
      delay = pacer.delay(now, load);
      longest = std::max(longest, delay);
      if (delay > SurplusPacer::kDelayMax) continue;
      pacer.stored(offered);
      stored += offered;
    }
    return stored;
  }

  SurplusPacer pacer{{.allowance = kAllowance, .saved_max = 100s}};
  MonoTime now{1h};
  ConsumerLoad load{.claims = {.at_work = 100, .ending = 100}};
  Duration delay{};
  Duration longest{};
};

TEST_CASE_METHOD(PacerTest, "any surplus is stored at once if it crowds nobody") {
  std::uint64_t handed_out = 50;
  SECTION("there are no consumers") { load = {}, handed_out = 0; }
  SECTION("the center hangs, so acks wait and nothing is handed out") { handed_out = 0; }
  SECTION("the consumers spend their time on the tasks") { load.claims.at_work = 400; }
  CHECK(run(10s, 500, handed_out) == 500 * 10'000);
  CHECK(longest == 0s);
}

TEST_CASE_METHOD(PacerTest, "a surplus within the allowance is never delayed") {
  run(300s, 51, 50);
  CHECK(longest == 0s);
}

TEST_CASE_METHOD(PacerTest, "a burst is not delayed until it has used up what was saved") {
  run(1s, 50 + kSaved / 1000, 50);
  CHECK(longest == 0s);
  run(100ms, 50 + kSaved / 1000, 50);
  CHECK(delay > 0s);
}

TEST_CASE_METHOD(PacerTest, "a lasting overload stores what is handed out, and the allowance") {
  run(5s, 100, 50);
  CHECK(run(10s, 100, 50) == Approx(10 * (50'000 + kAllowance)).margin(200));
  CHECK(longest < SurplusPacer::kDelayMax + 5ms);

  SECTION("and is over soon after the producers ease off") {
    run(1s, 40, 50);
    CHECK(delay == 0s);
  }
  SECTION("and is over at once when the center is lost") {
    load.has_center = false;
    run(1ms, 100, 0);
    CHECK(delay == 0s);
  }
  SECTION("and is over soon after the consumers leave") {
    run(500ms, 100, 0);
    CHECK(delay == 0s);
  }
}

TEST_CASE_METHOD(PacerTest, "a delay lasts as long as the consumers need for the excess") {
  run(1s, 49, 49);
  pacer.stored(kSaved + 500);
  CHECK(std::chrono::round<Millis>(pacer.delay(now, load)) == 11ms);
}

TEST_CASE_METHOD(PacerTest, "a backlog from before the consumers came is not held against anyone") {
  run(10s, 500, 0);
  run(1s, 0, 0);
  run(10s, 50, 50);
  CHECK(longest == 0s);
}

TEST_CASE("a large task weighs as much as its KiB") {
  CHECK(task_weight(4, 4 * 256) == 4);
  CHECK(task_weight(2, 2 * 65'536) == 128);
}

}  // namespace
}  // namespace baton::manager::surplus_pacer_test
