// TypeCounts: the exact numbers of ready, delayed and running tasks of each type in each queue.
//
// It follows the transitions of up to kPairsMax pairs of queue and type, which takes at most 5 MB. If more
// pairs have tasks, the further ones are unknown until somebody wants them. They are then counted by a
// sweep over the ledger, a part at a time, while the transitions of the tasks behind it are followed.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "center/core/ledger.h"

namespace baton::center {

// A type in a queue. Maps own a TypeKey, and are searched with a TypeName.
using TypeKey = std::pair<QueueId, std::string>;
using TypeName = std::pair<QueueId, std::string_view>;

struct TypeLoad {
  std::uint64_t ready = 0;
  std::uint64_t delayed = 0;
  std::uint64_t running = 0;

  [[nodiscard]] std::uint64_t all() const { return ready + delayed + running; }
  friend bool operator==(const TypeLoad&, const TypeLoad&) = default;
};

class TypeCounts {
 public:
  static constexpr std::size_t kPairsMax = 16'384;
  static constexpr std::size_t kTasksSweptAtOnce = 200'000;

  // The ledger must outlive this object.
  explicit TypeCounts(const Ledger& ledger, std::size_t pairs_max = kPairsMax)
      : ledger_(ledger), pairs_max_(pairs_max) {}

  // Counts a task that the ledger had before the first add().
  void add_existing(TypeName name, TaskState state);
  // REQUIRES: it is called for each transition that has a type.
  void add(TypeName name, const Transition& step);

  // Begins or continues to count those of `wanted` that are unknown, and looks at up to `tasks` tasks
  // for that. REQUIRES: all transitions so far were added, and `wanted` is well below the limit of pairs.
  void want(std::span<const TypeName> wanted, std::size_t tasks = kTasksSweptAtOnce);
  // Returns nothing if the pair is unknown.
  [[nodiscard]] std::optional<TypeLoad> find(TypeName name) const;
  [[nodiscard]] std::size_t size() const { return rows_.size(); }

 private:
  struct Row {
    TypeLoad load{};
    bool counting = false;  // `load` has only the tasks before `sweep_`.
    bool wanted = false;    // It stays even without tasks.
  };

  Row* find_or_add(TypeName name);
  void begin_sweep(std::span<const TypeName> wanted);

  const Ledger& ledger_;
  const std::size_t pairs_max_;
  std::map<TypeKey, Row, std::less<>> rows_;
  bool overflowed_ = false;      // A pair without a row may have tasks.
  std::optional<TaskId> sweep_;  // The next task to look at.
};

}  // namespace baton::center
