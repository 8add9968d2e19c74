// Tables and messages as one line of JSON, for people to read.
//
// A text that is not UTF-8 becomes {"base64": "..."}; in a name, such bytes become U+FFFD. Controls are
// escaped. A timestamp is a number, and a float that JSON cannot write is null.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace baton::amqp {

// Returns an object, which is empty if the bytes are no table.
std::string table_json(std::string_view bytes);
// Returns {"exchange", "routingKey", "properties", "headers"}, or nothing if the door has not written
// these headers of a task.
std::optional<std::string> message_json(std::string_view headers);

}  // namespace baton::amqp
