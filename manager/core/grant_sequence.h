// GrantSequence: tracks the numbered grants of one session across losses of the channel.
//
// A client must hear of every grant number exactly once, or its credit leaks: either the task is
// delivered, or the number is reported as died. Grants arrive in order, so a skipped number has died.
//
// Grants can be lost with the channel. A resync asks the ledger for the session's claims; grants that
// arrive before its answer are held back, so that the lost ones are not mistaken for skipped ones.
#pragma once

#include <cstdint>
#include <vector>

#include "common/base/ids.h"
#include "common/base/ledger_values.h"

namespace baton::manager {

class GrantSequence {
 public:
  enum class Action : std::uint8_t {
    kNone,  // The grant is held back, was seen before, or has died.
    kDeliver,
    kGiveBack,  // Its number is implausible.
  };
  struct Verdict {
    Action action = Action::kNone;
    std::vector<GrantNumber> died{};  // Report these to the client first.
  };

  Verdict receive(const Grant& grant);
  // Advances to `number` if that is ahead, and returns the numbers that die, itself included.
  // REQUIRES: is_plausible(number).
  std::vector<GrantNumber> skip_through(GrantNumber number);
  // Returns false if `number` is so far ahead that the center must be broken.
  [[nodiscard]] bool is_plausible(GrantNumber number) const;
  [[nodiscard]] GrantNumber last_number() const { return last_number_; }

  void begin_resync() { resyncing_ = true; }
  [[nodiscard]] bool resyncing() const { return resyncing_; }
  // If a grant with this token is held back, it will die instead of being delivered.
  void mark_lost(Token token);
  // Returns the grants that were held back. Pass them to receive() after the ledger's claims.
  std::vector<Grant> end_resync();

 private:
  GrantNumber last_number_;
  bool resyncing_ = false;
  std::vector<Grant> held_back_;  // A grant whose claim was lost has no token.
};

}  // namespace baton::manager
