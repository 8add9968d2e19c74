// The counters of a manager, which it also prints in its last log line. They need no locks, because
// only the node's loop uses them.
#pragma once

#include <cstdint>
#include <vector>

#include "common/access/access_counts.h"
#include "common/base/containers/histogram.h"
#include "common/base/logger.h"

namespace baton::manager {

struct ManagerMetrics {
  // Producing. Every item of a PRODUCED answer counts as confirmed or refused.
  std::uint64_t tasks_confirmed = 0;
  std::uint64_t tasks_refused = 0;
  std::uint64_t tasks_repeated = 0;  // Produced again and found already stored.
  std::uint64_t tasks_reported = 0;  // Acknowledged by the ledger.
  std::uint64_t tasks_paced = 0;     // Confirmed late on purpose; see surplus_pacer.h.
  Histogram confirm;                 // Time from PRODUCE to PRODUCED, per confirmed task.
  // Consuming.
  std::uint64_t claims_delivered = 0;
  std::uint64_t claims_delivered_from_peers = 0;  // Those whose payload came from another manager.
  std::uint64_t given_back_undelivered = 0;
  std::uint64_t given_back_unreachable = 0;
  std::uint64_t given_back_damaged = 0;
  std::uint64_t operations = 0;
  std::uint64_t heartbeats = 0;
  std::uint64_t weight_handed_out = 0;  // To consumers and to peers; see task_weight().
  std::uint64_t events_published = 0;   // Appended to the topics that it leads.
  // Serving other managers.
  std::uint64_t payloads_served = 0;
  // Garbage collection.
  std::uint64_t stretches_collected = 0;
  std::uint64_t stretches_asked_about = 0;
  std::uint64_t survivor_bytes_copied = 0;  // out of the log
  std::uint64_t results_settled = 0;
  // How often the center was reached.
  std::uint64_t center_connections = 0;
  // Callers.
  AccessCounts access;
  std::uint64_t user_changes = 0;
};

// Returns the counters, keyed by their member names.
inline std::vector<LogField> log_fields(const ManagerMetrics& metrics) {
  return {kv("tasks_confirmed", metrics.tasks_confirmed),
          kv("tasks_refused", metrics.tasks_refused),
          kv("tasks_repeated", metrics.tasks_repeated),
          kv("tasks_reported", metrics.tasks_reported),
          kv("claims_delivered", metrics.claims_delivered),
          kv("claims_delivered_from_peers", metrics.claims_delivered_from_peers),
          kv("given_back_undelivered", metrics.given_back_undelivered),
          kv("given_back_unreachable", metrics.given_back_unreachable),
          kv("given_back_damaged", metrics.given_back_damaged),
          kv("operations", metrics.operations),
          kv("heartbeats", metrics.heartbeats),
          kv("payloads_served", metrics.payloads_served),
          kv("stretches_collected", metrics.stretches_collected),
          kv("results_settled", metrics.results_settled),
          kv("center_connections", metrics.center_connections),
          kv("tasks_paced", metrics.tasks_paced),
          kv("weight_handed_out", metrics.weight_handed_out)};
}

}  // namespace baton::manager
