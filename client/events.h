// Events: what happens in the ledger, in its order, from now or from a place in the past.
//
// A reader goes on through lost connections, managers and centers without a gap and without telling
// anything twice. It may be as slow as it likes: the ledger never waits for it.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/task_state.h"
#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::client {

// A place in the feed: behind change `n` of the ledger's entry `index`. INDEX.0 is before that entry.
struct EventCursor {
  std::uint64_t index = 0;
  std::uint32_t n = 0;
  friend auto operator<=>(const EventCursor&, const EventCursor&) = default;
};
std::string to_string(EventCursor cursor);  // "INDEX.N"
// "INDEX.N", or "INDEX" for INDEX.0.
Result<EventCursor> parse_event_cursor(std::string_view text);

enum class EventKind : std::uint8_t { kTask = 0, kConsumer = 1, kManager = 2, kCenter = 3 };

// One change of one task, or a consumer, manager or center that came or went.
struct Event {
  EventCursor cursor;
  EventKind kind = EventKind::kTask;
  WallTime time;
  std::string cause;  // of a task as in its history, or "started"; of the others "up" or "down"
  TaskId task;
  std::string queue;
  std::string type;
  TaskState from = TaskState::kNone;
  TaskState to = TaskState::kNone;  // both kNone: only noted
  Token token;
  SessionId session;
  std::string consumer;
  std::string manager;  // through which it came; of a creation: that keeps the payload
};

struct EventOptions {
  // Where to begin: behind a cursor, or at a time. Neither: now.
  std::optional<EventCursor> after = {};
  WallTime since = {};
  // What is empty lets everything pass. With any of them only events of tasks are told.
  std::string queue = {};
  std::string type = {};
  TaskId task = {};
  // At most so many events a second; the center counts the rest. 0: all.
  std::uint32_t rate_max = 0;
};

struct EventBatch {
  std::vector<Event> events;
  EventCursor cursor;  // everything up to here was looked at: where to go on
  // What rate_max left out, by the state that the tasks went to. kNone: all other events.
  std::map<TaskState, std::uint64_t> skipped;
  bool caught_up = false;  // nothing newer was there
  // The reader fell out of the feed's memory here, and goes on from the archive. Nothing is missing.
  std::optional<EventCursor> fell_behind;
  // Not 0: what was asked for below this entry is in no archive any more, and is missing.
  std::uint64_t kept_from = 0;
};

// All run on the client's thread. Each may destroy the reader.
struct EventHandlers {
  // The first batch comes at once, also without events: it tells where the reader stands.
  std::function<void(const EventBatch&)> on_events = {};
  // The center cannot be reached, and why; then ok when it is back. The reader keeps trying.
  std::function<void(const Status&)> on_link = {};
  // Refused for good, such as a cursor that this ledger never had. Nothing follows.
  std::function<void(const Status&)> on_refused = {};
};

// Destroying it ends the reading.
class EventReader {
 public:
  virtual ~EventReader() = default;
  EventReader(const EventReader&) = delete;
  EventReader& operator=(const EventReader&) = delete;

  // Between these two at most one more batch comes.
  virtual void pause() = 0;
  virtual void resume() = 0;

 protected:
  EventReader() = default;
};

}  // namespace baton::client
