#include "manager/service/status/report.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <set>
#include <string_view>
#include <utility>

#include "manager/service/status/rules.h"

namespace baton::manager::warnings {
namespace {

client::StatusTotals totals_of(const Facts& facts) {
  client::StatusTotals totals{.queues = facts.queues.size()};
  for (const v1::QueueInfo& queue : facts.queues) {
    totals.ready += queue.ready();
    totals.delayed += queue.delayed() + queue.blocked();
    totals.running += queue.claimed();
    totals.dead += queue.dead();
  }
  std::set<std::string_view> names;  // A worker may have several sessions.
  for (const v1::ConsumerInfo& worker : facts.workers) {
    if (!is_gone(worker) && (worker.name().empty() || names.insert(worker.name()).second))
      ++totals.workers;
  }
  if (facts.managers.empty()) return totals;
  totals.managers = static_cast<std::uint32_t>(facts.managers.size());
  totals.managers_up =
      static_cast<std::uint32_t>(std::ranges::count(facts.managers, true, &v1::ManagerInfo::up));
  // A center that is too old to list the centers is the only one.
  totals.centers = std::max(static_cast<std::uint32_t>(facts.centers.size()), 1U);
  totals.centers_up =
      totals.centers - static_cast<std::uint32_t>(std::ranges::count(facts.centers, v1::CENTER_DOWN,
                                                                     &v1::CenterMember::state));
  return totals;
}

}  // namespace

Draft draft_report(const Facts& facts) {
  Draft draft;
  client::StatusReport& report = draft.report;
  Findings found;
  if (facts.outage) {
    warn_of_outage(facts, *facts.outage, found);
  } else {
    for (const auto rules :
         {warn_of_daemons, warn_of_cluster, warn_of_workers, warn_of_work, warn_of_sources})
      rules(facts, found);
    report.totals = totals_of(facts);
    report.more_warnings = static_cast<std::uint32_t>(facts.more_dead_groups);
  }
  report.partial = facts.partial || facts.outage;
  std::array<std::size_t, kKinds.size()> of_kind{};
  for (Finding& finding : std::move(found).in_order()) {
    if (report.warnings.size() == kWarningsMax || ++of_kind[finding.rank] > kWarningsOfKindMax) {
      ++report.more_warnings;
      continue;
    }
    if (finding.lookup && draft.lookups.size() < kLookupsMax)
      draft.lookups.emplace(report.warnings.size(), std::move(*finding.lookup));
    report.warnings.push_back(std::move(finding.warning));
  }
  return draft;
}

}  // namespace baton::manager::warnings
