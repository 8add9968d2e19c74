// The kinds of warnings in the order of a report, each with its usual severity and its runbook.
//
// Programs and the page's translations (web/src/words/needs) go by the names, so those never change.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

#include "common/base/application_values.h"

namespace baton::manager::warnings {

struct KindRow {
  std::string_view name;
  client::Severity severity;
  std::string_view runbook;
};

// clang-format off
inline constexpr auto kKinds = [] {
  using enum client::Severity;
  return std::to_array<KindRow>({
      {"center_away",          kCritical, "no-leader"},
      {"no_leader",            kCritical, "no-leader"},
      {"leader_unreachable",   kCritical, "no-leader"},
      {"all_stopped",          kCritical, ""},
      {"disk_full",            kWarning,  "disk-full"},
      {"disk_slow",            kWarning,  "slow-cluster"},
      {"manager_cut_off",      kWarning,  "manager-down"},
      {"center_cut_off",       kWarning,  "center-down"},
      {"waits_to_lead",        kNote,     ""},
      {"memory_full",          kCritical, "memory-full"},
      {"memory_filling",       kWarning,  "memory-full"},
      {"sends_refused",        kCritical, "sends-refused"},
      {"shards_unavailable",   kCritical, "shard-unavailable"},
      {"host_down",            kWarning,  "manager-down"},
      {"manager_down",         kWarning,  "manager-down"},
      {"shards_degraded",      kWarning,  "manager-down"},
      {"center_down",          kWarning,  "center-down"},
      {"center_doubtful",      kWarning,  "center-down"},
      {"center_behind",        kWarning,  "center-down"},
      {"two_voters",           kWarning,  ""},
      {"missing_copies",       kWarning,  "restore"},
      {"missing_centers",      kWarning,  "restore"},
      {"restore_hold",         kWarning,  "restore"},
      {"audit_violation",      kCritical, "audit-violation"},
      {"topic_gone",           kCritical, ""},
      {"topic_leaderless",     kCritical, "shard-unavailable"},
      {"topic_sealed",         kCritical, "topic-sealed"},
      {"subscription_stalled", kCritical, "subscription-behind"},
      {"schedule_overdue",     kWarning,  "schedule-overdue"},
      {"no_workers",           kCritical, "queue-stuck"},
      {"unknown_function",     kWarning,  "queue-stuck"},
      {"queue_stopped",        kCritical, "queue-stuck"},
      {"queue_slow",           kWarning,  "queue-stuck"},
      {"passed_over",          kWarning,  ""},
      {"queue_failing",        kWarning,  "tasks-failing"},
      {"write_dropped",        kCritical, "write-dropped"},
      {"events_lost",          kCritical, "subscription-behind"},
      {"tasks_quarantined",    kCritical, "tasks-quarantined"},
      {"tasks_held",           kWarning,  "tasks-interrupted"},
      {"agent_offline",        kWarning,  ""},
      {"agent_overloaded",     kWarning,  ""},
      {"queue_paused",         kWarning,  ""},
      {"tasks_dead",           kWarning,  "tasks-failing"},
      {"backup_old",           kWarning,  "backup-old"},
      {"manager_draining",     kNote,     ""},
      {"manager_drained",      kNote,     ""},
      {"upgrade_unfinished",   kNote,     ""},
  });
}();
// clang-format on

// A row of kKinds. A name that is not in the table does not compile.
class Kind {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): the rules name a kind by its text.
  consteval Kind(const char* name)
      : rank_(static_cast<std::size_t>(
            std::ranges::find(kKinds, std::string_view(name), &KindRow::name) - kKinds.begin())) {
    (void)kKinds.at(rank_);
  }

  [[nodiscard]] std::size_t rank() const { return rank_; }
  [[nodiscard]] const KindRow& row() const { return kKinds[rank_]; }

 private:
  std::size_t rank_;
};

}  // namespace baton::manager::warnings
