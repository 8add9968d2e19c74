// Handlers for the figures of the task types, and for what needs attention.

#include <optional>

#include "gateway/http/api/call.h"
#include "gateway/http/api/task_fields.h"

namespace baton::http {
namespace {

JsonWriter& write_if_known(JsonWriter& json, JsonWriter::Key key, std::optional<Millis> time) {
  return time ? json.seconds(key, *time) : json;
}

JsonWriter& write_figures(JsonWriter& json, const client::TypeFigures& figures) {
  json.number("created", figures.created)
      .number("done", figures.done)
      .number("failed", figures.failed)
      .number("dead", figures.dead);
  write_if_known(json, "waitP50", figures.wait_p50);
  write_if_known(json, "waitP95", figures.wait_p95);
  write_if_known(json, "runP50", figures.run_p50);
  return write_if_known(json, "runP95", figures.run_p95);
}

void write_type(JsonWriter& json, const client::TypeInfo& type, bool with_steps) {
  json.text("type", type.type)
      .text("queue", type.queue)
      .number("waiting", type.waiting)
      .number("ready", type.ready)
      .number("running", type.running)
      .number("workers", type.workers)
      .flag("unserved", type.unserved)
      .seconds("span", type.span);
  write_figures(json.object("total"), type.total).end();
  write_if_known(json, "failingFor", type.failing_for);
  if (type.last_failure_age) {
    json.object("lastFailure")
        .text("reason", type.last_failure)
        .seconds("age", *type.last_failure_age)
        .end();
  }
  if (!with_steps) return;
  json.list("steps");
  for (const client::TypeFigures& step : type.steps) write_figures(json.object(), step).end();
  json.end();
}

void write_warning(JsonWriter& json, const client::Warning& warning) {
  json.text("kind", warning.kind)
      .text("severity", to_string(warning.severity))
      .text("text", warning.text)
      .text_if_any("quote", warning.quote)
      .text_if_any("advice", warning.advice)
      .text_if_any("runbook", warning.runbook)
      .id("taskId", warning.task.value());
  // A newer manager may have chosen the names, so they are escaped.
  std::string facts;
  for (const client::WarningFact& fact : warning.facts) {
    append_json_string(facts += facts.empty() ? "" : ",", fact.name);
    facts += ':';
    if (fact.number) facts += std::to_string(*fact.number);
    if (!fact.number) append_json_string(facts, fact.text);
  }
  json.raw("facts", '{' + facts + '}');
}

void write_report(JsonWriter& json, const client::StatusReport& report) {
  json.list("warnings");
  for (const client::Warning& warning : report.warnings) {
    write_warning(json.object(), warning);
    json.end();
  }
  json.end().number("moreWarnings", report.more_warnings).flag("partial", report.partial);
  if (!report.totals) return;
  const client::StatusTotals& totals = *report.totals;
  json.object("totals")
      .number("queues", totals.queues)
      .number("ready", totals.ready)
      .number("delayed", totals.delayed)
      .number("running", totals.running)
      .number("dead", totals.dead)
      .number("workers", totals.workers);
  if (totals.managers == 0) return;
  json.number("managers", totals.managers)
      .number("managersUp", totals.managers_up)
      .number("centers", totals.centers)
      .number("centersUp", totals.centers_up);
}

}  // namespace

Status list_types(Call& call) {
  constexpr std::string_view kSpans[] = {"hour", "day"};
  Fields& fields = call.fields;
  const client::TypeFilter filter{
      fields.queue().value_or(""), checked_text(fields, "type", fields.word("type")),
      fields.choice("span", kSpans) == 1U, fields.flag("steps").value_or(false)};
  BATON_RETURN_IF_ERROR(fields.check());
  const auto write = [steps = filter.steps](JsonWriter& json, const client::TypePage& page) {
    json.list("types");
    for (const client::TypeInfo& type : page.types) {
      write_type(json.object(), type, steps);
      json.end();
    }
    json.end()
        .time("end", page.end)
        .seconds("step", page.step)
        .seconds("lastStep", page.last_step)
        .flag("more", page.more);
  };
  call.admin().list_types(filter, kAskTimeout, call.reply.with(write));
  return {};
}

Status show_status(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.reply.cluster.watcher->admin().show_status(kAskTimeout, call.reply.with(write_report));
  return {};
}

}  // namespace baton::http
