// Splits a history into steps per task. A step took effect at an unknown moment between two events.
// The linearizability search (task_search.h) puts the steps in order.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/history/history.h"

namespace baton::check {

struct Step {
  enum class Kind : std::uint8_t { kGrant, kAck, kNack, kRelease, kExtend, kLook };
  enum class Need : std::uint8_t {
    kMust,     // took place
    kMay,      // may have taken place at any time after the request
    kRefused,  // was refused, so the claim was over at some point in the interval
  };
  static constexpr std::uint64_t kOpen = UINT64_MAX;

  TaskId task;
  Kind kind = Kind::kGrant;
  Need need = Need::kMust;
  FinalState state = FinalState::kNotFound;  // kLook: what was seen
  std::uint32_t lease_ms = 0;
  Token token;
  std::uint64_t process = 0;  // 0 if unknown, which matches any process
  // The step took effect between these positions in the history. Each event occupies two positions,
  // so that a single event has a non-empty interval. kOpen means it never ended.
  std::uint64_t begin = 0;
  std::uint64_t end = kOpen;
  // The same interval as timestamps.
  Duration begin_at{0};
  Duration end_at{0};
};
// "ack of token 9 by process 3"
std::string to_string(const Step& step);

// Returns the steps of all tasks whose hash falls into slice `slice` of `slices`, sorted by task
// and then by begin. Slicing bounds memory use for large histories.
//
// Each token yields one grant. It lies after the produce request, before the token was first seen,
// and before grants with higher tokens. If `births` is false the produce is ignored, because a
// produce with an idempotency key can return a task that was granted earlier.
std::vector<Step> collect_steps(const History& history, std::uint64_t slice, std::uint64_t slices,
                                bool births = true);

}  // namespace baton::check
