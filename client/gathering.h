// Decides when a sender gathers items instead of sending them at once.
//
// An item that is alone never waits. But a thread that hands over items one by one at a high rate
// would cause a frame for each. So behind a row of recent requests, items wait for the next answer.
#pragma once

#include <chrono>
#include <cstddef>
#include <iterator>

#include "common/base/time.h"

namespace baton::client {

inline constexpr std::size_t kRequestsBeforeGathering = 8;
// Older requests do not count, because their answers may be a long time away.
inline constexpr Duration kGatheringMax = std::chrono::milliseconds(5);

// Returns when to send the next request unless an answer comes first. `in_flight` maps the ids of
// the unanswered requests to values with a `sent_at`.
template <class Requests>
MonoTime gather_until(const Requests& in_flight) {
  if (in_flight.size() < kRequestsBeforeGathering) return MonoTime::min();
  return std::prev(in_flight.end(), kRequestsBeforeGathering)->second.sent_at + kGatheringMax;
}

}  // namespace baton::client
