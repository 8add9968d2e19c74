// Credit: the number of grants that a session allows. It is a running total, so a repeated or lost
// DEMAND does no harm. Does no I/O.
//
//   total = window - claims held at attach + claims ended since attach + grants that died
//
// All lines of the session share the total. Any line can state it, and the ledger keeps the
// maximum. For an operation with `wants_next` the ledger adds one by itself, which saves a DEMAND.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace baton::client {

class Credit {
 public:
  // Starts counting from zero for an ATTACH that lists `held` tokens.
  void attach(std::size_t held) {
    held_ = static_cast<std::int64_t>(held);
    answered_ = died_ = came_ = known_ = stated_ = 0;
  }
  // Returns true if the window changed.
  bool set_window(std::size_t window) {
    return std::exchange(window_, static_cast<std::int64_t>(window)) != window_;
  }

  // Counts an answered ack, nack or release. `anticipated` means that the ledger has already raised
  // the total for it.
  void answered(bool anticipated) {
    ++answered_;
    if (anticipated) ++known_;
  }
  void died() {
    ++died_;
    ++came_;
  }
  void delivered() { ++came_; }
  // Records a refused DEMAND. The ledger is then assumed to have no credit.
  void refused() { known_ = stated_ = 0; }

  // Returns by how much the ledger's total is too low.
  [[nodiscard]] std::size_t missing() const {
    return static_cast<std::size_t>(std::max<std::int64_t>(total() - known_, 0));
  }
  // Returns the total if the ledger does not have it yet. The caller must send it.
  [[nodiscard]] std::optional<std::uint64_t> take_statement() { return take(known_); }
  // Same, but does not rely on raises by `wants_next`, in case the ledger missed one.
  [[nodiscard]] std::optional<std::uint64_t> take_restatement() { return take(stated_); }

  // Returns the total for a new line even if the ledger has it, or nullopt if there is no credit.
  // The caller must send it.
  [[nodiscard]] std::optional<std::uint64_t> take_opening() {
    if (total() <= 0) return std::nullopt;
    known_ = std::max(known_, total());
    stated_ = std::max(stated_, total());
    return static_cast<std::uint64_t>(total());
  }

  // Returns how many more grants the ledger may make. This includes credit for slots that the
  // consumer has since given up.
  [[nodiscard]] std::size_t ahead() const {
    return static_cast<std::size_t>(std::max<std::int64_t>(known_ - came_, 0));
  }

  [[nodiscard]] bool attached_with_claims() const { return held_ > 0; }
  [[nodiscard]] std::int64_t total() const { return window_ - held_ + answered_ + died_; }

 private:
  std::optional<std::uint64_t> take(std::int64_t known) {
    if (total() <= known || total() <= 0) return std::nullopt;
    known_ = stated_ = total();
    return static_cast<std::uint64_t>(total());
  }

  std::int64_t window_ = 0;
  std::int64_t held_ = 0;
  std::int64_t answered_ = 0;
  std::int64_t died_ = 0;
  std::int64_t came_ = 0;    // grants that were delivered or died
  std::int64_t known_ = 0;   // the total that the ledger is believed to have
  std::int64_t stated_ = 0;  // the highest total sent
};

}  // namespace baton::client
