// FeedEntry: the events of one entry, the same whether it was just applied or read from the archive.
//
// They are numbered from 1: first who came or went, then one for each task of each transition.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "center/core/views.h"
#include "center/storage/event_facts.h"

namespace baton::center {

// Events by the state that their tasks went to; at kNone those that changed no state.
using EventCounts = std::array<std::uint64_t, static_cast<std::size_t>(TaskState::kVoid) + 1>;
// Where the transition is counted in them.
std::size_t counted_at(const Transition& transition);

struct FeedEntry {
  using NameOf = std::function<SessionName(const SessionId&)>;

  // Without `known` (older rules) its time is the calendar's, and no task has a queue or a type.
  FeedEntry(Lsn entry_index, WallTime calendar, std::vector<Transition> changes,
            std::optional<EventFacts> known, const NameOf& name_of);

  Lsn index;
  std::vector<Transition> transitions;
  EventFacts facts;
  std::map<SessionId, SessionName> names;  // of all sessions in the transitions
  EventCounts counts{};                    // of the transitions
  std::uint64_t task_events = 0;           // their sum
  std::size_t bytes = 0;                   // of memory, roughly
};

// The entries of [first, end) that have events, in order.
struct FeedStretch {
  Lsn first;
  Lsn end;
  std::deque<FeedEntry> entries;

  // The first of them at `index` or behind it.
  [[nodiscard]] std::deque<FeedEntry>::const_iterator from(Lsn index) const;
};

inline bool has_events(const std::vector<Transition>& transitions,
                       const std::optional<EventFacts>& facts) {
  return !transitions.empty() || (facts && !facts->presence.empty());
}

}  // namespace baton::center
