// The format of server-sent events, for the event feed, logs and topics.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "gateway/http/api/cluster.h"
#include "gateway/http/exchange.h"
#include "gateway/http/json_writer.h"

namespace baton::http {

// Proxies close idle connections, and only a write reveals that a caller is gone.
inline constexpr Duration kSignOfLifeEvery = std::chrono::seconds(15);

inline bool wants_events(const Request& request) {
  return lower_case(request.header("accept")).find("text/event-stream") != std::string::npos;
}

// Returns retry_later if no further stream may be opened.
inline Status check_room_for_stream(const Cluster& cluster) {
  constexpr std::size_t kEventStreamsMax = 1000;
  if (cluster.event_streams < kEventStreamsMax) return {};
  return {ErrorCode::kRetryLater, "this manager has 1,000 event streams open"};
}

inline void begin_events(Exchange& exchange) {
  Response head{200, "text/event-stream; charset=utf-8"};
  add_header(head.headers, "X-Accel-Buffering", "no");  // or nginx holds events back
  exchange.begin_stream(std::move(head));
  exchange.write("retry: 1000\n\n");
}

inline void append_event(std::string& out, std::string_view name, JsonWriter& data,
                         std::string_view id = {}) {
  if (!id.empty()) out.append("id: ").append(id).append("\n");
  out.append("event: ").append(name).append("\ndata: ").append(data.finish()).append("\n");
}

}  // namespace baton::http
