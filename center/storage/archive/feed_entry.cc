#include "center/storage/archive/feed_entry.h"

#include <algorithm>
#include <utility>

namespace baton::center {

std::size_t counted_at(const Transition& transition) {
  const bool changes = transition.from != transition.to && transition.to <= TaskState::kVoid;
  return static_cast<std::size_t>(changes ? transition.to : TaskState::kNone);
}

FeedEntry::FeedEntry(Lsn entry_index, std::string_view entry_bytes, WallTime calendar,
                     std::vector<Transition> changes, std::optional<EventFacts> known,
                     const NameOf& name_of)
    : index(entry_index), encoded(entry_bytes), transitions(std::move(changes)) {
  if (known) {
    facts = std::move(*known);
  } else {
    facts = {calendar, {EventLabel()}, std::vector<std::uint32_t>(transitions.size()), {}};
  }
  SessionId last;  // Saves lookups, since a session's transitions are usually adjacent.
  for (const Transition& transition : transitions) {
    counts[counted_at(transition)] += transition.count;
    task_events += transition.count;
    has_output |= transition.cause == Cause::kOutput;
    if (!transition.session || transition.session == last) continue;
    last = transition.session;
    if (!names.contains(last)) names.emplace(last, name_of(last));
  }

  bytes = sizeof(FeedEntry) + encoded.size() +
          transitions.size() * (sizeof(Transition) + sizeof(std::uint32_t));
  for (const EventLabel& label : facts.labels)
    bytes += sizeof(label) + label.queue.size() + label.type.size() + label.user.size();
  for (const Presence& presence : facts.presence)
    bytes += sizeof(presence) + presence.consumer.size() + presence.manager.size();
  for (const NewSignal& signal : facts.signals) bytes += sizeof(signal) + signal.name.size();
  for (const auto& [session, name] : names)
    bytes += 2 * sizeof(name) + name.consumer.size() + name.manager.size();
}

std::deque<FeedEntry>::const_iterator FeedStretch::from(Lsn index) const {
  return std::partition_point(entries.begin(), entries.end(),
                              [index](const FeedEntry& entry) { return entry.index < index; });
}

}  // namespace baton::center
