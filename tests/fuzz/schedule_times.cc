// T14: the timing of a schedule. It must be refused with a message, or have times and positions that
// rise, and plans that account for each due time. The input is text, so its seeds are written by hand.
//
//   lines: cron | zone | every, in ms | the start, in ms since 1970 | a number for the policies
#include <algorithm>
#include <array>
#include <cstdlib>
#include <sstream>
#include <string>
#include <vector>

#include "common/base/text/utf8.h"
#include "common/schedule/run_plan.h"
#include "tests/fuzz/fuzz_input.h"

namespace baton::fuzz {
namespace {

constexpr std::size_t kTimesChecked = 6;
constexpr std::uint64_t kYear10000 = 253'402'300'800'000;

WallTime checked_next(const Timetable& times, WallTime from) {
  const WallTime next = times.next_after(from);
  FUZZ_CHECK(next > from, "a time that does not rise");
  for (const WallTime between : {from, WallTime{(from.ms + next.ms) / 2}, WallTime{next.ms - 1}}) {
    const std::uint64_t position = times.position_of(between);
    FUZZ_CHECK(times.next_after(between) == next, "a time that depends on when it is asked for");
    FUZZ_CHECK(position > 0 && position < times.position_of(next), "a position that does not rise");
    FUZZ_CHECK(times.next_after(times.time_of(position)) == next, "a position that loses a time");
    FUZZ_CHECK(times.recorded_time_of(position) <= between, "a position in the future");
  }
  FUZZ_CHECK(times.time_of(times.position_of(next)) == next, "a position of another time");
  return next;
}

void check_times(const Timetable& times, WallTime start, std::uint64_t policies) {
  std::vector due{checked_next(times, start)};
  while (due.size() < kTimesChecked) due.push_back(checked_next(times, due.back()));
  const WallTime now{due.back().ms - static_cast<std::int64_t>(policies / 18 % 2)};
  if (now < due.back()) due.pop_back();

  const Schedule schedule{.missed = static_cast<MissedPolicy>(policies % 3),
                          .overlap = static_cast<OverlapPolicy>(policies / 3 % 3)};
  const RunPlan plan = plan_runs(schedule, times, start, now, policies / 9 % 2 == 1);
  FUZZ_CHECK(plan.skipped() + plan.runs.size() == due.size(), "a time without a run or a reason");
  FUZZ_CHECK(std::equal(plan.runs.rbegin(), plan.runs.rend(), due.rbegin()),
             "a run at a wrong time");
  FUZZ_CHECK(plan.skipped() == 0 || plan.last_skipped == due[plan.skipped() - 1],
             "a skip that ends at a wrong time");
}

void check_timing(const std::string& text) {
  std::istringstream input(text);
  std::array<std::string, 5> lines;
  for (std::string& line : lines) std::getline(input, line);
  const auto number = [&](std::size_t line) {
    return std::strtoull(lines[line].c_str(), nullptr, 10);
  };
  const Result<Timetable> times = Timetable::parse({lines[0], lines[1], Millis(number(2))});
  if (!times.ok()) {
    const std::string message = times.status().message();
    FUZZ_CHECK(!message.empty() && message.size() < 10'000 && is_utf8(message),
               "an unreadable refusal");
    return;
  }
  const Result<Timetable> stored = Timetable::parse(times.value().timing());
  FUZZ_CHECK(stored.ok() && stored.value().timing() == times.value().timing(),
             "a timing that changes when it is stored");
  check_times(times.value(), {static_cast<std::int64_t>(number(3) % kYear10000)}, number(4));
}

}  // namespace
}  // namespace baton::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  baton::fuzz::check_timing(std::string(baton::fuzz::FuzzInput(data, size).rest()));
  return 0;
}
