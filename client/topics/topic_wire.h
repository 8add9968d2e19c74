// Converts the values of client/topics.h to and from their messages.
#pragma once

#include <string_view>
#include <vector>

#include "proto/topics.pb.h"

#include "client/topics.h"

namespace baton::client {

void write_start(const TopicStart& start, v1::TopicStart& wire);
TopicInfo read_topic(const v1::TopicInfo& wire);
// Fails with bad_frame if the lengths do not add up to the payload.
Result<std::vector<TopicEvent>> read_topic_events(const v1::TopicAnswer& answer,
                                                  std::string_view payload);

}  // namespace baton::client
