// FeedEntry: the events of one entry, identical whether it was just applied or read from the
// archive.
//
// Events are numbered from 1: presence events first, then one for each task of each transition.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "center/core/views.h"
#include "center/storage/archive/event_facts.h"

namespace baton::center {

// Event counts by the task's new state. Events that change no state are counted under kNone.
using EventCounts = std::array<std::uint64_t, static_cast<std::size_t>(TaskState::kVoid) + 1>;
// Returns the transition's index in EventCounts.
std::size_t counted_at(const Transition& transition);

struct FeedEntry {
  using NameOf = std::function<SessionName(const SessionId&)>;

  // Entries of older rules have no `known` facts. They get the calendar time and empty labels.
  FeedEntry(Lsn entry_index, std::string_view entry_bytes, WallTime calendar,
            std::vector<Transition> changes, std::optional<EventFacts> known,
            const NameOf& name_of);

  Lsn index;
  std::string encoded;  // The entry itself. It is decoded only for a reader that wants details.
  std::vector<Transition> transitions;
  EventFacts facts;
  std::map<SessionId, SessionName> names;  // Covers all sessions in the transitions.
  EventCounts counts{};                    // Counts task events only.
  std::uint64_t task_events = 0;           // The sum of `counts`.
  bool has_output = false;                 // Some of them are chunks of logs.
  std::size_t bytes = 0;                   // Approximate memory use.
};

// The entries of [first, end) that have events, in order.
struct FeedStretch {
  Lsn first;
  Lsn end;
  std::deque<FeedEntry> entries;

  // Returns the first entry at or after `index`.
  [[nodiscard]] std::deque<FeedEntry>::const_iterator from(Lsn index) const;
};

inline bool has_events(const std::vector<Transition>& transitions,
                       const std::optional<EventFacts>& facts) {
  return !transitions.empty() || (facts && !facts->presence.empty());
}

}  // namespace baton::center
