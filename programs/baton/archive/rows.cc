#include "programs/baton/archive/rows.h"

#include <map>
#include <string_view>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/text/time_text.h"
#include "common/base/text/utf8.h"

namespace baton::archive {
namespace {

using Json = nlohmann::json;
using Table = std::map<std::string, Json>;  // Rows by primary key.

// PostgreSQL's text has no NUL. It becomes U+FFFD, as invalid UTF-8 does in array_of().
std::string without_nul(std::string text) {
  for (char& byte : text) {
    if (byte == '\0') byte = '\xff';
  }
  return text;
}

Json text_or_null(const std::string& text) {
  return text.empty() ? Json() : Json(without_nul(text));
}

Json time_or_null(WallTime time) { return time.ms > 0 ? Json(rfc3339(time.ms)) : Json(); }

Json text_array(const std::vector<std::string>& texts) {
  Json array = Json::array();
  for (const std::string& text : texts) array.push_back(without_nul(text));
  return array;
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

std::string dump(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

std::string array_of(Table table) {
  Json array = Json::array();
  for (auto& [key, row] : table) array.push_back(std::move(row));
  return dump(array);
}

void update_task(Json& row, const DetailedEvent& event) {
  row["task"] = event.task.value();
  row["state"] = to_string(event.to);
  row["cause"] = event.cause;
  row["reason"] = text_or_null(event.reason);
  row["ended_at"] = event.ends_task() ? time_or_null(event.time) : Json();
  if (event.from == client::TaskState::kNone) row["created_at"] = time_or_null(event.time);
  if (!event.queue.empty()) row["queue"] = event.queue;
  if (!event.type.empty()) row["type"] = without_nul(event.type);
  if (!event.name.empty()) row["name"] = without_nul(event.name);
  if (event.priority != 0) row["priority"] = event.priority;
}

void update_attempt(Json& row, const DetailedEvent& event) {
  if (row.is_null()) {
    row["token"] = event.token.value();
    row["task"] = event.task.value();
    row["consumer"] = text_or_null(event.consumer);
    row["manager"] = text_or_null(event.manager);
  }
  row[event.begins_attempt() ? "started_at" : "ended_at"] = time_or_null(event.time);
  if (event.begins_attempt()) return;
  row["cause"] = event.cause;
  row["reason"] = text_or_null(event.reason);
}

void update_result(Json& row, const DetailedEvent& event) {
  row["task"] = event.task.value();
  row["missing"] = text_or_null(event.result_missing);
  if (!event.result) return;
  row["content_type"] = text_or_null(event.result->content_type);
  const std::string& bytes = event.result->result;
  const bool is_text = is_utf8(bytes) && bytes.find('\0') == std::string::npos;
  row[is_text ? "text" : "bytes"] = is_text ? bytes : bytea(bytes);
}

void update_agent(Json& row, const DetailedEvent& event) {
  row["agent"] = without_nul(event.consumer);
  row["state"] = event.cause == "recovered" ? "up" : event.cause;
  row["since"] = time_or_null(event.time);
  if (!event.profile) return;
  row["slots"] = event.profile->slots;
  row["types"] = text_array(event.profile->types);
  row["labels"] = text_array(event.profile->labels);
}

Json agent_event_row(const DetailedEvent& event) {
  return {{"entry", event.cursor.index},
          {"n", event.cursor.n},
          {"agent", without_nul(event.consumer)},
          {"cause", event.cause},
          {"time", time_or_null(event.time)}};
}

}  // namespace

bool is_archived(const client::Event& event) {
  if (event.kind == client::EventKind::kAgent) return true;
  const bool never_existed =
      event.from == client::TaskState::kNone && event.to == client::TaskState::kVoid;
  return event.kind == client::EventKind::kTask && event.from != event.to && !never_existed;
}

Rows rows_of(const std::vector<DetailedEvent>& events) {
  Table tasks;
  Table attempts;
  Table results;
  Table agents;
  Table agent_events;
  for (const DetailedEvent& event : events) {
    if (event.kind == client::EventKind::kAgent) {
      update_agent(agents[dump(without_nul(event.consumer))], event);
      agent_events[to_string(event.cursor)] = agent_event_row(event);
      continue;
    }
    update_task(tasks[to_string(event.task)], event);
    if (event.begins_attempt() || event.ends_attempt())
      update_attempt(attempts[std::to_string(event.token.value())], event);
    if (event.result || !event.result_missing.empty())
      update_result(results[to_string(event.task)], event);
  }
  return {array_of(std::move(tasks)), array_of(std::move(attempts)), array_of(std::move(results)),
          array_of(std::move(agents)), array_of(std::move(agent_events))};
}

}  // namespace baton::archive
