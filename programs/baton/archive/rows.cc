#include "programs/baton/archive/rows.h"

#include <algorithm>
#include <functional>
#include <span>
#include <string_view>
#include <utility>

#include "common/base/text/utf8.h"
#include "programs/baton/archive/json_rows.h"

namespace baton::archive {
namespace {

using Events = std::vector<const DetailedEvent*>;
using RowEvents = std::span<const DetailedEvent* const>;  // Those of one row, oldest first.

// Writes one row for the events with the same key.
template <class Key>
std::string table_of(Events events, Key key, void (*write_row)(JsonRows&, RowEvents)) {
  // The events are in one array, so their addresses keep them in order.
  std::ranges::sort(events, {}, [&](const DetailedEvent* event) {
    return std::pair(std::invoke(key, event), event);
  });
  JsonRows rows;
  for (auto first = events.begin(); first != events.end();) {
    const auto end = std::find_if(first, events.end(), [&](const DetailedEvent* event) {
      return std::invoke(key, event) != std::invoke(key, *first);
    });
    rows.begin_row();
    write_row(rows, {first, end});
    first = end;
  }
  return std::move(rows).finish();
}

// Returns the last value that is set, or else an unset one.
template <class Value, class Owner>
const Value& latest(RowEvents events, Value Owner::* field) {
  while (events.size() > 1 && events.back()->*field == Value())
    events = events.first(events.size() - 1);
  return events.back()->*field;
}

std::string bytea(std::string_view bytes) {
  constexpr const char* kDigits = "0123456789abcdef";
  std::string hex = "\\x";
  for (const char byte : bytes) {
    hex += kDigits[static_cast<unsigned char>(byte) / 16];
    hex += kDigits[static_cast<unsigned char>(byte) % 16];
  }
  return hex;
}

void write_task(JsonRows& row, RowEvents events) {
  const DetailedEvent& last = *events.back();
  row.number("task", last.task.value());
  row.text("queue", latest(events, &DetailedEvent::queue));
  row.text("type", latest(events, &DetailedEvent::type));
  row.text("name", latest(events, &DetailedEvent::name));
  if (const auto priority = latest(events, &DetailedEvent::priority); priority != 0)
    row.number("priority", priority);
  row.text("state", to_string(last.to));
  row.text("cause", last.cause);
  row.text("reason", last.reason);
  row.text("changed_by", last.user);
  if (events.front()->from == client::TaskState::kNone) {
    row.time("created_at", events.front()->time);
    row.text("created_by", events.front()->user);
  }
  if (last.ends_task()) row.time("ended_at", last.time);
}

void write_attempt(JsonRows& row, RowEvents events) {
  const DetailedEvent& first = *events.front();
  const DetailedEvent& last = *events.back();
  row.number("task", first.task.value());
  row.number("token", first.token.value());
  row.text("consumer", first.consumer);
  row.text("manager", first.manager);
  if (first.begins_attempt()) {
    row.time("started_at", first.time);
    row.text("claimed_by", first.user);
  }
  if (!last.ends_attempt()) return;
  row.time("ended_at", last.time);
  row.text("cause", last.cause);
  // Queries take an attempt with a reason for a failed one. The task's row says what it waits for.
  if (last.cause != "suspended") row.text("reason", last.reason);
}

void write_result(JsonRows& row, RowEvents events) {
  const DetailedEvent& event = *events.back();
  row.number("task", event.task.value());
  row.text("missing", event.result_missing);
  row.text("result_cut", event.result_cut ? "true" : "false");
  row.text("writer_killed", event.writer_killed ? "true" : "false");
  if (!event.result) return;
  row.text("content_type", event.result->content_type);
  const std::string& bytes = event.result->result;
  if (bytes.find('\0') == std::string::npos && is_utf8(bytes)) return row.text("text", bytes);
  row.text("bytes", bytea(bytes));
}

void write_agent(JsonRows& row, RowEvents events) {
  const DetailedEvent& last = *events.back();
  row.text("agent", last.consumer);
  row.text("state", last.cause == "recovered" ? "up" : last.cause);
  row.time("since", last.time);
  const auto known = std::find_if(events.rbegin(), events.rend(), [](const DetailedEvent* event) {
    return event->profile.has_value();
  });
  if (known == events.rend()) return;
  const AgentProfile profile = (*known)->profile.value_or(AgentProfile());
  row.number("slots", profile.slots);
  row.texts("types", profile.types);
  row.texts("labels", profile.labels);
}

void write_agent_event(JsonRows& row, RowEvents events) {
  const DetailedEvent& event = *events.front();
  row.number("entry", event.cursor.index);
  row.number("n", event.cursor.n);
  row.text("agent", event.consumer);
  row.text("cause", event.cause);
  row.time("time", event.time);
}

}  // namespace

bool is_archived(const client::Event& event) {
  if (event.kind == client::EventKind::kAgent) return true;
  const bool never_existed =
      event.from == client::TaskState::kNone && event.to == client::TaskState::kVoid;
  return event.kind == client::EventKind::kTask && event.from != event.to && !never_existed;
}

Rows rows_of(const std::vector<DetailedEvent>& events) {
  Events tasks;
  Events attempts;
  Events results;
  Events agents;
  for (const DetailedEvent& event : events) {
    (event.kind == client::EventKind::kAgent ? agents : tasks).push_back(&event);
    if (event.begins_attempt() || event.ends_attempt()) attempts.push_back(&event);
    if (event.result || !event.result_missing.empty() || event.result_cut || event.writer_killed)
      results.push_back(&event);
  }
  return {table_of(std::move(tasks), &DetailedEvent::task, write_task),
          table_of(std::move(attempts), &DetailedEvent::token, write_attempt),
          table_of(std::move(results), &DetailedEvent::task, write_result),
          table_of(agents, &DetailedEvent::consumer, write_agent),
          table_of(agents, &DetailedEvent::cursor, write_agent_event)};
}

}  // namespace baton::archive
