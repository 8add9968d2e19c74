// Searches for an order of one task's steps that the ledger allows. This is Wing and Gong's
// algorithm, as in porcupine, and it is what makes concurrent operations checkable.
//
// A step may come next if it began before every unplaced required step ended. Most histories need
// no backtracking: steps that change nothing are placed immediately, and grants are ordered by
// token. Dead ends are memoised by the placed steps and the resulting state.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "common/history/task_machine.h"

namespace baton::check {

struct SearchResult {
  enum class Verdict : std::uint8_t { kFits, kContradiction, kUndecided };
  Verdict verdict = Verdict::kFits;
  std::string why;  // for a contradiction: the longest order found and what could not follow
};

// `steps` must belong to one task and be sorted by begin. Returns kUndecided after `budget` tries.
SearchResult search_order(std::span<const Step> steps, const TaskRules& rules,
                          std::uint64_t budget);

}  // namespace baton::check
