#include "common/base/text/time_text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>

#include "common/base/text/duration_text.h"

namespace baton {
namespace {

// Scans text from left to right. After any mismatch, ended_well() returns false.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  // Reads a number of exactly `digits` digits.
  int number(std::size_t digits) {
    int value = 0;
    for (std::size_t i = 0; i < digits; ++i) {
      if (rest_.empty() || rest_.front() < '0' || rest_.front() > '9') return fail();
      value = value * 10 + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    return value;
  }
  // Consumes and returns the next character if it is in `characters`. Otherwise returns 0.
  char one_of(std::string_view characters) {
    if (rest_.empty() || characters.find(rest_.front()) == std::string_view::npos) return 0;
    const char found = rest_.front();
    rest_.remove_prefix(1);
    return found;
  }
  void want(std::string_view characters) {
    if (one_of(characters) == 0) fail();
  }
  // Reads a fraction of a second, truncated to milliseconds.
  int fraction_ms() {
    int ms = 0;
    int unit = 100;
    std::size_t digits = 0;
    while (!rest_.empty() && rest_.front() >= '0' && rest_.front() <= '9') {
      ms += (rest_.front() - '0') * unit;
      unit /= 10;
      rest_.remove_prefix(1);
      ++digits;
    }
    if (digits == 0) fail();
    return ms;
  }
  [[nodiscard]] bool ended_well() const { return ok_ && rest_.empty(); }

 private:
  int fail() {
    ok_ = false;
    return 0;
  }

  std::string_view rest_;
  bool ok_ = true;
};

Status not_a_time(std::string_view text) {
  return {ErrorCode::kInvalidArgument,
          "'" + std::string(text) +
              "' is not a time such as 2026-12-24T18:00:00Z or 2026-12-24T19:00:00+01:00"};
}

}  // namespace

std::string rfc3339(std::int64_t wall_ms) {
  const auto ms = static_cast<int>((wall_ms % 1000 + 1000) % 1000);  // Also before 1970.
  const std::time_t seconds = wall_ms / 1000 - (wall_ms % 1000 < 0 ? 1 : 0);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 96> text{};
  std::snprintf(text.data(), text.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ",
                parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min,
                parts.tm_sec, ms);
  return text.data();
}

Result<WallTime> parse_rfc3339(std::string_view text) {
  using namespace std::chrono;
  Scanner scan(text);
  const int year_number = scan.number(4);
  scan.want("-");
  const int month_number = scan.number(2);
  scan.want("-");
  const int day_number = scan.number(2);
  scan.want("Tt ");
  const int hour = scan.number(2);
  scan.want(":");
  const int minute = scan.number(2);
  scan.want(":");
  const int second = scan.number(2);
  const int ms = scan.one_of(".") != 0 ? scan.fraction_ms() : 0;
  int offset_minutes = 0;
  const char sign = scan.one_of("+-");
  if (sign != 0) {
    const int hours_off = scan.number(2);
    scan.want(":");
    const int minutes_off = scan.number(2);
    if (hours_off > 23 || minutes_off > 59) return not_a_time(text);
    offset_minutes = (hours_off * 60 + minutes_off) * (sign == '+' ? 1 : -1);
  } else {
    scan.want("Zz");
  }
  const year_month_day date(year{year_number}, month{static_cast<unsigned>(month_number)},
                            day{static_cast<unsigned>(day_number)});
  if (!scan.ended_well() || !date.ok() || hour > 23 || minute > 59 || second > 60) {
    return not_a_time(text);
  }
  const auto since_1970 = sys_days(date).time_since_epoch() + hours(hour) +
                          minutes(minute - offset_minutes) + seconds(second) + milliseconds(ms);
  // An offset or a leap second can lead out of the years that have four digits.
  constexpr milliseconds kFirst = sys_days(year{0} / 1 / 1).time_since_epoch();
  constexpr milliseconds kEnd = sys_days(year{10'000} / 1 / 1).time_since_epoch();
  return WallTime{std::clamp(milliseconds(since_1970).count(), kFirst.count(), kEnd.count() - 1)};
}

Result<WallTime> parse_when(std::string_view text, WallTime now) {
  const auto time = parse_rfc3339(text);
  if (time.ok()) return time;
  if (const auto duration = parse_from_now(text)) return WallTime{now.ms + duration->count()};
  return Status(ErrorCode::kInvalidArgument,
                time.status().message() + ", nor a duration such as +10m");
}

std::optional<Millis> parse_from_now(std::string_view text) {
  const auto duration = parse_duration(text.starts_with('+') ? text.substr(1) : text);
  return duration.ok() ? std::optional(duration.value()) : std::nullopt;
}

}  // namespace baton
