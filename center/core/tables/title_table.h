// TitleTable: the types, names and labels of tasks. A task's page stores the number of its title.
//
// All unnamed tasks with the same type and labels share a title, as do adjacent tasks with the same
// name too. Titles are reference counted.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "center/core/tables/needs_table.h"
#include "center/core/tables/slot_table.h"
#include "common/base/containers/paged_map.h"
#include "common/base/task_options.h"

namespace baton::center {

struct Title {
  std::string type;
  std::string name;
  std::uint32_t needs = NeedsTable::kNone;           // has the labels
  TombstoneFlag tombstone = TombstoneFlag::kByName;  // Only a title with a name has another value.
  std::uint64_t tasks = 0;

  [[nodiscard]] bool in_use() const { return needs != NeedsTable::kNone || !name.empty(); }
};

class TitleTable {
 public:
  static constexpr std::uint32_t kNone = 0;  // no type, name or label

  // Returns the title for these options, adding one if needed. `neighbour` is the previous task's
  // title.
  std::uint32_t intern(const TaskOptions& options, std::uint32_t neighbour);
  // use() adds references and release() drops one. Both ignore kNone.
  void use(std::uint32_t number, std::uint64_t tasks);
  void release(std::uint32_t number);

  // REQUIRES: exists(number), or kNone.
  const Title& operator[](std::uint32_t number) const {
    return number == kNone ? none_ : titles_[number - 1];
  }
  [[nodiscard]] const NeedsTable& needs() const { return needs_; }
  [[nodiscard]] bool exists(std::uint32_t number) const { return titles_.in_use(number - 1); }
  [[nodiscard]] bool empty() const { return titles_.used() == 0; }
  // Numbers are [1, last()].
  [[nodiscard]] std::size_t last() const { return titles_.slots(); }

  // Returns false if the title is invalid or a duplicate. The caller adds references with use().
  [[nodiscard]] bool restore(std::uint32_t number, Title title,
                             const std::vector<std::string>& labels);
  void finish_restore() { titles_.finish_restore(); }
  [[nodiscard]] std::size_t memory_bytes() const {
    return titles_.memory_bytes() + nameless_.memory_bytes() + needs_.memory_bytes() + text_bytes_;
  }

 private:
  void enter(std::uint32_t number);

  Title none_;
  SlotTable<Title> titles_;                                                  // by number - 1
  PagedMap<std::pair<std::string, std::uint32_t>, std::uint32_t> nameless_;  // by type and needs
  NeedsTable needs_;
  std::size_t text_bytes_ = 0;
};

}  // namespace baton::center
