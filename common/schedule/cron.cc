#include "common/schedule/cron.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "common/base/text/plain_text.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kCronBytesMax = 1024;
constexpr std::array kMonthNames{"january"sv,   "february"sv, "march"sv,    "april"sv,
                                 "may"sv,       "june"sv,     "july"sv,     "august"sv,
                                 "september"sv, "october"sv,  "november"sv, "december"sv};
constexpr std::array kDayNames{"sunday"sv,   "monday"sv, "tuesday"sv, "wednesday"sv,
                               "thursday"sv, "friday"sv, "saturday"sv};
constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kShorthands{
    {{"@hourly", "0 * * * *"},
     {"@daily", "0 0 * * *"},
     {"@midnight", "0 0 * * *"},
     {"@weekly", "0 0 * * 0"},
     {"@monthly", "0 0 1 * *"},
     {"@yearly", "0 0 1 1 *"},
     {"@annually", "0 0 1 1 *"}}};

struct Field {
  std::string_view name;
  unsigned min = 0;
  unsigned max = 0;
  std::span<const std::string_view> names{};  // of the values from `min` on
};
constexpr unsigned kSunday = 7;  // It is also 0.
constexpr Field kMinute{"minute", 0, 59};
constexpr Field kHour{"hour", 0, 23};
constexpr Field kDay{"day of the month", 1, 31};
constexpr Field kMonth{"month", 1, 12, kMonthNames};
constexpr Field kWeekday{"day of the week", 0, kSunday, kDayNames};

Status bad_cron(const std::string& why) { return {ErrorCode::kInvalidArgument, "cron: " + why}; }

Status bad_field(const Field& field, std::string_view text, const std::string& why) {
  return bad_cron("'" + visible(text) + "' in the " + std::string(field.name) + " " + why);
}

// Text that was copied from a web page or a file may have no-break spaces, or a byte order mark.
std::string normalized(std::string_view text) {
  constexpr std::array kSpaces{" "sv, "\t"sv, "\r"sv, "\n"sv, "\u00a0"sv, "\ufeff"sv};
  std::string result;
  while (!text.empty()) {
    const auto* space =
        std::ranges::find_if(kSpaces, [&](auto one) { return text.starts_with(one); });
    if (space == kSpaces.end()) {
      result += text[0] >= 'A' && text[0] <= 'Z' ? static_cast<char>(text[0] - 'A' + 'a') : text[0];
    } else if (!result.empty() && !result.ends_with(' ')) {
      result += ' ';
    }
    text.remove_prefix(space == kSpaces.end() ? 1 : space->size());
  }
  if (result.ends_with(' ')) result.pop_back();
  return result;
}

std::vector<std::string_view> split_at(char separator, std::string_view text) {
  std::vector<std::string_view> parts;
  for (std::size_t from = 0; from <= text.size(); from += parts.back().size() + 1)
    parts.push_back(text.substr(from, text.find(separator, from) - from));
  return parts;
}

Result<unsigned> parse_value(const Field& field, std::string_view text) {
  if (const auto number = parse_integer<unsigned>(text);
      number && *number >= field.min && *number <= field.max)
    return *number;
  for (unsigned i = 0; i < field.names.size(); ++i) {
    if (text.size() >= 3 && field.names[i].starts_with(text)) return field.min + i;
  }
  if (text == "?") return bad_field(field, text, "is not part of crontab(5); write * instead");
  const bool has_l_or_w =
      (text.size() <= 2 || parse_integer<unsigned>(text.substr(0, text.size() - 1))) &&
      (text.ends_with('l') || text.ends_with('w'));
  if (has_l_or_w || text.find('#') != std::string_view::npos)
    return bad_field(field, text, "is not part of crontab(5), which has no L, W or #");
  const std::string or_name =
      field.names.empty() ? "" : " or a name such as " + std::string(field.names[1].substr(0, 3));
  return bad_field(field, text,
                   "is not a number from " + std::to_string(field.min) + " to " +
                       std::to_string(field.max) + or_name);
}

// Parses "*", "A" or "A-B", and returns the first and the last value.
Result<std::pair<unsigned, unsigned>> parse_range(const Field& field, std::string_view text) {
  if (text == "*") return std::pair(field.min, field.max);
  const std::size_t dash = text.find('-');
  BATON_ASSIGN_OR_RETURN(const unsigned first, parse_value(field, text.substr(0, dash)));
  if (dash == std::string_view::npos) return std::pair(first, first);
  BATON_ASSIGN_OR_RETURN(unsigned last, parse_value(field, text.substr(dash + 1)));
  if (field.name == kWeekday.name && first > 0 && last == 0) last = kSunday;  // as in sat-sun
  if (first > last)
    return bad_field(field, text, "runs backwards; write two ranges with a comma between them");
  return std::pair(first, last);
}

