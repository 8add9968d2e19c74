#include "client/events.h"

#include <charconv>
#include <iterator>

#include "common/base/labels.h"

namespace baton::client {

std::string to_string(EventCursor cursor) {
  return std::to_string(cursor.index) + "." + std::to_string(cursor.n);
}

Result<EventCursor> parse_event_cursor(std::string_view text) {
  EventCursor cursor;
  const char* end = text.data() + text.size();
  std::from_chars_result read = std::from_chars(text.data(), end, cursor.index);
  if (read.ec == std::errc() && read.ptr != end && *read.ptr == '.')
    read = std::from_chars(read.ptr + 1, end, cursor.n);
  if (read.ec == std::errc() && read.ptr == end) return cursor;
  return Status(ErrorCode::kInvalidArgument,
                "'" + std::string(text) + "' is not a cursor such as 1207 or 1207.3");
}

Result<EventStream> parse_event_stream(std::string_view text) {
  constexpr std::string_view kNames[] = {"dispatch", "status", "heartbeat", "log"};
  for (std::size_t i = 0; i < std::size(kNames); ++i) {
    if (same_ignoring_case(text, kNames[i])) return static_cast<EventStream>(i + 1);
  }
  return Status(ErrorCode::kInvalidArgument, "the streams are dispatch, status, heartbeat and log");
}

}  // namespace baton::client
