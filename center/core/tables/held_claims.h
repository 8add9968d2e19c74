// HeldClaims: the claims of one session, sorted by token. Tokens increase, so adding is an append.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "center/core/tables/row_table.h"

namespace baton::center {

class HeldClaims {
 public:
  struct Item {
    Token token;
    std::uint32_t row = kNoSlot;  // kNoSlot marks an ended claim until the next compaction
  };

  [[nodiscard]] std::size_t size() const { return live_; }
  [[nodiscard]] bool empty() const { return live_ == 0; }

  // Returns the claim's row, or kNoSlot.
  [[nodiscard]] std::uint32_t find(Token token) const {
    const auto at = place(token);
    return at != items_.end() && at->token == token ? at->row : kNoSlot;
  }

  // REQUIRES: the token is greater than all earlier ones.
  void add(Token token, std::uint32_t row) {
    items_.push_back({token, row});
    ++live_;
  }

  // Compaction takes amortized constant time. REQUIRES: the claim exists.
  void remove(Token token) {
    items_[static_cast<std::size_t>(place(token) - items_.begin())].row = kNoSlot;
    --live_;
    if (items_.size() >= 2 * live_ + 16) {
      std::erase_if(items_, [](const Item& item) { return item.row == kNoSlot; });
    }
  }

  // Calls `visit(token, row)` for each claim, oldest first.
  template <class Visit>
  void for_each(Visit&& visit) const {
    for (const Item& item : items_) {
      if (item.row != kNoSlot) visit(item.token, item.row);
    }
  }

  [[nodiscard]] std::size_t memory_bytes() const { return items_.capacity() * sizeof(Item); }

 private:
  [[nodiscard]] std::vector<Item>::const_iterator place(Token token) const {
    // Within a run of tokens no search is needed.
    const std::uint64_t behind = items_.empty() ? 0 : items_.back().token.value() - token.value();
    if (behind < items_.size()) {
      const auto guess = items_.end() - 1 - static_cast<std::ptrdiff_t>(behind);
      if (guess->token == token) return guess;
    }
    return std::ranges::lower_bound(items_, token, {}, &Item::token);
  }

  std::vector<Item> items_;
  std::size_t live_ = 0;
};

}  // namespace baton::center
