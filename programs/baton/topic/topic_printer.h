// Prints or follows the events of a topic.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/topics.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

struct TopicReadFlags {
  std::string topic;
  std::string from = "first";
  std::vector<std::string> match;
  std::uint64_t count = 0;
  bool follow = false;
};

// Returns the exit code.
int print_topic(CommonOptions common, const TopicReadFlags& flags);

// OFFSET, SUBJECT, ENTITY and PAYLOAD, with tabs between them. A tombstone has no last field.
std::string topic_event_line(const client::TopicEvent& event, OutputFormat format);

}  // namespace baton::commands
