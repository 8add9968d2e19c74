// FinishedTable: links the rows of finished tasks in the order they finished, per queue and
// overall. finished_rows.h decides which rows are kept, and for how long.
#pragma once

#include <cstdint>

#include "center/core/tables/queue_table.h"
#include "center/core/tables/row_table.h"

namespace baton::center {

class FinishedTable {
 public:
  static constexpr std::uint32_t kMax = 1'000'000;

  // Appends a row that has just finished.
  void add(RowTable& rows, Queue& queue, std::uint32_t slot);
  // Unlinks the row. REQUIRES: it is the oldest of its queue.
  void remove(RowTable& rows, Queue& queue, std::uint32_t slot);

  [[nodiscard]] std::uint32_t size() const { return size_; }
  [[nodiscard]] std::uint32_t oldest() const { return first_; }  // kNoSlot when empty
  [[nodiscard]] std::uint32_t newest() const { return last_; }
  void restore(std::uint32_t first, std::uint32_t last, std::uint32_t size) {
    first_ = first;
    last_ = last;
    size_ = size;
  }

 private:
  std::uint32_t first_ = kNoSlot;
  std::uint32_t last_ = kNoSlot;
  std::uint32_t size_ = 0;
};

}  // namespace baton::center
