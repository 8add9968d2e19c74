#include "common/base/text/duration_text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cmath>
#include <span>

#include "common/base/text/plain_text.h"

namespace baton {
namespace {

struct Unit {
  std::string_view name;
  std::uint64_t size;
  std::array<std::string_view, 4> other_names = {};
};

constexpr std::uint64_t kDayMs = 86'400'000;
constexpr double kDurationMaxMs = 10'000.0 * kDayMs;

// Longest first, so that printing uses the largest unit that fits.
constexpr std::array<Unit, 7> kDurationUnits = {{
    {"y", 365 * kDayMs, {"year", "years"}},
    {"w", 7 * kDayMs, {"week", "weeks"}},
    {"d", kDayMs, {"day", "days"}},
    {"h", 3'600'000, {"hr", "hrs", "hour", "hours"}},
    {"m", 60'000, {"min", "mins", "minute", "minutes"}},
    {"s", 1000, {"sec", "secs", "second", "seconds"}},
    {"ms", 1, {"msec", "millisecond", "milliseconds"}},
}};
constexpr std::array<Unit, 4> kByteUnits = {{{"TiB", std::uint64_t{1} << 40, {"t", "ti", "tib"}},
                                             {"GiB", std::uint64_t{1} << 30, {"g", "gi", "gib"}},
                                             {"MiB", std::uint64_t{1} << 20, {"m", "mi", "mib"}},
                                             {"KiB", std::uint64_t{1} << 10, {"k", "ki", "kib"}}}};

// Returns the size of the unit with this name in lower case, or 0 if there is no such unit.
std::uint64_t unit_size(std::span<const Unit> units, std::string_view name) {
  const auto found = std::ranges::find_if(units, [&](const Unit& unit) {
    return unit.name == name || std::ranges::count(unit.other_names, name) > 0;
  });
  return name.empty() || found == units.end() ? 0 : found->size;
}

// Removes and returns the leading run of `characters`. Blanks after the run are removed too.
std::string_view take_run(std::string_view& text, std::string_view characters) {
  const std::string_view run = text.substr(0, text.find_first_not_of(characters));
  text = trimmed(text.substr(run.size()));
  return run;
}

bool has_unit_capital_m(std::string_view text) {
  for (std::size_t at = text.find('M'); at != std::string_view::npos; at = text.find('M', at + 1)) {
    if (at + 1 == text.size() || std::isalpha(static_cast<unsigned char>(text[at + 1])) == 0)
      return true;
  }
  return false;
}

}  // namespace

Result<Millis> parse_duration(std::string_view text) {
  const auto refuse = [&](std::string_view cause = {}) {
    return not_a(text, "duration such as 250ms, 10s, 5m or 1h30m", cause);
  };
  if (has_unit_capital_m(text))
    return refuse("M could mean months; write m for minutes, or d for days");
  const std::string plain = lower_case(trimmed(text));
  if (plain == "0") return Millis(0);

  double total_ms = 0;
  std::string_view rest = plain;
  do {
    const std::string_view number = take_run(rest, "0123456789.");
    double count = 0;
    const auto [end, error] = std::from_chars(number.begin(), number.end(), count);
    if (error != std::errc() || end != number.end()) return refuse();
    if (rest.empty()) return refuse("the number needs a unit");
    const std::uint64_t unit =
        unit_size(kDurationUnits, take_run(rest, "abcdefghijklmnopqrstuvwxyz"));
    if (unit == 0) return refuse();
    total_ms += count * static_cast<double>(unit);
  } while (!rest.empty());
  if (total_ms > kDurationMaxMs) return refuse("it is more than 10000 days");
  return Millis(std::llround(total_ms));
}

std::string to_text(Millis duration) {
  if (duration.count() == 0) return "0s";
  std::string text = duration.count() < 0 ? "-" : "";
  std::uint64_t left = duration.count() < 0 ? 0 - static_cast<std::uint64_t>(duration.count())
                                            : static_cast<std::uint64_t>(duration.count());
  for (const Unit& unit : kDurationUnits) {
    // Weeks and years are not printed, since programs read what earlier releases have printed.
    if (unit.size > kDayMs || left < unit.size) continue;
    text += std::to_string(left / unit.size);
    text += unit.name;
    left %= unit.size;
  }
  return text;
}

std::string timeout_reason(Millis limit) {
  std::string fraction = "." + std::to_string(1000 + limit.count() % 1000).substr(1);
  fraction.erase(fraction.find_last_not_of("0.") + 1);
  return "timeout after " + std::to_string(limit.count() / 1000) + fraction + " s";
}

Result<std::uint64_t> parse_bytes(std::string_view text) {
  const std::string plain = lower_case(trimmed(text));
  std::string_view name = plain;
  const std::string_view number = take_run(name, "0123456789");
  const std::uint64_t unit = name.empty() || name == "b" ? 1 : unit_size(kByteUnits, name);
  std::uint64_t count = 0;
  const auto [end, error] = std::from_chars(number.begin(), number.end(), count);
  if (error == std::errc() && unit != 0 && count <= UINT64_MAX / unit) return count * unit;
  const bool is_ambiguous = name == "kb" || name == "mb" || name == "gb" || name == "tb";
  return not_a(text, "size such as 512, 64KiB, 16MiB or 1GiB",
               is_ambiguous ? "its unit could count in powers of 1000 or 1024" : "");
}

std::string bytes_text(std::uint64_t bytes) {
  for (const Unit& unit : kByteUnits) {
    if (bytes != 0 && bytes % unit.size == 0)
      return std::to_string(bytes / unit.size).append(unit.name);
  }
  return std::to_string(bytes);
}

}  // namespace baton
