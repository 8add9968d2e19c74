// When the retries of webhooks wait for an outage to end.
#include "programs/baton/push/retry_brake.h"

#include "tests/support/catch.h"

namespace baton::push::retry_brake_test {

using namespace std::chrono_literals;
using enum Outcome;

constexpr MonoTime kStart{1h};

TEST_CASE("one missing response spreads the later retries over 50 seconds") {
  RetryBrake brake;
  brake.end(kDoubtful, 0, kStart);
  brake.end(kDoubtful, 0, kStart + 1s);
  CHECK_FALSE(brake.delay(0, kStart + 1s));
  CHECK_FALSE(brake.delay(1, kStart + 1s));
  CHECK(brake.delay(2, kStart + 1s) == 4s);
  CHECK(brake.delay(3, kStart + 1s) == 5s);
  CHECK(brake.delay(3, kStart + 19s) == 1s);
  CHECK(brake.delay(40, kStart + 49s) == 1s);
  CHECK_FALSE(brake.delay(40, kStart + 50s));
}

TEST_CASE("other failures hold retries back only if three tasks fail in a row") {
  RetryBrake brake;
  for (const Outcome outcome : {kFailed, kAnswered, kFailed, kBusy, kNotSent, kFailed})
    brake.end(outcome, 0, kStart);
  CHECK_FALSE(brake.delay(4, kStart));
  brake.end(kFailed, 0, kStart);
  CHECK(brake.delay(4, kStart + 49s) == 1s);
}

TEST_CASE("a task that fails again after another has succeeded is not held back") {
  RetryBrake brake;
  brake.end(kDoubtful, 0, kStart);
  brake.end(kAnswered, 0, kStart);
  brake.end(kDoubtful, 1, kStart);
  CHECK_FALSE(brake.delay(2, kStart));
}

TEST_CASE("a failure long ago does not use up the patience with a new outage") {
  RetryBrake brake;
  brake.end(kDoubtful, 0, kStart);
  brake.end(kDoubtful, 0, kStart + 1h);
  CHECK(brake.delay(4, kStart + 1h + 49s) == 1s);
}

}  // namespace baton::push::retry_brake_test
