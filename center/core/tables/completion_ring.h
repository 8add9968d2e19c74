// CompletionRing: remembers which of the last million claims were acked, to answer repeated acks.
//
// Tokens are consecutive, so a claim is stored at its token modulo the size of the ring.
#pragma once

#include <cstdint>

#include "common/base/containers/paged_vector.h"
#include "common/base/ids.h"

namespace baton::center {

class CompletionRing {
 public:
  static constexpr std::size_t kSize = std::size_t{1} << 20;
  // The ring grows, and is written to snapshots, in blocks of this many slots.
  static constexpr std::size_t kBlock = 1024;

  struct Item {
    Token token;
    TaskId task;
  };

  void add(TaskId task, Token token) {
    const std::size_t at = token.value() % kSize;
    if (at >= items_.size()) items_.resize((at / kBlock + 1) * kBlock);
    items_.edit(at) = {token, task};
  }

  // Returns true if this claim is known to have completed the task.
  [[nodiscard]] bool has(TaskId task, Token token) const {
    const std::size_t at = token.value() % kSize;
    return token && at < items_.size() && items_[at].token == token && items_[at].task == task;
  }

  [[nodiscard]] std::size_t slots() const { return items_.size(); }
  [[nodiscard]] const Item& item(std::size_t i) const { return items_[i]; }
  [[nodiscard]] std::size_t memory_bytes() const { return items_.memory_bytes(); }

 private:
  PagedVector<Item> items_;
};

}  // namespace baton::center
