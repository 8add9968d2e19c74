#include "common/base/text/time_text.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <ctime>
#include <string>

#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"

namespace baton {
namespace {

// Scans text from left to right. After any mismatch, ok() returns false.
class Scanner {
 public:
  explicit Scanner(std::string_view text) : rest_(text) {}

  // Reads a number of exactly `digits` digits.
  int number(std::size_t digits) {
    int value = 0;
    for (std::size_t i = 0; i < digits; ++i) {
      if (!sees(kDigits)) return fail();
      value = value * 10 + (rest_.front() - '0');
      rest_.remove_prefix(1);
    }
    return value;
  }
  // Reads the next character, which must be in `characters`.
  void want(std::string_view characters) {
    if (!sees(characters)) fail();
    if (ok_) rest_.remove_prefix(1);
  }
  // Reads a separator and the two digits after it.
  int part(std::string_view separators) {
    want(separators);
    return number(2);
  }
  // Reads a fraction of a second, truncated to milliseconds.
  int fraction_ms() {
    want(".,");
    int ms = number(1) * 100;
    for (int unit = 10; sees(kDigits); unit /= 10) ms += number(1) * unit;
    return ms;
  }
  [[nodiscard]] bool sees(std::string_view characters) const {
    return !rest_.empty() && characters.find(rest_.front()) != std::string_view::npos;
  }
  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  static constexpr std::string_view kDigits = "0123456789";

  int fail() {
    ok_ = false;
    return 0;
  }

  std::string_view rest_;
  bool ok_ = true;
};

Status not_a_time(std::string_view text, std::string_view cause = {}) {
  return not_a(text, "time such as 2026-12-24T18:00:00Z or 2026-12-24 19:00+01:00", cause);
}

// Returns how far `zone`, the end of `text` in lower case, is ahead of UTC.
Result<std::chrono::minutes> parse_zone(std::string_view zone, std::string_view text) {
  if (zone == "z" || zone == "utc" || zone == "gmt") return std::chrono::minutes(0);
  if (zone.empty())
    return not_a_time(text, "it has no time zone; add Z for UTC, or an offset such as +01:00");
  if (zone.front() >= 'a' && zone.front() <= 'z')
    return not_a_time(text, "it names its time zone; write the offset from UTC instead");
  Scanner scan(zone);
  const int hours = scan.part("+-");
  if (scan.sees(":")) scan.want(":");
  const int minutes = zone.size() > 3 ? scan.number(2) : 0;
  if (!scan.ok() || !scan.rest().empty()) return not_a_time(text);
  if (hours > 23 || minutes > 59) return not_a_time(text, "that offset does not exist");
  return std::chrono::minutes(hours * 60 + minutes) * (zone.front() == '+' ? 1 : -1);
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
  const std::string plain = lower_case(trimmed(text));
  Scanner scan(plain);
  const int year_number = scan.number(4);
  const auto month_number = static_cast<unsigned>(scan.part("-"));
  const auto day_number = static_cast<unsigned>(scan.part("-"));
  const int hour = scan.part("t ");
  const int minute = scan.part(":");
  const bool has_seconds = scan.sees(":");
  const int second = has_seconds ? scan.part(":") : 0;
  const int ms = has_seconds && scan.sees(".,") ? scan.fraction_ms() : 0;
  if (!scan.ok()) return not_a_time(text);
  BATON_ASSIGN_OR_RETURN(const minutes offset, parse_zone(trimmed(scan.rest()), text));
  const year_month_day date(year{year_number}, month{month_number}, day{day_number});
  if (!date.ok() || hour > 23 || minute > 59 || second > 60)
    return not_a_time(text, "that day or time of day does not exist");
  const auto since_1970 = sys_days(date).time_since_epoch() + hours(hour) + minutes(minute) +
                          seconds(second) + milliseconds(ms) - offset;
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
                time.status().message() + ". A duration such as +10m is also allowed");
}

std::optional<Millis> parse_from_now(std::string_view text) {
  text = trimmed(text);
  const auto duration = parse_duration(text.starts_with('+') ? text.substr(1) : text);
  return duration.ok() ? std::optional(duration.value()) : std::nullopt;
}

}  // namespace baton
