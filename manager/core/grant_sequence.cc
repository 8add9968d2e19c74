#include "manager/core/grant_sequence.h"

#include <utility>

namespace baton::manager {
namespace {

// Every skipped number is reported, so a broken center must not be able to skip 2^60 of them. Clients
// apply the same limit (client/consumer/number_set.h).
constexpr std::uint64_t kNumbersAheadMax = 65'536;

}  // namespace

GrantSequence::Verdict GrantSequence::receive(const Grant& grant) {
  if (resyncing_) {
    held_back_.push_back(grant);
    return {};
  }
  if (grant.number <= last_number_) return {};
  if (!is_plausible(grant.number)) return {Action::kGiveBack};
  if (!grant.token) return {Action::kNone, skip_through(grant.number)};
  Verdict verdict{Action::kDeliver, skip_through(GrantNumber(grant.number.value() - 1))};
  last_number_ = grant.number;
  return verdict;
}

std::vector<GrantNumber> GrantSequence::skip_through(GrantNumber number) {
  std::vector<GrantNumber> died;
  while (last_number_ < number) {
    last_number_ = last_number_.next();
    died.push_back(last_number_);
  }
  return died;
}

bool GrantSequence::is_plausible(GrantNumber number) const {
  return number <= last_number_ || number.value() - last_number_.value() <= kNumbersAheadMax;
}

void GrantSequence::mark_lost(Token token) {
  for (Grant& grant : held_back_) {
    if (grant.token == token) grant.token = Token();
  }
}

std::vector<Grant> GrantSequence::end_resync() {
  resyncing_ = false;
  return std::exchange(held_back_, {});
}

}  // namespace baton::manager
