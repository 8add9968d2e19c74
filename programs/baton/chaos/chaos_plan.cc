#include "programs/baton/chaos/chaos_plan.h"

#include <charconv>
#include <cmath>
#include <set>

#include <CLI/CLI.hpp>

#include "common/base/text/duration_text.h"

namespace baton::commands {
namespace {

// A longer one would let the leases of agents and of the AMQP door run out.
constexpr Millis kChaosDelayMax = std::chrono::seconds(2);
constexpr int kChaosCutPercentMax = 20;  // Work must still get done.

Status wrong_chaos(const std::string& part, const std::string& wanted) {
  return {ErrorCode::kInvalidArgument, "'" + part + "': write " + wanted};
}

Result<std::uint64_t> parse_share(const std::string& part, const std::string& value, int most) {
  double percent = 0;
  const char* end = value.data() + value.size();
  const auto [stopped, error] = std::from_chars(value.data(), end, percent);
  if (error != std::errc() || CLI::detail::trim_copy(std::string(stopped, end)) != "%" ||
      std::isnan(percent) || percent < 0 || percent > most)
    return wrong_chaos(part, "a share from 0% to " + std::to_string(most) + "%, such as 0.5%");
  return static_cast<std::uint64_t>(std::ceil(percent * ChaosPlan::kWhole / 100));
}

}  // namespace

Result<ChaosPlan> ChaosPlan::parse(std::string_view text) {
  ChaosPlan plan;
  std::set<std::string> seen;
  for (std::string& part : CLI::detail::split(std::string(text), ',')) {
    if (CLI::detail::trim(part).empty()) continue;
    const std::size_t equals = part.find('=');
    const std::string name = CLI::detail::trim_copy(part.substr(0, equals));
    const std::string value = CLI::detail::trim_copy(part.substr(equals + 1));
    if (value.find('=') != std::string::npos) return wrong_chaos(part, "commas between the parts");
    if (!seen.insert(name).second) return wrong_chaos(part, name + " only once");
    if (name == "delay") {
      const Result<Millis> delay = parse_duration(value);
      if (!delay.ok() || delay.value() > kChaosDelayMax)
        return wrong_chaos(part, "a time of up to " + to_text(kChaosDelayMax) + ", such as 50ms");
      plan.delay = delay.value();
    } else if (name == "again") {
      BATON_ASSIGN_OR_RETURN(plan.again, parse_share(part, value, 100));
    } else if (name == "cut") {
      BATON_ASSIGN_OR_RETURN(plan.cut, parse_share(part, value, kChaosCutPercentMax));
    } else {
      seen.clear();
      break;
    }
    plan.text.append(plan.text.empty() ? "" : ",").append(name).append("=").append(value);
  }
  if (seen.empty()) return wrong_chaos(std::string(text), "any of delay=50ms,again=2%,cut=1%");
  return plan;
}

}  // namespace baton::commands
