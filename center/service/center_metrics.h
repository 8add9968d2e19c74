// CenterMetrics: the counters of one center, which it logs when it stops. Read them on its loop.
#pragma once

#include <cstdint>
#include <vector>

#include "common/access/access_counts.h"
#include "common/base/containers/histogram.h"
#include "common/base/logger.h"

namespace baton::center {

struct CenterMetrics {
  // The counters never decrease.
  std::uint64_t entries = 0;  // Applied entries, including replayed ones.
  std::uint64_t snapshots = 0;
  std::uint64_t ticks = 0;
  std::uint64_t commands = 0;           // Commands received from managers.
  std::uint64_t commands_refused = 0;   // Invalid, or not allowed for a manager.
  std::uint64_t created_postponed = 0;  // Answered with retry_later for lack of disk or memory.
  std::uint64_t queries = 0;
  std::uint64_t grants = 0;
  std::uint64_t grants_unrouted = 0;  // The manager was disconnected. Level 8 takes them back.
  std::uint64_t shards_declared_offline = 0;
  std::uint64_t managers_refused = 0;  // Refused at HELLO.
  std::uint64_t channels_cut = 0;      // Connections closed for sending too much at once.
  std::uint64_t audit_violations = 0;  // Broken guarantees that the auditor found.
  AccessCounts access;
};

// The log keys are the field names.
inline std::vector<LogField> log_fields(const CenterMetrics& metrics) {
  return {kv("entries", metrics.entries),
          kv("snapshots", metrics.snapshots),
          kv("ticks", metrics.ticks),
          kv("commands", metrics.commands),
          kv("commands_refused", metrics.commands_refused),
          kv("created_postponed", metrics.created_postponed),
          kv("queries", metrics.queries),
          kv("grants", metrics.grants),
          kv("grants_unrouted", metrics.grants_unrouted),
          kv("shards_declared_offline", metrics.shards_declared_offline),
          kv("managers_refused", metrics.managers_refused),
          kv("channels_cut", metrics.channels_cut),
          kv("audit_violations", metrics.audit_violations)};
}

// Histograms of Effects::waited and Effects::ran since this process started serving.
struct TaskTimes {
  Histogram wait;
  Histogram run;

  void add(const std::vector<Millis>& waited, const std::vector<Millis>& ran) {
    add_each(waited, wait);
    add_each(ran, run);
  }

 private:
  // Tasks that travel together have equal times.
  static void add_each(const std::vector<Millis>& times, Histogram& to) {
    for (std::size_t first = 0, end = 0; first < times.size(); first = end) {
      while (end < times.size() && times[end] == times[first]) ++end;
      to.add(times[first], end - first);
    }
  }
};

}  // namespace baton::center
