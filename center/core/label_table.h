// LabelTable: the types and names of tasks. A task's page has the number of its label.
//
// All tasks of one type that have no name share a label, and so do neighbours of the same type and
// name. A label goes with the last of its tasks.
#pragma once

#include <cstdint>
#include <string>

#include "center/core/slot_table.h"
#include "common/base/paged_map.h"

namespace baton::center {

struct Label {
  std::string type;
  std::string name;
  std::uint64_t tasks = 0;

  [[nodiscard]] bool in_use() const { return !type.empty() || !name.empty(); }
};

class LabelTable {
 public:
  static constexpr std::uint32_t kNone = 0;  // neither type nor name

  // The label for these texts, made when it is new. `neighbour`: that of the task before.
  std::uint32_t intern(const std::string& type, const std::string& name, std::uint32_t neighbour);
  // So many tasks more have the label; one less has. Both do nothing for kNone.
  void use(std::uint32_t number, std::uint64_t tasks);
  void release(std::uint32_t number);

  // REQUIRES: exists(number), or kNone.
  const Label& operator[](std::uint32_t number) const {
    return number == kNone ? none_ : labels_[number - 1];
  }
  [[nodiscard]] bool exists(std::uint32_t number) const { return labels_.in_use(number - 1); }
  [[nodiscard]] bool empty() const { return labels_.used() == 0; }
  // Numbers are [1, last()].
  [[nodiscard]] std::size_t last() const { return labels_.slots(); }

  // False: it cannot be a label beside those that are there. Its tasks are counted with use().
  [[nodiscard]] bool restore(std::uint32_t number, Label label);
  void finish_restore() { labels_.finish_restore(); }
  [[nodiscard]] std::size_t memory_bytes() const {
    return labels_.memory_bytes() + nameless_.memory_bytes() + text_bytes_;
  }

 private:
  void enter(std::uint32_t number);

  Label none_;
  SlotTable<Label> labels_;                        // by number - 1
  PagedMap<std::string, std::uint32_t> nameless_;  // by type
  std::size_t text_bytes_ = 0;
};

}  // namespace baton::center
