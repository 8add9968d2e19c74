// Tests when a center counts as short of memory, and what it advises.
#include "center/service/memory/memory_gauge.h"

#include "center/service/memory/holdings.h"
#include "tests/support/catch.h"

namespace baton::center::memory_gauge_test {

constexpr std::uint64_t kPercent = 10'000'000;  // Of the maximum.
constexpr std::uint64_t kBacklog = 4'000'000;

struct Bench {
  // Measures a second after the last time.
  v1::MemoryState at(std::uint64_t percent, std::uint64_t items = kBacklog) {
    now += std::chrono::seconds(1);
    gauge.add({percent * kPercent, items, 100 * kPercent}, now);
    return gauge.state();
  }

  MemoryGauge gauge;
  MonoTime now{};
};

TEST_CASE_METHOD(Bench, "a center warns, then refuses new tasks, and then children") {
  CHECK(at(69) == v1::MEMORY_OK);
  CHECK(at(70) == v1::MEMORY_HIGH);
  CHECK(at(89) == v1::MEMORY_HIGH);
  CHECK(at(90) == v1::MEMORY_REFUSING);
  CHECK(at(99) == v1::MEMORY_REFUSING);
  CHECK(at(100) == v1::MEMORY_EXHAUSTED);
  CHECK(at(10) == v1::MEMORY_OK);
}

TEST_CASE_METHOD(Bench, "memory that wavers around a threshold does not make refusals flap") {
  for (int second = 0; second < 100; ++second)
    REQUIRE(at(second % 5 == 0 ? 90 : 88) == v1::MEMORY_REFUSING);
  CHECK(at(86) == v1::MEMORY_HIGH);
  CHECK(at(89) == v1::MEMORY_HIGH);
}

TEST_CASE_METHOD(Bench, "refusals end if the memory stays just below their threshold") {
  at(90);
  for (int second = 1; second < 10; ++second) REQUIRE(at(89) == v1::MEMORY_REFUSING);
  CHECK(at(89) == v1::MEMORY_HIGH);
}

TEST_CASE_METHOD(Bench, "refusals and warning end with the backlog, though no memory comes back") {
  const std::uint64_t peak = GENERATE(90U, 100U);
  for (int backlog = 0; backlog < 3; ++backlog) {
    CHECK(at(peak) >= v1::MEMORY_REFUSING);
    CHECK(at(peak, kBacklog / 100 * 99) >= v1::MEMORY_REFUSING);
    CHECK(at(peak, kBacklog / 2) == v1::MEMORY_HIGH);
    CHECK(at(peak, 0) == v1::MEMORY_OK);
  }
}

TEST_CASE_METHOD(Bench, "memory that the allocator has given back is not discounted again") {
  at(90);
  at(65, kBacklog / 2);
  CHECK(gauge.used() == 65 * kPercent);
}

TEST_CASE_METHOD(Bench, "a second backlog of larger tasks is stopped, and its refusals end too") {
  at(90);
  at(90, 0);
  std::uint64_t percent = 90;
  std::uint64_t items = 0;
  while (at(percent, items) < v1::MEMORY_REFUSING) {
    ++percent;
    items += kBacklog / 100;
  }
  CHECK(percent < 124);
  CHECK(at(percent, 0) < v1::MEMORY_REFUSING);
}

TEST_CASE_METHOD(Bench, "a process that grows without any task is stopped all the same") {
  CHECK(at(124, 0) == v1::MEMORY_REFUSING);
  CHECK(at(134, 0) == v1::MEMORY_EXHAUSTED);
}

TEST_CASE_METHOD(Bench, "a center that starts with large, empty tables takes tasks") {
  CHECK(at(100, 1000) == v1::MEMORY_OK);
}

TEST_CASE("the advice is about what takes most of the memory") {
  constexpr std::uint64_t kMany = 1'000'000;
  const auto advises = [](const Holdings& holdings, const char* advice) {
    return holdings.explain(200'000'000).find(advice) != std::string::npos;
  };
  CHECK(advises({.unfinished = kMany, .dead = 9, .keys = kMany}, "add workers"));
  CHECK(advises({.unfinished = kMany, .dead = 9, .keys = kMany}, "key_count"));
  CHECK(!advises({.unfinished = kMany, .dead = 9, .keys = kMany}, "purge dead tasks"));
  CHECK(advises({.unfinished = kMany, .results_to_come = kMany}, "add workers"));
  CHECK(advises({.unfinished = 9, .dead = kMany}, "purge dead tasks"));
  CHECK(advises({.unfinished = 9, .finished = kMany}, "keep_count"));
  CHECK(advises({.unfinished = 9, .keys = kMany}, "key_count"));
  CHECK(advises({.unfinished = 9}, "restart the center"));
}

}  // namespace baton::center::memory_gauge_test