Result<Cron::Values> parse_field(const Field& field, std::string_view text) {
  Cron::Values values;
  for (const std::string_view item : split_at(',', text)) {
    const std::size_t slash = item.find('/');
    BATON_ASSIGN_OR_RETURN(const auto range, parse_range(field, item.substr(0, slash)));
    unsigned step = 1;
    if (slash != std::string_view::npos) {
      step = parse_integer<unsigned>(item.substr(slash + 1)).value_or(0);
      // Whoever writes */90 expects 90 minutes, but would get every hour.
      if (const unsigned most = field.max - field.min + 1; step == 0 || step > most)
        return bad_field(field, item, "needs a step from 1 to " + std::to_string(most));
      if (item.find_first_of("*-") == std::string_view::npos) {
        return bad_field(field, item,
                         "has a step without a range; write " + std::to_string(range.first) + "-" +
                             std::to_string(field.max) + "/" + std::to_string(step));
      }
    }
    for (unsigned value = range.first; value <= range.second; value += step) values.set(value);
  }
  return values;
}

Result<std::vector<std::string_view>> five_fields(std::string_view text) {
  for (const auto& [shorthand, meaning] : kShorthands) {
    if (text == shorthand) return split_at(' ', meaning);
  }
  if (text.starts_with('@'))
    return bad_cron(
        "the shorthands are @hourly, @daily, @midnight, @weekly, @monthly, @yearly and @annually");
  if (text.find("tz=") != std::string_view::npos)
    return bad_cron("give the time zone separately, in the option zone");
  std::vector<std::string_view> fields = split_at(' ', text);
  if (fields.size() == 5) return fields;
  return bad_cron(
      "it needs five fields (minute, hour, day of the month, month, day of the week), but has " +
      std::to_string(text.empty() ? 0 : fields.size()) +
      (fields.size() > 5 ? "; there is no field for seconds or years" : ""));
}

bool has(const Cron::Values& values, int value) { return values[static_cast<std::size_t>(value)]; }

}  // namespace

Result<Cron> Cron::parse(std::string_view text) {
  if (text.size() > kCronBytesMax) return bad_cron("an expression has at most 1,024 bytes");
  Cron cron;
  cron.text_ = normalized(text);
  BATON_ASSIGN_OR_RETURN(const auto fields, five_fields(cron.text_));
  BATON_ASSIGN_OR_RETURN(cron.minutes_, parse_field(kMinute, fields[0]));
  BATON_ASSIGN_OR_RETURN(cron.hours_, parse_field(kHour, fields[1]));
  BATON_ASSIGN_OR_RETURN(cron.days_, parse_field(kDay, fields[2]));
  BATON_ASSIGN_OR_RETURN(cron.months_, parse_field(kMonth, fields[3]));
  BATON_ASSIGN_OR_RETURN(cron.weekdays_, parse_field(kWeekday, fields[4]));
  if (cron.weekdays_[0]) cron.weekdays_.set(kSunday);
  cron.either_day_field_ = !fields[2].starts_with('*') && !fields[4].starts_with('*');
  cron.has_fixed_times_ =
      std::ranges::count(fields[0], '*') + std::ranges::count(fields[1], '*') == 0;
  if (!cron.ever_matches())
    return bad_cron("this date never comes, because none of the months has such a day");
  return cron;
}

// Each date falls on each day of the week sooner or later.
bool Cron::ever_matches() const {
  constexpr int kLeapYear = 2000;
  int first_day = 1;
  while (!has(days_, first_day)) ++first_day;
  for (int month = 1; month <= 12; ++month) {
    if (has(months_, month) && cctz::civil_day(kLeapYear, month, first_day).month() == month)
      return true;
  }
  return either_day_field_;
}

bool Cron::matches(cctz::civil_day day) const {
  const bool by_date = has(days_, day.day());
  const bool by_weekday = has(weekdays_, static_cast<int>(cctz::get_weekday(day)) + 1);
  return either_day_field_ ? by_date || by_weekday : by_date && by_weekday;
}

cctz::civil_minute Cron::next_after(cctz::civil_second time) const {
  for (cctz::civil_minute at = cctz::civil_minute(time) + 1;;) {
    if (!has(months_, at.month())) {
      at = cctz::civil_month(at) + 1;
    } else if (!matches(cctz::civil_day(at))) {
      at = cctz::civil_day(at) + 1;
    } else if (!has(hours_, at.hour())) {
      at = cctz::civil_hour(at) + 1;
    } else if (!has(minutes_, at.minute())) {
      ++at;
    } else {
      return at;
    }
  }
}

}  // namespace baton
