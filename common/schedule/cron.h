// Cron: an expression of crontab(5). It matches local dates and times, and knows no time zone.
#pragma once

#include <bitset>
#include <string>
#include <string_view>

#include <cctz/civil_time.h>

#include "common/base/status.h"

namespace baton {

class Cron {
 public:
  using Values = std::bitset<60>;

  // Returns invalid_argument with the reason, also for a date that never comes.
  static Result<Cron> parse(std::string_view text);

  // Returns the first match that is later than `time`.
  [[nodiscard]] cctz::civil_minute next_after(cctz::civil_second time) const;
  // Returns true if neither the minute nor the hour has a `*`.
  [[nodiscard]] bool has_fixed_times() const { return has_fixed_times_; }
  // The expression in lower case, with single spaces.
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  Cron() = default;
  [[nodiscard]] bool matches(cctz::civil_day day) const;
  [[nodiscard]] bool ever_matches() const;

  std::string text_;
  Values minutes_;
  Values hours_;
  Values days_;
  Values months_;
  Values weekdays_;                // 1 is Monday, and 7 is Sunday
  bool either_day_field_ = false;  // Neither begins with `*`, so a day needs to match only one.
  bool has_fixed_times_ = false;
};

}  // namespace baton
