// Handlers that send signals and messages to a task, and that show a workflow's worker what has come.

#include "common/base/text/json_reader.h"
#include "gateway/http/api/call.h"
#include "gateway/http/api/task_json.h"

namespace baton::http {
namespace {

void write_sent(JsonWriter& json, const client::ActOutcome& outcome) {
  write_state(json, outcome.task, outcome.state);
  if (outcome.ignored) json.flag("ignored", true);
}

void write_clock(JsonWriter& json, std::int64_t clock_ms) {
  json.raw("clock", std::to_string(clock_ms));
}

void write_arrivals(JsonWriter& json, const std::vector<Arrival>& arrivals) {
  for (const Arrival& arrival : arrivals) {
    write_clock(json.object().text("name", arrival.name).number("number", arrival.number),
                arrival.clock_ms);
    // Other clients may have sent the value on several lines.
    if (std::string value; JsonReader(arrival.value).read_value(value)) {
      json.raw("value", value);
    } else if (!arrival.value.empty()) {
      json.text("value", arrival.value);
    }
    if (arrival.starts) json.flag("starts", true);
    json.end();
  }
  json.end();
}

void write_workflow(JsonWriter& json, const WorkflowInfo& info) {
  write_clock(json, info.clock_ms);
  json.number("news", info.news).list("pieces");
  for (const std::uint32_t bytes : info.piece_bytes) json.number({}, bytes);
  write_arrivals(json.end().list("signals"), info.signals);
  write_arrivals(json.list("messages"), info.messages);
  json.flag("cancelRequested", info.cancel_requested)
      .number("redrives", info.redrives)
      .flag("forced", info.forced)
      .number("attempts", info.attempt_limit)
      .seconds("backoffMin", info.backoff_min)
      .seconds("backoffMax", info.backoff_max)
      .text("onUncertain", info.holds_uncertain ? "hold" : "retry");
}

}  // namespace

Status signal_task(Call& call) {
  if (call.value == "null") return wrong("the value must not be null");
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().set_signal(call.task, {call.name, call.has_body ? call.value : "true"},
                          call.request().header("idempotency-key"), kAskTimeout,
                          call.reply.with(write_sent));
  return {};
}

Status message_task(Call& call) {
  TaskMessage message{call.name, call.has_body ? call.value : "true",
                      call.fields.word("id").value_or(""),
                      call.fields.flag("starts").value_or(false)};
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().send_message(call.task, std::move(message), kAskTimeout,
                            call.reply.with(write_sent));
  return {};
}

Status show_workflow(Call& call) {
  const Token token = call.fields.token();
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().task_workflow(call.task, token, kAskTimeout, call.reply.with(write_workflow));
  return {};
}

}  // namespace baton::http
