#include "gateway/http/api/task_json.h"

#include "client/admin/migration.h"
#include "common/base/text/json_reader.h"

namespace baton::http {
namespace {

void write_wait(JsonWriter& json, const client::TaskInfo& task, WallTime now) {
  json.object("waitsFor")
      .text_if_any("signal", task.waits_for_signal)
      .text_if_any("step", task.waits_at);
  if (task.waits_for_children) json.flag("children", true);
  if (task.state == client::TaskState::kDelayed)
    json.time("until", WallTime{now.ms + task.ready_in.count()});
  json.end();
}

}  // namespace

std::string_view status_of(client::TaskState state, bool started) {
  using enum client::TaskState;
  switch (state) {
    case kReady:
    case kHeld:
      return "PENDING";
    case kDelayed:
    case kBlocked:
    case kPending:
      return "SCHEDULED";
    case kClaimed:
      return started ? "RUNNING" : "DISPATCHED";
    case kDone:
      return "SUCCESS";
    case kDead:
    case kQuarantined:
      return "FAILED";
    case kCancelled:
    case kVoid:
      return "CANCELLED";
    case kNone:
      break;
  }
  return {};
}

std::string_view status_of(const client::TaskInfo& task) {
  const std::string_view status = client::migration_status(task);
  return status.empty() ? status_of(task.state, task.started) : status;
}

std::string_view word_of(client::TaskState state) {
  return state == client::TaskState::kNone ? std::string_view() : to_string(state);
}

std::string path_of(TaskId task, const std::optional<std::string>& prefix) {
  return prefix.value_or("") + "/api/v1/tasks/" + to_string(task);
}

JsonWriter& write_state(JsonWriter& json, TaskId task, client::TaskState state) {
  return write_state(json, task, state, status_of(state));
}

JsonWriter& write_state(JsonWriter& json, TaskId task, client::TaskState state,
                        std::string_view status) {
  return json.id("taskId", task.value())
      .text_if_any("status", status)
      .text_if_any("state", word_of(state));
}

JsonWriter& write_worker(JsonWriter& json, std::string_view name, const SessionId& session) {
  return json.text_if_any("worker", name)
      .text_if_any("workerId", session ? to_string(session) : "");
}

JsonWriter& write_progress(JsonWriter& json, std::uint32_t percent, std::string_view text) {
  if (percent == 0 && text.empty()) return json;
  return json.object("progress").number("percent", percent).text("text", text).end();
}

JsonWriter& write_signals(JsonWriter& json, const std::vector<Signal>& signals) {
  if (signals.empty()) return json;
  std::string object;
  for (const Signal& signal : signals) {
    object += object.empty() ? '{' : ',';
    append_json_string(object, signal.name);
    object += ':';
    // Other clients may have sent the value on several lines.
    if (std::string value; JsonReader(signal.value).read_value(value)) {
      object += value;
    } else {
      append_json_string(object, signal.value);
    }
  }
  return json.raw("signals", object + '}');
}

JsonWriter& write_task(JsonWriter& json, const client::TaskInfo& task, WallTime now) {
  write_state(json, task.task, task.state, status_of(task));
  if (task.queue.empty()) return json;  // the ledger has dropped the task's row
  json.text("queue", task.queue)
      .text_if_any("taskName", task.name)
      .text_if_any("taskType", task.type)
      .number("priority", task.priority)
      .number("attempts", task.attempt)
      .number("failures", task.failures)
      .number("expiries", task.expiries)
      .number("uncertain", task.uncertain)
      .time("createdAt", task.created)
      .time("runAt", task.not_before)
      .id("token", task.token.value())
      .text_if_any("manager", task.manager)
      .text_if_any("migratingTo", task.migrating_to)
      .text_if_any("reason", task.reason)
      .text_if_any("fingerprint", task.fingerprint)
      .number("payloadBytes", task.payload_bytes)
      .flag("payloadKept", task.payload_kept)
      .text_if_any("orderKey", task.order_key)
      .text_if_any("fairKey", task.fair_key)
      .id("parent", task.parent.value())
      .id("retryOf", task.retry_of.value())
      .id("replacedBy", task.replaced_by.value())
      .id("newerTask", task.newer_task.value())
      .number("childrenOpen", task.children_open)
      .number("childrenFailed", task.children_failed)
      .number("blockedOn", task.blocked_on);
  if (task.overtaken) json.flag("overtaken", true);
  if (task.is_tombstone()) json.flag("tombstone", true);
  if (!task.labels.empty()) {
    json.list("labels");
    for (const std::string& label : task.labels) json.text({}, label);
    json.end();
  }
  if (task.state == client::TaskState::kDelayed) json.seconds("readyIn", task.ready_in);
  if (task.state == client::TaskState::kClaimed) json.seconds("leaseLeft", task.lease_left);
  if (task.retrying) json.flag("retrying", true);
  if (task.duration) json.seconds("duration", *task.duration);
  if (task.expires_in > Millis(0)) json.seconds("expiresIn", task.expires_in);
  if (task.has_result) json.number("resultBytes", task.result_bytes);
  if (task.time_limit > Millis(0)) json.seconds("timeLimit", task.time_limit);
  if (task.result_cut) json.flag("resultCut", true);
  if (task.writer_killed) json.flag("writerKilled", true);
  if (task.checkpoint_bytes > 0) json.number("checkpointBytes", task.checkpoint_bytes);
  if (task.has_steps) json.flag("hasSteps", true);
  if (task.checkpoint_pieces > 0) json.number("checkpointPieces", task.checkpoint_pieces);
  if (task.unread_messages > 0) json.number("unreadMessages", task.unread_messages);
  if (task.cancel_requested) json.flag("cancelRequested", true);
  if (task.suspended) write_wait(json, task, now);
  write_signals(json, task.signals);
  write_worker(json, task.consumer, task.session);
  return write_progress(json, task.percent, task.progress);
}

}  // namespace baton::http
