#include "tests/sim/topics/topic_book.h"

#include <algorithm>
#include <iterator>

namespace baton::sim {
namespace {

// An event without a payload has a subject of its own.
template <class Event>
const std::string& content_key(const Event& event) {
  return event.payload.empty() ? event.subject : event.payload;
}

}  // namespace

Published& BookedTopic::publish(std::uint64_t publisher, client::NewEvent event, SimTime now) {
  Published& added = published.emplace_back(Published{publisher, std::move(event), now});
  by_content[content_key(added.event)] = &added;
  return added;
}

std::string BookedTopic::saw(const client::TopicEvent& event, SimTime now) {
  const auto found = by_content.find(content_key(event));
  if (found == by_content.end() || found->second->event.subject != event.subject ||
      found->second->event.entity != event.entity || found->second->event.deleted != event.deleted)
    return "nobody has published what came as " + std::to_string(event.offset.value());
  return place(*found->second, event.offset.value(), now);
}

std::string BookedTopic::place(Published& event, std::uint64_t offset, SimTime now) {
  if (told.empty() || offset > told.back().second) told.emplace_back(now, offset);
  if (event.offset != 0 && event.offset != offset)
    return "one event is at " + std::to_string(event.offset) + " and " + std::to_string(offset);
  event.offset = offset;
  if (log.try_emplace(offset, &event).first->second == &event) return "";
  return "two events are at " + std::to_string(offset);
}

std::uint64_t BookedTopic::told_before(SimTime time) const {
  const auto later = std::ranges::lower_bound(told, std::pair(time, std::uint64_t{0}));
  return later == told.begin() ? 0 : std::prev(later)->second;
}

}  // namespace baton::sim
