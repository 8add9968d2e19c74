// TypeKeeper: keeps the figures of the most active pairs of queue and task type.
//
// A pair's activity is the number of its transitions (places.h). Whatever the tasks are, this takes at
// most 45 MB, and about 1 MB for 40 busy types. All times are the ledger's real time since the start of
// this object.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "center/core/ledger.h"
#include "center/service/figures/places.h"
#include "center/service/figures/task_stopwatch.h"
#include "center/service/figures/type_counts.h"
#include "center/service/figures/type_timeline.h"

namespace baton::center {

class TypeKeeper {
 public:
  static constexpr std::size_t kTypesMax = 200;
  // Failures that are this far apart do not belong together.
  static constexpr Millis kFailurePause = std::chrono::minutes(5);
  // So many completions make up for a failure. A type is failing if more than one attempt in five fails.
  static constexpr std::uint64_t kFailureWeight = 4;
  static constexpr std::uint64_t kFailureScoreMax = 100 * kFailureWeight;

  struct Record {
    std::optional<Millis>
        began{};  // Set by the first transition. The timeline is whole since then.
    TypeTimeline timeline{};
    std::string last_failure{};
    std::optional<Millis> failed_at{};
    Millis failing_since{0};
    std::uint64_t failure_score = 0;  // The completions that would make up for the recent failures.
    TypeTotals totals{};              // of the term `term`
    std::uint64_t term = 0;
  };

  // The ledger must outlive this object. The tasks that wait or run count as activity, so a type that
  // is stuck has a place too. That looks at each task, unless none has a type or a name.
  explicit TypeKeeper(const Ledger& ledger);

  // REQUIRES: `effects` are those of the ledger's last entry. Those without types may be left out.
  void add(const Effects& effects, Millis now);
  void begin_term() { ++term_; }

  // Sets the figures and the failures of `info`, but not its numbers of tasks.
  void fill(TypeName name, client::PastSpan span, bool with_steps, Millis now,
            client::TypeInfo& info) const;
  // Returns what has happened since begin_term(), or since the pair got its place if that is later.
  [[nodiscard]] TypeTotals totals_of(const Record& record) const {
    return record.term == term_ ? record.totals : TypeTotals();
  }
  [[nodiscard]] const Places<TypeKey, Record>& places() const { return places_; }
  [[nodiscard]] TypeCounts& counts() { return counts_; }

 private:
  Record* find_place(TypeName name, std::uint64_t activity, Millis now);

  const Ledger& ledger_;
  TypeCounts counts_{ledger_};
  TaskStopwatch stopwatch_{ledger_};
  Places<TypeKey, Record> places_{kTypesMax};
  std::uint64_t term_ = 0;
};

}  // namespace baton::center
