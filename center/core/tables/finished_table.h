// FinishedTable: links the rows of finished tasks in the order they finished, per queue and
// overall. finished_rows.h decides which rows are kept, and for how long.
#pragma once

#include <cstdint>

#include "center/core/tables/row_table.h"

namespace baton::center {

class FinishedTable {
 public:
  // Appends a row that has just finished.
  void add(RowTable& rows, SlotList& list, std::uint32_t slot);
  // Unlinks the row. REQUIRES: it is the oldest of its list.
  void remove(RowTable& rows, SlotList& list, std::uint32_t slot);

  [[nodiscard]] const SlotList& all() const { return all_; }
  void restore(const SlotList& all) { all_ = all; }

 private:
  SlotList all_;
};

}  // namespace baton::center
