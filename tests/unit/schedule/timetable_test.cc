// The times of schedules at changes of the clocks, and their positions.
#include "common/schedule/timetable.h"

#include <string>
#include <vector>

#include "common/base/text/time_text.h"
#include "tests/support/catch.h"

namespace timetable_test {

using namespace baton;
using namespace std::chrono_literals;
using Catch::Contains;

constexpr const char* kBerlin = "Europe/Berlin";
constexpr const char* kLordHowe = "Australia/Lord_Howe";
constexpr const char* kSantiago = "America/Santiago";
constexpr const char* kApia = "Pacific/Apia";

// Takes RFC 3339 without the seconds.
WallTime at(std::string text) { return parse_rfc3339(text.insert(16, ":00")).value(); }

// Checks that each time is the next after the one before.
void check_sequence(const Timing& timing, const std::vector<std::string>& wanted) {
  const Timetable times = Timetable::parse(timing).value();
  for (std::size_t i = 1; i < wanted.size(); ++i)
    CHECK(times.local_text(times.next_after(at(wanted[i - 1]))).erase(16, 3) == wanted[i]);
}

TEST_CASE("the default zone is UTC") {
  CHECK(Timetable::parse({"@DAILY\n"}).value().timing() == Timing{"@daily", "UTC"});
  check_sequence({"@daily"}, {"2024-06-01T01:00+02:00", "2024-06-01T00:00Z"});
}

TEST_CASE("fixed times that spring skips come once, when the gap ends") {
  check_sequence({"30 2 * * *", kBerlin},
                 {"2024-03-30T02:30+01:00", "2024-03-31T03:00+02:00", "2024-04-01T02:30+02:00"});
  check_sequence({"0,30 2,3 * * *", kBerlin},
                 {"2024-03-31T01:59+01:00", "2024-03-31T03:00+02:00", "2024-03-31T03:30+02:00"});
}

TEST_CASE("a fixed time that autumn repeats comes the first time") {
  const Timing timing{"30 2 * * *", kBerlin};
  check_sequence(timing,
                 {"2024-10-26T02:30+02:00", "2024-10-27T02:30+02:00", "2024-10-28T02:30+01:00"});
  check_sequence(timing, {"2024-10-27T02:10+01:00", "2024-10-28T02:30+01:00"});
}

TEST_CASE("a star in the hour or the minute follows real time") {
  check_sequence({"30 * * * *", kBerlin}, {"2024-03-31T01:30+01:00", "2024-03-31T03:30+02:00"});
  check_sequence({"*/30 2 * * *", kBerlin}, {"2024-03-30T02:30+01:00", "2024-04-01T02:00+02:00"});
  check_sequence({"*/30 2 * * *", kBerlin}, {"2024-10-27T02:30+02:00", "2024-10-27T02:00+01:00"});
  check_sequence({"@hourly", kBerlin}, {"2024-10-27T02:00+02:00", "2024-10-27T02:00+01:00"});
}

TEST_CASE("a rare date is found across many changes of the clocks, in both passes of its hour") {
  check_sequence({"*/60 2 27 10 */7", kBerlin},
                 {"2020-01-01T00:00+01:00", "2024-10-27T02:00+02:00", "2024-10-27T02:00+01:00"});
}

TEST_CASE("Lord Howe changes its clocks by half an hour") {
  check_sequence({"15 2 * * *", kLordHowe}, {"2024-10-05T02:15+10:30", "2024-10-06T02:30+11:00"});
  check_sequence({"45 1 * * *", kLordHowe}, {"2024-04-07T01:45+11:00", "2024-04-08T01:45+10:30"});
  check_sequence({"45 * * * *", kLordHowe}, {"2024-04-07T01:45+11:00", "2024-04-07T01:45+10:30"});
}

TEST_CASE("Santiago changes its clocks at midnight") {
  check_sequence({"@weekly", kSantiago}, {"2024-09-01T00:00-04:00", "2024-09-08T01:00-03:00"});
  check_sequence({"@daily", kSantiago}, {"2024-04-06T00:00-03:00", "2024-04-07T00:00-04:00"});
  check_sequence({"30 * * * sat", kSantiago}, {"2024-04-06T23:30-03:00", "2024-04-06T23:30-04:00"});
}

TEST_CASE("Apia skipped a whole day") {
  check_sequence({"0 12 * * *", kApia},
                 {"2011-12-29T12:00-10:00", "2011-12-31T00:00+14:00", "2011-12-31T12:00+14:00"});
  check_sequence({"0 * 30 * *", kApia}, {"2011-12-29T12:00-10:00", "2012-01-30T00:00+14:00"});
}

TEST_CASE("the clocks also change after the tables of tzdata and cctz end") {
  const std::string year = GENERATE("2038", "2437", "2438", "2838", "9000");
  const Timetable times = Timetable::parse({GENERATE("0 12 1 7 *", "* 12 1 7 *"), kBerlin}).value();
  const cctz::seconds new_year(cctz::civil_second(std::stoi(year)) - cctz::civil_second());
  CHECK(times.local_text(times.next_after({Millis(new_year).count()})) ==
        year + "-07-01T12:00:00+02:00");
}

TEST_CASE("an interval does not drift, however late it is asked") {
  const Timetable times = Timetable::parse({.every = 1500ms}).value();
  for (const int late : {0, 1, 1499})
    CHECK(times.next_after({1'500'000'000'000 + late}).ms == 1'500'000'001'500);
  CHECK(times.next_after({-1}).ms == 0);
  CHECK(times.local_text({1500}) == "1970-01-01T00:00:01.5Z");
}

TEST_CASE("a timing has either an expression or an interval of at least a second") {
  const auto refusal = [](const Timing& timing) {
    return std::string(Timetable::parse(timing).status().message());
  };
  CHECK(refusal({.every = 1s}).empty());
  CHECK_THAT(refusal({}), Contains("either"));
  CHECK_THAT(refusal({.cron = "@daily", .every = 1s}), Contains("either"));
  CHECK_THAT(refusal({.zone = kBerlin, .every = 1s}), Contains("not with every"));
  for (const Millis every : {999ms, -1000ms, Millis::max()})
    CHECK_THAT(refusal({.every = every}), Contains("at least 1s and at most 10 years"));
}

TEST_CASE("positions rise strictly with the times, and lead back to them") {
  const Timing timing{GENERATE("0,45 0-3,23 * * fri-sun", "*/45 0-3,23 * * fri-sun"),
                      GENERATE(as<std::string>(), kBerlin, kLordHowe, kSantiago, kApia)};
  const Timetable times = Timetable::parse(timing).value();
  CHECK(times.position_of({0}) > 0);
  const WallTime end = at("2012-01-02T00:00Z");
  for (WallTime time = at("2011-03-01T00:00Z"); time < end;) {
    const WallTime next = times.next_after(time);
    const std::uint64_t position = times.position_of(next);
    CAPTURE(timing.cron, timing.zone, next.ms);
    REQUIRE(times.position_of(time) < position);
    REQUIRE(times.time_of(position) == next);
    REQUIRE(times.recorded_time_of(position) == next);
    REQUIRE(times.next_after(times.time_of(times.position_of({next.ms - 1}))) == next);
    time = next;
  }
}

// Lagos has the rules that Berlin would have without summer time, and Maputo without winter time.
TEST_CASE("machines with different rules for a zone fire each day's time once") {
  const std::vector machines{
      Timetable::parse({"30 2 * * *", kBerlin}).value(),
      Timetable::parse({"30 2 * * *", GENERATE("Africa/Lagos", "Africa/Maputo")}).value()};
  std::size_t turn = GENERATE(0U, 1U);
  std::uint64_t position = machines[0].position_of(at("2023-12-31T12:00Z"));
  for (cctz::civil_day day(2024); day.year() == 2024; ++day) {
    const Timetable& leader = machines[turn++ % 2];
    const WallTime run = leader.next_after(leader.time_of(position));
    REQUIRE(cctz::civil_day() + (Millis(run.ms) / 24h) == day);
    REQUIRE(leader.position_of(run) > position);
    position = leader.position_of(run);
    // Otherwise the next leader would think that the calendar has gone back, and repeat the run.
    REQUIRE(machines[turn % 2].recorded_time_of(position) == run);
  }
}

}  // namespace timetable_test
