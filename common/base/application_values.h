// What Baton tells of an application: its task types with their figures, its workers, and what needs
// attention. The fields are those of the messages in proto/broker.proto; wire_application.h converts them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"

namespace baton::client {

// What happened to the tasks of a type in some time. A percentile is unset if there is nothing to measure.
struct TypeFigures {
  std::uint64_t created = 0;
  std::uint64_t done = 0;
  std::uint64_t failed = 0;  // Attempts that failed or timed out.
  std::uint64_t dead = 0;
  std::optional<Millis> wait_p50{};  // From becoming ready to being claimed.
  std::optional<Millis> wait_p95{};
  std::optional<Millis> run_p50{};  // From a claim to its end.
  std::optional<Millis> run_p95{};
};

// One task type in one queue.
struct TypeInfo {
  std::string type{};
  std::string queue{};
  std::uint64_t waiting = 0;  // Ready and delayed tasks.
  std::uint64_t ready = 0;
  std::uint64_t running = 0;
  std::uint32_t workers = 0;  // Workers and agents that are known to run it.
  bool unserved = false;      // It has waiting tasks, and it is certain that no worker knows it.
  TypeFigures total{};
  Millis span{0};                    // The time that `total` covers.
  std::vector<TypeFigures> steps{};  // Oldest first.
  std::string last_failure{};        // The first 200 bytes of its reason.
  std::optional<Millis> last_failure_age{};
  std::optional<Millis> failing_for{};  // Unset if no attempt has failed in the last 5 minutes.
};

// Selects the types of a list. An empty name matches all.
struct TypeFilter {
  std::string queue{};
  std::string type{};
  bool day = false;    // The last day instead of the last hour.
  bool steps = false;  // Fills TypeInfo::steps.
};

struct TypePage {
  std::vector<TypeInfo> types{};  // Ordered by type and queue.
  WallTime end{};                 // Now, which is where the last step ends.
  Millis step{0};                 // The length of each step but the last.
  Millis last_step{0};            // How much of the last step has passed.
  bool more = false;              // There are further types, which are left out.
};

struct ServedQueue {
  std::string name{};
  std::vector<std::string> types{};  // Those that the worker has a handler for.
  bool any_type = false;             // It also takes tasks of other types.

  friend bool operator==(const ServedQueue&, const ServedQueue&) = default;
};

// What a worker tells about itself.
struct WorkerProfile {
  std::string host{};
  std::string software{};         // Its package and version.
  std::uint32_t concurrency = 0;  // 0 if it is not known.
  std::vector<ServedQueue> queues{};
};

enum class Severity : std::uint8_t {
  kNote = 0,      // Something is under way, and needs nobody now.
  kWarning = 1,   // Somebody should look.
  kCritical = 2,  // Work has stopped, or data is at risk.
};
constexpr const char* to_string(Severity severity) {
  if (severity == Severity::kNote) return "note";
  return severity == Severity::kCritical ? "critical" : "warning";
}

// A name or a number in the text of a warning.
struct WarningFact {
  std::string name{};
  std::string text{};  // Empty if it is a number.
  std::optional<std::uint64_t> number{};
};

struct Warning {
  std::string kind{};  // For programs, such as "host_down".
  Severity severity = Severity::kWarning;
  std::string text{};   // What is wrong, in an English sentence.
  std::string quote{};  // A failure's reason, which follows `text`.
  std::string advice{};
  std::string runbook{};  // The name of a page in docs/runbooks.
  TaskId task{};          // A task that shows the problem.
  std::vector<WarningFact> facts{};
};

// The counts are of the queues that the user may look at.
struct StatusTotals {
  std::uint64_t queues = 0;
  std::uint64_t ready = 0;
  std::uint64_t delayed = 0;  // Also the blocked tasks.
  std::uint64_t running = 0;
  std::uint64_t dead = 0;
  std::uint32_t workers = 0;
  std::uint32_t managers = 0;  // 0 if the user may not see them, like the next three.
  std::uint32_t managers_up = 0;
  std::uint32_t centers = 0;
  std::uint32_t centers_up = 0;
};

struct StatusReport {
  std::vector<Warning> warnings{};  // The most harmful first.
  std::uint32_t more_warnings = 0;
  std::optional<StatusTotals> totals{};  // Unset if no center could be reached.
  bool partial = false;                  // Not everything could be examined.
};

}  // namespace baton::client
