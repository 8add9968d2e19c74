// TitleTable: the names of tasks, and the options that tasks share. A task's page stores the number
// of its title.
//
// All unnamed tasks with the same shared options have one title, as do adjacent tasks with the same
// name too. Titles and shared options are reference counted.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "center/core/tables/needs_table.h"
#include "center/core/tables/options_table.h"
#include "center/core/tables/slot_table.h"
#include "common/base/containers/paged_map.h"
#include "common/base/task_options.h"

namespace baton::center {

// The options that are usually the same for all calls of one function.
struct SharedOptions {
  std::string type;
  std::uint32_t needs = NeedsTable::kNone;  // has the labels
  TaskLimits limits;                        // Below Rules::k8, only options rows have them.

  auto operator<=>(const SharedOptions&) const = default;
};

struct Title {
  std::string name;
  std::uint64_t tasks = 0;
  std::uint32_t shared = kNoSlot;
  TombstoneFlag tombstone = TombstoneFlag::kByName;  // Only a title with a name has another value.

  [[nodiscard]] bool in_use() const { return shared != kNoSlot; }
};

class TitleTable {
 public:
  static constexpr std::uint32_t kNone = 0;  // no type, name, label or limit

  // Returns the title for these options, adding one if needed. `neighbour` is the previous task's
  // title.
  std::uint32_t intern(const TaskOptions& options, const TaskLimits& limits,
                       std::uint32_t neighbour);
  // use() adds references and release() drops one. Both ignore kNone.
  void use(std::uint32_t number, std::uint64_t tasks);
  void release(std::uint32_t number);

  // REQUIRES for both: exists(number), or kNone.
  const Title& operator[](std::uint32_t number) const {
    return number == kNone ? none_ : titles_[number - 1];
  }
  [[nodiscard]] const SharedOptions& shared(std::uint32_t number) const {
    return number == kNone ? no_options_ : shared_[titles_[number - 1].shared].options;
  }
  [[nodiscard]] const NeedsTable& needs() const { return needs_; }
  [[nodiscard]] bool exists(std::uint32_t number) const { return titles_.in_use(number - 1); }
  [[nodiscard]] bool empty() const { return titles_.used() == 0; }
  // Numbers are [1, last()].
  [[nodiscard]] std::size_t last() const { return titles_.slots(); }

  // ---- snapshots ----
  struct Item {
    std::uint32_t number = 0;
    std::string type;
    std::string name;
    std::vector<std::string> labels;
    TombstoneFlag tombstone = TombstoneFlag::kByName;
    TaskLimits limits;
  };
  [[nodiscard]] Item item(std::uint32_t number) const;
  // Returns false if the title is invalid or a duplicate. The caller adds references with use().
  [[nodiscard]] bool restore(const Item& item);
  void finish_restore() { titles_.finish_restore(); }

  [[nodiscard]] std::size_t memory_bytes() const {
    return titles_.memory_bytes() + shared_.memory_bytes() + by_options_.memory_bytes() +
           needs_.memory_bytes() + text_bytes_;
  }

 private:
  struct SharedRow {
    SharedOptions options;
    std::uint32_t titles = 0;
    std::uint32_t nameless = kNone;  // the title that has these options and no name

    [[nodiscard]] bool in_use() const { return titles > 0; }
  };

  // Returns the slot of these options and adds a reference, which unshare() drops.
  std::uint32_t share(const std::string& type, const std::vector<std::string>& labels,
                      const TaskLimits& limits);
  void unshare(std::uint32_t slot);
  void enter(std::uint32_t number);

  Title none_;
  SharedOptions no_options_;
  SlotTable<Title> titles_;  // by number - 1
  SlotTable<SharedRow> shared_;
  PagedMap<SharedOptions, std::uint32_t> by_options_;
  NeedsTable needs_;
  std::size_t text_bytes_ = 0;
};

}  // namespace baton::center
