// Maps the values of application_values.h to their messages in proto/broker.proto.
#pragma once

#include "common/base/application_values.h"
#include "common/base/wire/wire_fields.h"

namespace baton::client {

void map_fields(auto& wire, Is<TypeFigures> auto& figures) {
  BATON_FIELD(created, figures.created);
  BATON_FIELD(done, figures.done);
  BATON_FIELD(failed, figures.failed);
  BATON_FIELD(dead, figures.dead);
  BATON_FIELD(wait_p50_ms, figures.wait_p50);
  BATON_FIELD(wait_p95_ms, figures.wait_p95);
  BATON_FIELD(run_p50_ms, figures.run_p50);
  BATON_FIELD(run_p95_ms, figures.run_p95);
}

void map_fields(auto& wire, Is<TypeInfo> auto& info) {
  BATON_FIELD(type, info.type);
  BATON_FIELD(queue, info.queue);
  BATON_FIELD(waiting, info.waiting);
  BATON_FIELD(ready, info.ready);
  BATON_FIELD(running, info.running);
  BATON_FIELD(workers, info.workers);
  BATON_FIELD(unserved, info.unserved);
  BATON_FIELD(total, info.total);
  BATON_FIELD(span_ms, info.span);
  BATON_FIELD(step, info.steps);
  BATON_FIELD(last_failure, info.last_failure);
  BATON_FIELD(last_failure_ms, info.last_failure_age);
  BATON_FIELD(failing_for_ms, info.failing_for);
}

void map_fields(auto& wire, Is<TypeFilter> auto& filter) {
  BATON_FIELD(queue, filter.queue);
  BATON_FIELD(type, filter.type);
  BATON_FIELD(day, filter.day);
  BATON_FIELD(steps, filter.steps);
}

void map_fields(auto& wire, Is<TypePage> auto& page) {
  BATON_FIELD(type, page.types);
  BATON_FIELD(end_wall_ms, page.end);
  BATON_FIELD(step_ms, page.step);
  BATON_FIELD(last_step_ms, page.last_step);
  BATON_FIELD(more, page.more);
}

void map_fields(auto& wire, Is<ServedQueue> auto& queue) {
  BATON_FIELD(name, queue.name);
  BATON_FIELD(type, queue.types);
  BATON_FIELD(any_type, queue.any_type);
}

void map_fields(auto& wire, Is<WorkerProfile> auto& profile) {
  BATON_FIELD(host, profile.host);
  BATON_FIELD(software, profile.software);
  BATON_FIELD(concurrency, profile.concurrency);
  BATON_FIELD(queue, profile.queues);
}

void map_fields(auto& wire, Is<WarningFact> auto& fact) {
  BATON_FIELD(name, fact.name);
  BATON_FIELD(text, fact.text);
  BATON_FIELD(number, fact.number);
}

void map_fields(auto& wire, Is<Warning> auto& warning) {
  BATON_FIELD(kind, warning.kind);
  BATON_FIELD(severity, warning.severity);
  BATON_FIELD(text, warning.text);
  BATON_FIELD(quote, warning.quote);
  BATON_FIELD(advice, warning.advice);
  BATON_FIELD(runbook, warning.runbook);
  BATON_FIELD(task, warning.task);
  BATON_FIELD(fact, warning.facts);
}

void map_fields(auto& wire, Is<StatusTotals> auto& totals) {
  BATON_FIELD(queues, totals.queues);
  BATON_FIELD(ready, totals.ready);
  BATON_FIELD(delayed, totals.delayed);
  BATON_FIELD(running, totals.running);
  BATON_FIELD(dead, totals.dead);
  BATON_FIELD(workers, totals.workers);
  BATON_FIELD(managers, totals.managers);
  BATON_FIELD(managers_up, totals.managers_up);
  BATON_FIELD(centers, totals.centers);
  BATON_FIELD(centers_up, totals.centers_up);
}

void map_fields(auto& wire, Is<StatusReport> auto& report) {
  BATON_FIELD(warning, report.warnings);
  BATON_FIELD(more_warnings, report.more_warnings);
  BATON_FIELD(totals, report.totals);
  BATON_FIELD(partial, report.partial);
}

}  // namespace baton::client
