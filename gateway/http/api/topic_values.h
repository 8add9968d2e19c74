// What the handlers of topics share: places, patterns and events, as they are read and written.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/topics.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/json_writer.h"

namespace baton::http {

// Any whole number up to 2^63 - 1, the largest that the API's integers hold.
Result<std::uint64_t> parse_long_count(std::string_view text);
std::optional<client::TopicStart> read_topic_start(Fields& fields, Fields::Name name, WallTime now);
// Reads `match`.
std::vector<std::string> read_patterns(Fields& fields);

JsonWriter& write_topic_event(JsonWriter& json, const client::TopicEvent& event);

}  // namespace baton::http
